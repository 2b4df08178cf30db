#include "broker/clients/ending.hpp"

#include "broker/clients/connect.hpp"
#include "broker/clients/leave.hpp"
#include "broker/clients/login_notes.hpp"
#include "broker/clients/logins.hpp"
#include "broker/clients/will.hpp"
#include "broker/messages/share.hpp"

#include <string>
#include <utility>

namespace tandemq {
namespace {

// Subscriptions and deliveries that end in one step: about a millisecond.
constexpr std::size_t kEndedAtOnce = 1'000;
constexpr std::size_t kFilterWork = 4;  // The cost of a subscription, in deliveries.

void drop_first(Step& step, const Session& session, DropReason reason) {
  const Delivery first = session.outgoing[0];
  const bool released = first.phase == DeliveryPhase::released;
  const MessageRef message = first.message();
  step.apply(Discarded{session.id, first.sequence});
  if (!released) step.drop(reason, session.client_id, message);
}

// Ends the session, with all that is left in it.
void finish(Step& step, const Session& session, DropReason reason) {
  const SessionId id = session.id;
  const Outgoing& outgoing = session.outgoing;
  for (std::size_t i = 0; i < outgoing.size(); ++i)
    if (outgoing[i].phase != DeliveryPhase::released)
      step.drop(reason, session.client_id, outgoing[i].message());
  const std::string client_id = session.client_id;
  step.record_event(HistoryKind::ended, id, {}, client_id);
  step.apply(SessionEnded{id});
  step.context.policy.denied.forget(id);
  step.context.telemetry.queue_levels.forget(id);
  step.context.ongoing.leaving.waiting.erase(id);
  step.context.backpressure.room_made = true;
  release_login_note(step, client_id);
  end_will_delay(step, client_id);
}

// Does one page of the work. Returns true when the session has ended.
bool end_page(Step& step, SessionId id, Ending& ending) {
  const Session& session = *step.state.session(id);
  std::size_t work = kEndedAtOnce;
  const auto is_large = [&session, &work] {
    return session.outgoing.size() + kFilterWork * session.filters.size() > work;
  };
  // Removes its subscriptions first, so that it gets no new messages.
  for (; is_large() && !session.filters.empty(); work -= kFilterWork) {
    if (work < kFilterWork) return false;
    step.apply(Unsubscribed{id, std::string(*session.filters.begin())});
  }
  if (!hand_over_page(step, session, ending.shared, work)) return false;
  for (; is_large(); --work) {
    if (work == 0) return false;
    drop_first(step, session, ending.reason);
  }
  finish(step, session, ending.reason);
  return true;
}

// Completes the hand-over ahead of further events, so that no new message overtakes the backlog.
void hand_over_first(Step& step, SessionId id) {
  step.context.ongoing.deferred.emplace_back([id](Step& later) {
    auto& ending = later.context.ongoing.leaving.ending;
    std::size_t work = kEndedAtOnce;
    if (ending.contains(id) &&
        !hand_over_page(later, *later.state.session(id), ending.at(id).shared, work))
      hand_over_first(later, id);
  });
}

}  // namespace

bool end_session(Step& step, SessionId id, DropReason reason) {
  auto& in_progress = step.context.ongoing.leaving.ending;
  if (in_progress.contains(id)) return false;
  Ending ending{reason, hand_over_of(*step.state.session(id), Leaving::permanently), {}};
  if (end_page(step, id, ending)) return true;
  // An expiry of 0 ends the session even if this process stops first.
  step.apply(SessionSuspended{id, 0, step.now});
  in_progress.emplace(id, std::move(ending));
  if (step.context.policy.has_sticky_shares()) hand_over_first(step, id);
  return false;
}

void end_session_at_once(Step& step, SessionId id, DropReason reason) {
  auto& in_progress = step.context.ongoing.leaving.ending;
  if (end_session(step, id, reason)) return;
  while (in_progress.contains(id)) continue_ending(step);
}

void await_end(Step& step, SessionId session, Connection& connection,
               std::unique_ptr<mqtt::Connect> packet, std::string_view data) {
  connection.connect = std::move(packet);
  connection.phase = ConnectionPhase::queued;
  step.context.ongoing.leaving.ending.at(session).successors.emplace_back(connection.id, data);
}

void continue_ending(Step& step) {
  auto& in_progress = step.context.ongoing.leaving.ending;
  if (in_progress.empty()) return;
  const auto first = in_progress.begin();
  if (!end_page(step, first->first, first->second)) return;
  const auto successors = std::move(first->second.successors);
  in_progress.erase(first);
  for (const auto& successor : successors)
    step.run_or_defer([successor](Step& later) {
      Connection* connection = later.context.clients.connections.find(successor.first);
      if (connection == nullptr || connection->phase != ConnectionPhase::queued) return;
      connection->phase = ConnectionPhase::verifying;
      if (is_login_revoked(later, *connection))
        return refuse(later, *connection, mqtt::ReasonCode::not_authorized, kLoginRevoked);
      accept(later, *connection, successor.second);
    });
}

}  // namespace tandemq
