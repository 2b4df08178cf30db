#include "broker/clients/revocation.hpp"

#include "broker/clients/ending.hpp"
#include "broker/clients/leave.hpp"
#include "broker/clients/logins.hpp"
#include "broker/clients/will.hpp"

#include <memory>
#include <utility>

namespace tandemq {
namespace {

struct Revocation {
  std::set<std::string, std::less<>> removed_users;
  bool discards_queues = false;
  std::function<void(RevocationCounts)> done;
  RevocationCounts counts;
  std::size_t next_connected = 1;  // The id of the next session whose connection is checked.
  std::string last_will;           // The client id of the last will that was checked.
  std::size_t next_offline = 1;    // The id of the next session whose owner is checked.
};

// A user who remains in another listener's password file keeps its sessions and wills.
bool is_user_gone(const Step& step, const Revocation& work, const std::string& user) {
  return work.removed_users.contains(user) && !step.context.policy.access->lists_user(user);
}

// The next three functions each check one item, and return false if none is left.
bool revoke_next_connection(Step& step, Revocation& work) {
  if (work.next_connected >= step.state.session_slots()) return false;
  Connection* const connection =
      step.context.clients.connections.of(static_cast<SessionId>(work.next_connected++));
  if (connection == nullptr || !is_login_revoked(step, *connection)) return true;
  if (step.context.policy.config.auth.keep_connections &&
      !work.removed_users.contains(connection->user_name)) {
    ++work.counts.kept;
  } else {
    ++work.counts.disconnected;
    refuse(step, *connection, mqtt::ReasonCode::administrative_action, kLoginRevoked);
  }
  return true;
}

bool revoke_next_will(Step& step, Revocation& work) {
  const auto next = step.state.wills().upper_bound(work.last_will);
  if (work.removed_users.empty() || next == step.state.wills().end()) return false;
  work.last_will = next->first;
  const WillSet& will = next->second.will;
  if (is_user_gone(step, work, will.user_name) && step.connection_of(work.last_will) == nullptr) {
    step.note_drop(DropReason::not_authorized, 1, work.last_will, will.message->topic);
    clear_will(step, work.last_will);
  }
  return true;
}

bool revoke_next_session(Step& step, Revocation& work) {
  const AuthConfig& auth = step.context.policy.config.auth;
  if (work.removed_users.empty() || auth.keep_connections || !auth.sessions_by_user ||
      work.next_offline >= step.state.session_slots())
    return false;
  const auto id = static_cast<SessionId>(work.next_offline++);
  const Session* const session = step.state.session(id);
  if (session == nullptr || !is_user_gone(step, work, session->user_name) ||
      step.context.clients.connections.of(id) != nullptr)
    return true;
  if (session->outgoing.size() > 0 && !work.discards_queues) {
    ++work.counts.kept_sessions;
  } else {
    ++work.counts.sessions;
    end_session(step, id, DropReason::session_ended);
  }
  return true;
}

// Wills go before sessions, because the end of a session publishes its will.
void continue_revocation(Step& step, const std::shared_ptr<Revocation>& work) {
  while (revoke_next_connection(step, *work) || revoke_next_will(step, *work) ||
         revoke_next_session(step, *work))
    if (step.must_yield())
      return step.run_or_defer([work](Step& later) { continue_revocation(later, work); });
  work->done(work->counts);
}

}  // namespace

void revoke_logins(Step& step, std::set<std::string, std::less<>> removed_users,
                   bool discards_queues, std::function<void(RevocationCounts)> done) {
  const auto work = std::make_shared<Revocation>();
  work->removed_users = std::move(removed_users);
  work->discards_queues = discards_queues;
  work->done = std::move(done);
  step.run_or_defer([work](Step& later) { continue_revocation(later, work); });
}

}  // namespace tandemq
