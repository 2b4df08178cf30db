#include "broker/telemetry/audit.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "broker/clients/denied_subscriptions.hpp"
#include "broker/step.hpp"

#include <array>
#include <string_view>
#include <utility>

namespace tandemq {

using mqtt::ReasonCode;

std::string_view name(AuditEvent::Kind kind) {
  constexpr std::array<std::string_view, 10> kNames = {
      "connected",        "disconnected",   "login_refused", "login_throttled", "publish_denied",
      "subscribe_denied", "receive_denied", "roles_unknown", "login_repeated",  "publish_refused"};
  return kNames.at(static_cast<std::size_t>(kind));
}

void Audit::listen(Listener listener, bool everything) {
  listener_ = std::move(listener);
  everything_ = everything && listener_ != nullptr;
}

bool is_warning(AuditEvent::Kind kind) {
  return kind == AuditEvent::Kind::login_throttled || kind == AuditEvent::Kind::roles_unknown ||
         kind == AuditEvent::Kind::login_repeated || kind == AuditEvent::Kind::publish_refused;
}

void Audit::report(AuditEvent&& event) const {
  if ((everything_ || is_warning(event.kind)) && listener_) listener_(std::move(event));
}

bool Audit::is_due(AuditEvent::Kind kind, const std::string& client_id, Instant now,
                   std::uint64_t& count) {
  if (!everything_ && !is_warning(kind)) return false;
  const std::pair key{kind, excerpt(client_id)};
  if (quiet_.size() >= kQuietMax && !quiet_.contains(key)) quiet_.clear();
  Quiet& quiet = quiet_[key];
  ++quiet.count;
  if (now < quiet.until) return false;
  count = std::exchange(quiet.count, 0);
  quiet.until = now + AuditEvent::kQuietTime;
  return true;
}

AuditEvent audit_event(const Step& step, const Connection& connection, AuditEvent::Kind kind) {
  AuditEvent event;
  event.kind = kind;
  event.at = step.now;
  event.client_id = excerpt(connection.client_id);
  event.user_name = excerpt(connection.user_name);
  if (connection.user_name.empty() && connection.connect && connection.connect->user_name)
    event.user_name = excerpt(*connection.connect->user_name);
  event.address = connection.origin->address;
  event.listener = connection.origin->listener.text();
  return event;
}

namespace {

// Returns the event for a denial to a session, whose client may be offline.
AuditEvent denied_event(const Step& step, const Session& session, Action action,
                        std::string_view topic) {
  AuditEvent event;
  event.kind = action == Action::receive ? AuditEvent::Kind::receive_denied
                                         : AuditEvent::Kind::subscribe_denied;
  event.at = step.now;
  event.client_id = excerpt(session.client_id);
  event.user_name = excerpt(session.user_name);
  event.topic = excerpt(topic);
  const Connection* connection = step.context.clients.connections.of(session.id);
  if (connection != nullptr) {
    event.address = connection->origin->address;
    event.listener = connection->origin->listener.text();
  }
  const PrincipalView identity = identity_of(step.state, session, connection);
  event.rule = step.context.policy.access->check(identity, action, topic).line;
  return event;
}

}  // namespace

void audit_connected(const Step& step, const Connection& connection) {
  if (!step.context.telemetry.audit.active()) return;
  AuditEvent event = audit_event(step, connection, AuditEvent::Kind::connected);
  event.version = connection.version;
  event.roles = connection.login_details().roles;
  step.context.telemetry.audit.report(std::move(event));
}

void audit_unknown_roles(const Step& step, const Connection& connection) {
  const std::vector<std::string>& roles = connection.login_details().roles;
  if (roles.empty() ||
      step.context.policy.access->acl(connection.origin->listener_number) == nullptr)
    return;
  AuditEvent event = audit_event(step, connection, AuditEvent::Kind::roles_unknown);
  event.roles =
      step.context.policy.access->unknown_roles(roles, connection.origin->listener_number);
  if (event.roles.empty()) return;
  event.cause = fmt::format("client '{}' has a role that auth.acl_file does not define: '{}'",
                            event.client_id, event.roles.front());
  step.context.telemetry.audit.report(std::move(event));
}

void audit_end(const Step& step, const Connection& connection, std::optional<ReasonCode> reason,
               std::string_view cause) {
  if (!step.context.telemetry.audit.active() || connection.origin->admin) return;
  const bool was_connected = connection.phase == ConnectionPhase::ready;
  if (!was_connected && connection.phase != ConnectionPhase::verifying &&
      connection.phase != ConnectionPhase::authenticating)
    return;
  AuditEvent event =
      audit_event(step, connection,
                  was_connected ? AuditEvent::Kind::disconnected : AuditEvent::Kind::login_refused);
  if (!was_connected) event.version = connection.version;
  event.reason = reason;
  event.cause = excerpt(cause);
  step.context.telemetry.audit.report(std::move(event));
}

bool authorize(const Step& step, const Connection& connection, Action action,
               std::string_view topic, PacketVariants variant) {
  const Verdict verdict =
      step.context.policy.access->check(connection.identity(variant), action, topic);
  if (verdict.allowed) return true;
  if (!step.context.telemetry.audit.active()) return false;
  AuditEvent event = audit_event(step, connection,
                                 action == Action::publish ? AuditEvent::Kind::publish_denied
                                                           : AuditEvent::Kind::subscribe_denied);
  event.topic = excerpt(topic);
  event.rule = verdict.line;
  if (verdict.by_login) event.cause = "the topic rules of its login";
  step.context.telemetry.audit.report(std::move(event));
  return false;
}

void audit_refused(Step& step, const Connection& connection, std::string_view topic,
                   ReasonCode reason, std::string_view cause, bool is_will) {
  std::uint64_t count = 0;
  if (!step.context.telemetry.audit.is_due(AuditEvent::Kind::publish_refused, connection.client_id,
                                           step.now, count))
    return;
  AuditEvent event = audit_event(step, connection, AuditEvent::Kind::publish_refused);
  event.topic = excerpt(topic);
  event.reason = reason;
  event.count = count;
  event.cause =
      fmt::format("client '{}' from {} {} '{}': {}. The {} dropped (mqtt.refused_publish)",
                  event.client_id, event.address, is_will ? "left a will for" : "published to",
                  event.topic, cause, is_will ? "will was" : "message was acknowledged and");
  if (count > 1) event.cause += fmt::format(", {} messages since the last such line", count);
  step.context.telemetry.audit.report(std::move(event));
}

void audit_receive_denied(const Step& step, const Session& session, std::string_view topic) {
  std::uint64_t count = 0;
  if (!step.context.telemetry.audit.is_due(AuditEvent::Kind::receive_denied, session.client_id,
                                           step.now, count))
    return;
  AuditEvent event = denied_event(step, session, Action::receive, topic);
  event.count = count;
  step.context.telemetry.audit.report(std::move(event));
}

void audit_subscription_denied(const Step& step, const Session& session, std::string_view filter) {
  if (!step.context.telemetry.audit.active()) return;
  AuditEvent event = denied_event(step, session, Action::subscribe, filter);
  event.cause = "a subscription made before";
  step.context.telemetry.audit.report(std::move(event));
}

void audit_will_denied(const Step& step, const WillSet& will) {
  if (!step.context.telemetry.audit.active()) return;
  AuditEvent event;
  event.kind = AuditEvent::Kind::publish_denied;
  event.at = step.now;
  event.client_id = excerpt(will.client_id);
  event.user_name = excerpt(will.user_name);
  event.topic = excerpt(will.message->topic);
  event.cause = "a will";
  event.rule = step.context.policy.access
                   ->check({will.client_id, will.user_name}, Action::publish, will.message->topic)
                   .line;
  step.context.telemetry.audit.report(std::move(event));
}

}  // namespace tandemq
