// ClientNotes groups the records for the operator that the primary also sends to the standby. Owned
// by the node until it becomes primary, then by Telemetry; core thread.
#pragma once

#include "broker/telemetry/problems.hpp"
#include "storage/timeline/recorder.hpp"

namespace tandemq {

class Roster;

struct ClientNotes {
  Roster* roster = nullptr;  // The node sets it for its primary.
  Problems problems;
  timeline::Recorder recorder;
};

}  // namespace tandemq
