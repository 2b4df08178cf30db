#include "broker/clients/expire.hpp"

#include "base/fmt.hpp"
#include "broker/clients/connect_queue.hpp"
#include "broker/clients/ending.hpp"
#include "broker/clients/leave.hpp"
#include "broker/clients/logins.hpp"
#include "broker/clients/presence.hpp"
#include "broker/clients/resume_state.hpp"
#include "broker/clients/trust.hpp"
#include "broker/clients/will.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/share.hpp"
#include "broker/sparkplug/sparkplug_takeover.hpp"
#include "broker/telemetry/client_events.hpp"
#include "broker/telemetry/sys.hpp"

#include <algorithm>

namespace tandemq {
namespace {

using mqtt::ReasonCode;

// A timer outlives its connection. So the timer of a token that is valid for a year fires earlier,
// and is set again.
constexpr Seconds kLoginCheckInterval = 1h;
constexpr Milliseconds kKeepAliveRetry = 50ms;

// Disconnects a client that was silent for one and a half times its Keep Alive [MQTT-3.1.2-22].
void check_keep_alive(Step& step, Connection& connection, const Due& due) {
  if (connection.phase != ConnectionPhase::ready) return;
  check_bridge_claim(step, connection);
  const Milliseconds allowed = connection.keep_alive_s * 1'500ms;
  // Silence means nothing while the broker does not read from the connection.
  const bool waits = connection.read_paused || connection.held;
  Instant active_at = waits ? step.now : connection.received_at;
  active_at = std::max(active_at, connection.extras().pauses.until);
  const Instant until = active_at + allowed;
  if (until > step.now) return step.context.deadlines.timers.set(until, due);
  if (until > step.context.ongoing.events_until)  // A packet of the client may wait for its step.
    return step.context.deadlines.timers.set(step.now + kKeepAliveRetry, due);
  const Milliseconds silence = step.now - active_at;
  note_silence(step, connection, silence);
  refuse(step, connection, ReasonCode::keep_alive_timeout,
         fmt::format("nothing came for {} s, and its Keep Alive is {} s", silence / 1s,
                     connection.keep_alive_s));
}

void check_login(Step& step, Connection& connection) {
  if (connection.phase == ConnectionPhase::verifying) return retry_login(step, connection);
  if (connection.phase != ConnectionPhase::ready) return;
  if (connection.login_details().ends_at > step.now) return watch_login(step, connection);
  refuse(step, connection, ReasonCode::not_authorized,
         connection.asks_service ? "the login has expired" : "the token has expired");
}

void check_blocked(Step& step, Connection& connection, const Due& due) {
  connection.block_timer = connection.blocked;
  if (!connection.blocked) return;
  const Instant until = connection.waits_since + step.context.policy.config.limits.block_timeout;
  if (until > step.now) return step.context.deadlines.timers.set(until, due);
  refuse(step, connection, ReasonCode::quota_exceeded,
         "the queue of a receiver has been full for longer than limits.block_timeout_ms");
}

void check_connection(Step& step, const Due& due) {
  Connection* connection =
      step.context.clients.connections.find(static_cast<ConnectionId>(due.subject));
  if (connection == nullptr) return;
  if (due.kind == Due::Kind::keep_alive) return check_keep_alive(step, *connection, due);
  if (due.kind == Due::Kind::login) return check_login(step, *connection);
  if (due.kind == Due::Kind::blocked) return check_blocked(step, *connection, due);
  if (due.kind == Due::Kind::refusal) return send_delayed_refusal(step, *connection, due);
  if (connection->phase == ConnectionPhase::verifying)
    return check_login_wait(step, *connection, due);
  const bool waits =
      connection->phase != ConnectionPhase::ready && connection->phase != ConnectionPhase::queued;
  if (waits) close(step, *connection, "no valid CONNECT within limits.connect_timeout_ms");
}

void check_session(Step& step, const Due& due) {
  const Session* session = step.state.session(static_cast<SessionId>(due.subject));
  // It may be connected again, expire later, or be another session with the same id.
  if (session == nullptr) return;
  if (session->expires_at() > step.now) return step.watch(session->expires_at(), due);
  ++step.context.telemetry.counters.sessions_expired;
  end_session(step, session->id, DropReason::session_ended);
}

void check_will(Step& step, const Due& due) {
  const auto found = step.state.wills().find(due.name.text());
  if (found == step.state.wills().end()) return;
  if (found->second.at > step.now) return step.watch(found->second.at, due);
  publish_will(step, due.name.text());
}

bool is_obsolete(const BrokerContext& context, const Due& due) {
  const auto connection = [&] {
    return context.clients.connections.find(static_cast<ConnectionId>(due.subject));
  };
  switch (due.kind) {
    case Due::Kind::connect_timeout:  // An accepted client never waits for its login again.
      return connection() == nullptr || connection()->phase == ConnectionPhase::ready;
    case Due::Kind::keep_alive:
    case Due::Kind::login:
    case Due::Kind::blocked:
    case Due::Kind::refusal:
      return connection() == nullptr;
    case Due::Kind::session:
      return context.state.session(static_cast<SessionId>(due.subject)) == nullptr;
    case Due::Kind::will:
      return !context.state.wills().contains(due.name.text());
    case Due::Kind::retained:
      return !context.state.retained_topics().find(due.name.text());
    default:
      return false;
  }
}

}  // namespace

void sweep_timers(BrokerContext& context) {
  context.deadlines.timers.sweep([&context](Instant at, const Due& due) {
    auto& watched = context.deadlines.watched;
    const auto found = watched.find(due);
    if (found != watched.end() && found->second != at) return true;  // Another one has replaced it.
    if (!is_obsolete(context, due)) return false;
    if (found != watched.end()) watched.erase(found);
    return true;
  });
}

void watch_login(Step& step, const Connection& connection) {
  const Instant ends_at = connection.login_details().ends_at;
  if (ends_at.is_never()) return;
  step.context.deadlines.timers.set(std::min(ends_at, step.now + kLoginCheckInterval),
                                    {Due::Kind::login, number(connection.id), {}});
}

void expire(Step& step, const Due& due) {
  step.context.deadlines.watched.erase(due);
  switch (due.kind) {
    case Due::Kind::connect_timeout:
    case Due::Kind::keep_alive:
    case Due::Kind::login:
    case Due::Kind::blocked:
    case Due::Kind::refusal:
      return check_connection(step, due);
    case Due::Kind::session:
      return check_session(step, due);
    case Due::Kind::will:
      return check_will(step, due);
    case Due::Kind::retained:
      return expire_retained(step, due.name.text());
    case Due::Kind::expiry_rules:
      return review_retained(step, due.name.text());
    case Due::Kind::sys:
      return publish_sys(step);
    case Due::Kind::resumption:
      return resume_page(step);
    case Due::Kind::presence:
      return continue_presence_review(step);
    case Due::Kind::connects:
      return serve_connects(step);
    case Due::Kind::share:
      return reclaim_shared(step, due.name.text());
    case Due::Kind::sparkplug:
      return catch_up_hosts(step);
    case Due::Kind::routes:
      return revoke_all_routes(step.context);
  }
}

}  // namespace tandemq
