// StandbyStatus: what a standby knows of its own data and of the primary. See Standby::status().
// Plain values.
#pragma once

#include "base/time.hpp"
#include "journal/record.hpp"

namespace tandemq {

struct StandbyStatus {
  Position end;           // Of its log.
  bool greeting = false;  // It has sent a Hello that is not answered yet.
  bool in_sync = false;   // The last primary has said so last.
  bool differs = false;   // Its State is not what the log says: it needs a full sync.
  Instant last_frame_at;  // The last frame of a primary. Zero: none yet.
  bool flushed = true;    // All of its log is on its disk.
};

}  // namespace tandemq
