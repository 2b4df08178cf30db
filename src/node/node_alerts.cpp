// Node: the facts from which AlertService decides what to send.
#include "node/node.hpp"

#include <chrono>
#include <utility>

namespace tandemq {

void Node::note_crashes(Problems& problems, Instant now) {
  std::optional<CrashRecord::Peer> peer;
  if (const PeerStatus seen = pair_ ? pair_->status().peer : PeerStatus(); seen.connected)
    peer = {seen.node, pair_->peer_status().peer_report(Report::Kind::crash), seen.in_sync};
  if (!crash_.poll(problems, runner_.leads(), peer, now)) return;
  disk_guard_.run([record = crash_, log = log_] {
    if (const auto saved = record.save(); !saved) log->warn("{}", saved.error().text);
  });
}

void Node::note_machines(Problems& problems, Instant now) {
  std::string theirs = pair_ ? pair_->peer_status().peer_report(Report::Kind::machine) : "";
  if (!theirs.empty() && !pair_->status().peer.connected) theirs.clear();
  machine_watch_.poll(problems,
                      {disk_guard_.free_bytes(), runner_.timings().fsync_ns, data_.doctor_warnings,
                       theirs, runner_.leads()},
                      now);
  if (pair_) pair_->peer_status().set_report(Report::Kind::machine, machine_watch_.report());
}

void Node::record_problems(const Problems& problems, Instant now) {
  for (timeline::Entry& entry :
       problem_history_.poll(problems, {config_.node_id, runner_.leads(), now, clock_.ahead()}))
    timeline_.add(std::move(entry));
}

void Node::note_expiries(Problems& problems, Instant now) {
  expiries_.note(problems, certificates_, clock_.wall(), now);
  if (!pair_) return;
  PeerStatusExchange& exchange = pair_->peer_status();
  exchange.set_report(Report::Kind::expiries, expiries_.report(certificates_, clock_.wall()));
  if (runner_.leads())
    ExpiryWatch::note_report(problems, exchange.peer_report(Report::Kind::expiries), now);
}

void Node::check_alerts(Problems& problems, Instant now) {
  const NodeStatus node = status();
  AlertFacts facts{
      .node = config_.node_id,
      .standing = node.leads ? AlertFacts::Standing::leads : AlertFacts::Standing::aside,
      .serves =
          node.leads && server_->serves() && !disk_guard_.is_stalled() && !disk_guard_.is_low(),
      .steady = to_instant(std::chrono::steady_clock::now()),
      .log_time = now,
      .wall = clock_.wall()};
  facts.outage = outages_.watch().take_alert();
  if (node.pair && stop_at_.is_never() && !is_leaving_) {
    const PairStatus& pair = *node.pair;
    if (!runner_.leads() && pair.peer.role == "primary") {
      facts.standing = AlertFacts::Standing::follows;
    } else if (!runner_.leads() && !pair.is_follower) {
      facts.standing = AlertFacts::Standing::lost;
    }
    facts.serves = facts.serves && pair.failover.verdict.unreachable.empty();
    facts.follows_fault = !pair_->offer_reason().empty();
    facts.is_whole = pair.peer.in_sync && pair.failover.verdict.is_standby_fit() &&
                     problems.open(ProblemKind::set_aside).empty();
    facts.advice = pair.failover.waiting_for;
    if (node.leads && !std::exchange(has_reported_lead_, true))
      facts.failover = failover_reason(history_.events(), pair_->offer_reason());
  }
  alerts_.poll(facts, problems);
}

}  // namespace tandemq
