#include "broker/messages/replay.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "broker/clients/denied_subscriptions.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/route.hpp"
#include "broker/sparkplug/sparkplug_payload.hpp"
#include "mqtt/topic/name.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

// Returns why the message is not replayed at all, or null.
const char* replay_obstacle(const Step& step, const Message& message) {
  if (!is_valid_name(message.topic, {UINT16_MAX, UINT16_MAX}) || is_reserved(message.topic))
    return "invalid topic";
  if (step.context.policy.expiry.deadline(message) <= step.now) return "expired";
  return step.state.holds_same(message) ? "the primary has it already" : nullptr;
}

bool becomes_retained(const Step& step, const ReplayedMessage& replayed, ReplayTotals& totals) {
  const Message& message = replayed.message;
  if (!replayed.is_retained) return false;
  const MessageRef own = step.state.find_retained(message.topic);
  if (own && own->payload != message.payload) {
    ++totals.reasons["the primary keeps its retained value"];
    totals.differences.push_back(fmt::format("retained value of {}: {}", excerpt(message.topic),
                                             message.payload.empty() ? "deleted" : "changed"));
  }
  if (own || message.payload.empty()) return false;
  const bool is_allowed = step.context.policy.config.mqtt.retain_available &&
                          !exceeded_retained_limit(step.context, message.topic, message.size());
  if (!is_allowed) ++totals.reasons["the settings allow no further retained message"];
  return is_allowed;
}

// The client will be told that its session is present, so the subscriptions must be there too.
void restore_session(Step& step, const ReplayedMessage::Receiver& receiver, ReplayTotals& totals) {
  const auto* const opened =
      receiver.session.empty() ? nullptr : std::get_if<SessionOpened>(&receiver.session.front());
  if (opened == nullptr || step.state.find_session(receiver.client_id) != nullptr) return;
  const SessionId id = step.state.free_session_id();
  const std::uint32_t expiry_s =
      std::min(opened->expiry_s, step.context.policy.config.limits.max_session_expiry_s);
  if (expiry_s == 0) return;
  step.apply(SessionOpened{id, receiver.client_id, opened->user_name, expiry_s, step.now, true});
  for (const Mutation& mutation : receiver.session) {
    const auto* const old = std::get_if<Subscribed>(&mutation);
    if (old == nullptr) continue;
    const Mutation subscribed = Subscribed{id, old->filter, old->options, old->identifier};
    if (step.state.validation_error(subscribed).empty()) step.apply(subscribed);
  }
  step.apply(SessionSuspended{id, expiry_s, step.now});
  step.watch(step.state.session(id)->expires_at(), {Due::Kind::session, index(id), {}});
  ++totals.sessions;
}

// Returns the receiver's session, or null after counting a drop.
const Session* replay_session(Step& step, const Message& message,
                              const ReplayedMessage::Receiver& receiver, ReplayTotals& totals) {
  const auto dropped = [&](DropReason reason, const char* text) -> const Session* {
    step.note_drop(reason, 1, receiver.client_id, message.topic);
    ++totals.reasons[text];
    return nullptr;
  };
  const Session* const session = step.state.find_session(receiver.client_id);
  if (session == nullptr || !session->persistent)
    return dropped(DropReason::session_ended, "a receiver has no persistent session");
  const Connection* const connection = step.context.clients.connections.of(session->id);
  if (step.context.has_rules() &&
      !is_granted(step.context, *session, connection, Action::receive, message.topic))
    return dropped(DropReason::not_authorized, "a receiver may not read the topic");
  if (connection != nullptr && !fits(*connection, message, receiver.qos, receiver.subscription_ids))
    return dropped(DropReason::packet_too_large, "too large for a receiver");
  return session;
}

// Returns whether the message was stored.
bool replay_to_receivers(Step& step, const ReplayedMessage& replayed,
                         const std::shared_ptr<Message>& message, ReplayTotals& totals) {
  std::vector<std::pair<const Session*, Assignment>> targets;
  for (const ReplayedMessage::Receiver& one : replayed.receivers)
    if (const Session* const session = replay_session(step, *message, one, totals))
      targets.push_back(
          {session, {one.qos, one.retain && message->retain, 0, one.subscription_ids}});
  if (targets.empty() && !message->retain) return false;
  message->id = step.state.next_message_id();
  step.apply(MessageStored{message});
  if (message->retain) {
    step.apply(RetainedSet{message->id});
    watch_retained(step, *message);
  }
  for (auto& [session, assignment] : targets)
    assign(step, *session, message, std::move(assignment));
  if (targets.empty()) ++totals.no_subscriber;
  return true;
}

// Returns whether the message was published.
bool publish_replayed(Step& step, const ReplayedMessage& replayed, ReplayTotals& totals) {
  const auto message = std::make_shared<Message>(replayed.message);
  keep_first_id(*message);
  message->id = MessageId::none;
  message->retain = becomes_retained(step, replayed, totals);
  if (!replayed.needs_routing) return replay_to_receivers(step, replayed, message, totals);
  Publication publication{.message = message, .at_once = true};
  const Routed routed = route(step, publication);
  if (routed == Routed::no_subscribers) ++totals.no_subscriber;
  if (routed == Routed::partly_dropped) ++totals.reasons["the queue of a receiver is full"];
  return true;
}

void replay_message(Step& step, const ReplayedMessage& replayed, ReplayTotals& totals) {
  for (const ReplayedMessage::Receiver& receiver : replayed.receivers)
    restore_session(step, receiver, totals);
  if (const char* const obstacle = replay_obstacle(step, replayed.message)) {
    ++totals.reasons[obstacle];
    ++totals.skipped;
  } else if (parse_sparkplug(replayed.message.topic).type == SparkplugTopic::Type::ncmd) {
    Publication request{.message = std::make_shared<Message>(), .at_once = true};
    request.message->topic = replayed.message.topic;
    request.message->payload = rebirth_request(step.now);
    request.message->published_at = step.now;
    route(step, request);
    ++totals.rebirths;
  } else if (replayed.is_retained && replayed.message.payload.empty()) {
    becomes_retained(step, replayed, totals);  // Notes the difference.
  } else {
    ++(publish_replayed(step, replayed, totals) ? totals.published : totals.skipped);
  }
}

}  // namespace

Result<ReplayTotals> replay_messages(Step& step, const std::vector<ReplayedMessage>& page) {
  if (step.context.backpressure.disk_low) return failure("The disk of the broker is nearly full.");
  ReplayTotals totals;
  for (const ReplayedMessage& replayed : page) replay_message(step, replayed, totals);
  return totals;
}

}  // namespace tandemq
