#include "broker/will.hpp"

#include "base/utf8.hpp"
#include "broker/audit.hpp"
#include "broker/retain.hpp"
#include "broker/route.hpp"
#include "broker/site.hpp"
#include "topic/name.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

using mqtt::PropertyId;
using mqtt::ReasonCode;

ReasonCode will_problem(const BrokerContext& context, const LimitsConfig& of_listener,
                        const mqtt::Will& will) {
  const MqttConfig& mqtt = context.policy.config.mqtt;
  if (static_cast<std::uint8_t>(will.qos) > of_listener.max_qos)
    return ReasonCode::qos_not_supported;
  if (will.retain && !mqtt.retain_available) return ReasonCode::retain_not_supported;
  const TopicLimits limits{context.policy.config.limits.topic_levels_max, UINT16_MAX};
  if (!is_valid_name(will.topic, limits) || is_reserved(will.topic) ||
      (!mqtt.allow_control_characters && has_control_character(will.topic)))
    return ReasonCode::topic_name_invalid;
  return ReasonCode::success;
}

void set_will(Step& step, Connection& connection, const mqtt::Will& will) {
  Message message;
  message.qos = will.qos;
  message.retain = will.retain;
  message.topic = will.topic;
  message.payload = will.payload;
  message.forwarded = forwarded_without_via(will.properties);
  WillSet set;
  set.client_id = connection.client_id;
  set.user_name = connection.user_name;
  set.delay_s = will.properties.number(PropertyId::will_delay_interval).value_or(0);
  set.message_expiry_s = will.properties.number(PropertyId::message_expiry_interval);
  set.message = std::make_shared<const Message>(std::move(message));
  step.apply(set);
  connection.will_set = true;
}

void schedule_will(Step& step, std::string_view client_id, Instant at) {
  if (at <= step.now) return publish_will(step, client_id);
  step.apply(WillScheduled{std::string(client_id), at});
  step.watch(at, {Due::Kind::will, 0, std::string(client_id)});
}

namespace {

// Subscribers get a will that may not be retained.
void keep_to_limits(Step& step, const std::string& client_id, Message& will) {
  if (!will.retain || will.payload.empty()) return;
  const Limit limit = retain_obstacle(step.context, will.topic, will.size());
  if (limit == Limit::count) return;
  will.retain = false;
  step.context.telemetry.limit_hits.add(limit, client_id);
}

}  // namespace

void publish_will(Step& step, std::string_view client_id) {
  const WillSet will = step.state.wills().find(client_id)->second.will;
  step.apply(WillCleared{will.client_id});
  if (is_reserved(will.message->topic))  // An earlier version has stored the will.
    return step.drop(DropReason::reserved_topic, will.client_id, will.message);
  // If logins have roles, the right was checked with the CONNECT (broker/connect.cpp).
  if (!step.context.policy.access->may_while_away({will.client_id, will.user_name}, Action::publish,
                                                  will.message->topic)) {
    audit_will_denied(step, will);
    return step.drop(DropReason::not_authorized, will.client_id, will.message);
  }
  Publication publication;
  publication.message = std::make_shared<Message>(*will.message);
  publication.message->published_at = step.now;
  publication.message->awaits_commit = will.message->qos == mqtt::QoS::exactly_once;
  if (will.message_expiry_s)
    publication.message->expires_at = step.now.plus_s(*will.message_expiry_s);
  if (will.message->retain) publication.message->publisher = will.client_id;
  keep_to_limits(step, will.client_id, *publication.message);
  if (const Session* session = step.state.find_session(will.client_id))
    publication.publisher = session->id;
  publication.yields = false;
  route(step, publication);
}

void end_will_delay(Step& step, std::string_view client_id) {
  const auto found = step.state.wills().find(client_id);
  if (found == step.state.wills().end()) return;
  schedule_will(step, client_id,
                std::min(found->second.at, step.context.deadlines.wills_wait_until));
}

void take_back_will(Step& step, std::string_view client_id) {
  if (step.now >= step.context.deadlines.wills_wait_until) return;
  const auto found = step.state.wills().find(client_id);
  const bool waits = found != step.state.wills().end() && !found->second.at.is_never();
  if (waits) clear_will(step, client_id);
}

void clear_will(Step& step, std::string_view client_id) {
  step.apply(WillCleared{std::string(client_id)});
}

}  // namespace tandemq
