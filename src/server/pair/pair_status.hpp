// Builds the parts of a PairStatus from the views of the primary, the standby, the failover machine
// and the witness. Pure functions, which PairService and PairLinks call on the core thread.
#pragma once

#include "failover/machine.hpp"
#include "failover/role_event.hpp"
#include "failover/witness/witness_protocol.hpp"
#include "replication/feed.hpp"
#include "replication/standby_status.hpp"
#include "server/pair/node_status.hpp"

#include <deque>
#include <optional>

namespace tandemq {

struct Config;

struct LeadingView {
  Feed::Status feed;
  Lsn committed = 0;
  bool connected = false;  // Whether the standby is connected.
  Lsn peer_end = 0;        // The end of the standby's log at its last handshake.
};

struct ReceiverView {
  StandbyStatus standby;
  bool connected = false;                  // Whether the primary is connected.
  Lsn primary_end = 0;                     // The end of the primary's log, as last reported.
  std::optional<Position> peer_end;        // The end of the log of a peer that is not a primary.
  bool outdated = false;                   // See NodeState.
  std::optional<SnapshotStatus> snapshot;  // The full sync under way, if any.
};

// Fills in `status.peer` and `status.replication` for a primary.
void add(PairStatus& status, const LeadingView& view);
// Fills in `status.peer` and `status.replication` for a standby.
void add(PairStatus& status, const ReceiverView& view, Instant now);

// Returns the role, its last change, and the forecast for a failure of the peer. `events` is the
// role history, newest last, and must not be empty.
FailoverStatus failover_status(failover::Role role, const failover::Facts& facts,
                               const failover::Settings& settings,
                               const std::deque<failover::RoleEvent>& events, Instant now);

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, const Witness& witness,
                             const Config& config, Instant now);

}  // namespace tandemq
