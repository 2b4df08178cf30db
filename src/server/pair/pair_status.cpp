#include "server/pair/pair_status.hpp"

#include "config/config.hpp"
#include "failover/forecast.hpp"
#include "failover/probes/reach.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kPhases[] = {"absent", "probing", "full sync", "catching up",
                                        "streaming"};
// The way in which commits are acknowledged, indexed by CommitPoint::Phase.
constexpr std::string_view kAcknowledges[] = {"alone", "while a standby joins", "with its standby"};

}  // namespace

void add(PairStatus& status, const LeadingView& view) {
  const Feed::Status& feed = view.feed;
  PeerStatus& peer = status.peer;
  peer.connected = view.connected;
  peer.role = view.connected ? "standby" : "unknown";
  peer.lsn = view.connected ? feed.standby.received : view.peer_end;
  peer.in_sync = feed.commit == CommitPoint::Phase::paired;
  ReplicationStatus& replication = status.replication;
  replication.leading = {view.committed, kAcknowledges[static_cast<std::size_t>(feed.commit)],
                         feed.lag_bytes, feed.lag_time, feed.hold_down_left};
  replication.phase = kPhases[static_cast<std::size_t>(feed.phase)];
  replication.lag_records = feed.lag_records;
  if (feed.phase == Feed::Phase::snapshot)
    replication.full_sync = {feed.snapshot, feed.snapshot_rows, feed.snapshot_time};
}

void add(PairStatus& status, const ReceiverView& view, Instant now) {
  const StandbyStatus& standby = view.standby;
  const bool follows = view.connected && !standby.greeting;
  const Lsn theirs = std::max(view.primary_end, standby.end.lsn);
  PeerStatus& peer = status.peer;
  peer.connected = view.connected;
  peer.role = follows ? "primary" : view.peer_end ? "standby" : "unknown";
  peer.lsn = view.peer_end && !follows ? view.peer_end->lsn : theirs;
  peer.in_sync = standby.in_sync;
  if (standby.last_frame_at.ms > 0) peer.seen_ago = now - standby.last_frame_at;
  ReplicationStatus& replication = status.replication;
  replication.outdated = view.outdated;
  replication.phase = view.snapshot   ? "full sync"
                      : follows       ? "following"
                      : view.peer_end ? "no primary"
                                      : "no connection";
  replication.lag_records = follows ? theirs - standby.end.lsn : 0;
  replication.full_sync = view.snapshot;
}

WitnessStatus witness_status(const failover::WitnessProtocol& protocol, const Witness& witness,
                             const Config& config, Instant now) {
  WitnessStatus status;
  status.address = config.witness.address;
  status.available = protocol.responded_at().ms > 0 && protocol.error().empty();
  status.writable = !protocol.full();
  if (protocol.responded_at().ms > 0) status.age = now - protocol.responded_at();
  status.problem = protocol.warning().empty() ? witness.warning() : protocol.warning();
  status.record = protocol.entry().record;
  return status;
}

FailoverStatus failover_status(failover::Role role, const failover::Facts& facts,
                               const failover::Settings& settings,
                               const std::deque<failover::RoleEvent>& events, Instant now) {
  failover::Forecast forecast = failover::forecast_of(role, facts, settings, now);
  const auto changed = std::find_if(events.rbegin(), events.rend(), [](const auto& event) {
    return event.event != failover::kFenced;
  });
  const failover::RoleEvent& last = changed == events.rend() ? events.back() : *changed;
  FailoverStatus status;
  status.role = failover::name_of(role);
  status.policy = failover::name_of(settings.policy);
  status.since_ms = last.at.ms;
  status.event = last.event;
  status.reason = last.why;
  status.if_peer_dies = std::move(forecast.text);
  status.serves_if_peer_dies = forecast.serves;
  status.takeover_time = failover::takeover_time(facts, settings);
  status.client_network = failover::name_of(failover::reach_of(facts, settings, now));
  return status;
}

}  // namespace tandemq
