// StandbyStatus: a standby's view of its own data and of the primary, as returned by
// Standby::status(). Plain values; any thread.
#pragma once

#include "base/time.hpp"
#include "storage/journal/record.hpp"

namespace tandemq {

struct StandbyStatus {
  Position end;           // The end of the standby's log.
  bool greeting = false;  // The standby is waiting for the response to its Hello.
  bool in_sync = false;   // The most recent primary last reported the standby as in sync.
  bool differs = false;   // The State does not match the log, so a full sync is needed.
  Instant last_frame_at;  // The time of the last frame from a primary. Zero: none yet.
  bool flushed = true;    // The whole log is flushed to disk.
};

}  // namespace tandemq
