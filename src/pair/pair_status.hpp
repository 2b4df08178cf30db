// pair_status: what `status` says of the pair, from what its parts know: of a node that leads, of
// one that follows, and of the failover. Pure values; core thread.
#pragma once

#include "failover/machine.hpp"
#include "failover/role_event.hpp"
#include "failover/witness/witness_protocol.hpp"
#include "pair/node_status.hpp"
#include "replication/feed.hpp"
#include "replication/standby_status.hpp"

#include <deque>
#include <optional>

namespace tandemq {

struct LeadingView {
  Feed::Status feed;
  Lsn committed = 0;
  bool connected = false;  // To the standby.
  Lsn peer_end = 0;        // Where its log ended when it was connected last.
};

struct ReceiverView {
  StandbyStatus standby;
  bool connected = false;                  // To the primary.
  Lsn primary_end = 0;                     // Of its log, as it has said.
  std::optional<Position> peer_end;        // Of the log of a peer that does not lead.
  bool outdated = false;                   // See NodeState.
  std::optional<SnapshotStatus> snapshot;  // A full sync is under way.
};

void add(PairStatus& status, const LeadingView& view);
void add(PairStatus& status, const ReceiverView& view, Instant now);

// `events`: of the role of this node, the newest last. There is at least one.
FailoverStatus failover_status(failover::Role role, const failover::Facts& facts,
                               const failover::Settings& settings,
                               const std::deque<failover::RoleEvent>& events, Instant now);

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, Instant now);

}  // namespace tandemq
