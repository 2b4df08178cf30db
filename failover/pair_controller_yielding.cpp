// PairController: the meeting of two histories; see yielding.hpp.
#include "failover/pair_controller.hpp"

#include "failover/yielding.hpp"

#include <algorithm>

namespace tandemq::failover {

// With a witness, the record decides. A node that could not lead must not make its peer yield, nor
// may one that has accepted the peer's term, because it is about to cut its log.
std::optional<Lsn> PairController::acknowledged(const PairView& view) const {
  const NodeState& state = file_.state();
  const bool is_unfit = state.damage != NodeState::Damage::none || state.is_follower ||
                        state.is_duplicate || view.restored || view.takes_snapshot ||
                        view.standby.differs || (view.feed == nullptr && !view.blocker.empty());
  const bool has_standby = view.feed != nullptr && view.has_link;
  const bool is_standby = state.role == NodeState::Role::standby;
  const bool has_lost =
      is_standby && view.end.term < state.term_seen && state.term_seen.node != config_.term_number;
  if (uses_witness() || is_unfit || has_standby || has_lost || view.terms == nullptr)
    return std::nullopt;
  const bool has_served = view.feed != nullptr && view.feed->has_acknowledged();
  const Lsn last = has_served ? view.end.lsn : std::min(acknowledged_, view.end.lsn);
  // The peer has had all that was acknowledged in the last term if it was this node's standby, or
  // if it led without waiting for this node. It can then lack any of that only with the whole term.
  const bool was_paired =
      state.role == NodeState::Role::primary && config_.mode != ReplicationMode::async;
  const bool has_followed = is_standby && acknowledged_ == UINT64_MAX;  // Since this run began.
  const bool was_behind = has_followed && !view.standby.in_sync;
  const bool is_shared = (was_paired || was_behind) && !view.terms->empty();
  return is_shared ? std::min(last, view.terms->back().first) : last;
}

// Returns the refusal for `hello` if either node yields.
std::optional<Refused> PairController::compare_histories(const Hello& hello, const PairView& view) {
  const Hello own = describe(view);
  peer_.has_yielded = false;
  if (must_yield(own, config_.term_number, hello)) {
    yield();
    if (view.feed == nullptr) return std::nullopt;
    return Refused{Refused::Why::not_primary, own.term_seen, own.end, "this node steps aside"};
  }
  if (!must_yield(hello, term_number_of(peer_.node), own)) return std::nullopt;
  peer_.on_hello(hello, own.term_seen, own.end, view.now);
  peer_.has_yielded = hello.outdated && !hello.is_primary;
  if (peer_.has_yielded && view.feed != nullptr)
    actions_.emplace_back(Restart{"the other node has yielded, and a newer term must begin", true});
  if (view.feed == nullptr) peer_.tried = peer_.may_lead = true;
  poll();
  return Refused{Refused::Why::outranked, own.term_seen, own.end,
                 "only this node has acknowledged anything since the logs diverged"};
}

// A primary may acknowledge something until it has stopped, so only its next run can decide.
void PairController::yield() {
  if (ended_ || machine_.role() == Role::promoting) return;
  if (get_view_().feed != nullptr) {
    actions_.emplace_back(Restart{"it has served nobody, and the other node may have", true});
    return;
  }
  if (file_.state().outdated) return;
  const Result<void> written = give_up_lead();
  log(written ? Severity::warning : Severity::error,
      written ? "failover: this node yields: only the other one has acknowledged anything since "
                "the logs diverged"
              : written.error().text);
}

// In a newer term, this node makes way unless it has served somebody since the peer's term. In an
// older one, it makes way unless it leads alone.
bool PairController::makes_way_for(Term peer_term, const PairView& view) const {
  const std::optional<Lsn> last = acknowledged(view);
  if (peer_term < file_.state().term_seen)
    return file_.state().outdated ||
           (last && !has_acknowledged_after(peer_term, *view.terms, *last));
  return !last || view.feed == nullptr || machine_.role() != Role::solo;
}

// Heartbeats are faster than a new connection, and clients follow the newer term within moments.
// Version 1.0.0 never sets `yields`, not even while it has a standby.
bool PairController::hears_lone_primary(const PairView& view) const {
  const HeartbeatFrame* const peer = view.heartbeat == nullptr ? nullptr : view.heartbeat->peer();
  return peer != nullptr && peer->leads && !peer->yields && !peer->in_sync &&
         peer->term < file_.state().term_seen &&
         view.now - view.heartbeat->received_at() < settings().heartbeat_timeout &&
         makes_way_for(peer->term, view);
}

// After a restart, the peer's heartbeats need some time to arrive again.
bool PairController::awaits_lone_primary(const PairView& view) const {
  const bool listens = view.heartbeat != nullptr && !peer_.end && peer_.refused_at.ms == 0 &&
                       acknowledged_ < view.end.lsn &&
                       view.now - machine_.awake_since() < 2 * settings().heartbeat_timeout;
  return listens || hears_lone_primary(view);
}

}  // namespace tandemq::failover
