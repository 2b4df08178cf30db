#include "broker/operate.hpp"

#include "broker/clients/ending.hpp"
#include "broker/clients/leave.hpp"
#include "broker/messages/queue_room.hpp"
#include "broker/messages/retain.hpp"
#include "broker/telemetry/roster.hpp"
#include "mqtt/topic/name.hpp"

#include <utility>
#include <vector>

namespace tandemq {
namespace {

using mqtt::ReasonCode;

// Returns an error if the settings do not allow the message.
Result<void> check_operator_message(const Step& step, const Message& message) {
  const Config& config = step.context.policy.config;
  const TopicLimits limits{config.limits.max_topic_levels, UINT16_MAX};
  if (!is_valid_name(message.topic, limits))
    return failure(
        "'{}' is not a topic name: it must not be empty or hold '+' or '#', and has at most "
        "limits.max_topic_levels levels.",
        message.topic);
  if (is_reserved(message.topic)) return failure("{}.", kReservedTopicError);
  if (static_cast<std::uint8_t>(message.qos) > config.limits.max_qos)
    return failure("mqtt.max_qos is {}.", config.limits.max_qos);
  if (message.retain && !config.mqtt.retain_available)
    return failure("mqtt.retain_available is off.");
  if (!message.retain || message.payload.empty()) return {};
  if (const auto limit = exceeded_retained_limit(step.context, message.topic, message.size()))
    return failure("{}.", retained_limit_text(*limit));
  return {};
}

}  // namespace

bool kick(Step& step, std::string_view client_id) {
  Connection* connection = step.connection_of(client_id);
  Roster* const roster = step.context.telemetry.notes.roster;
  if (connection == nullptr) return roster != nullptr && roster->forget(client_id);
  refuse(step, *connection, ReasonCode::administrative_action, "an operator ended the connection");
  return true;
}

bool delete_session(Step& step, std::string_view client_id) {
  const bool kicked = kick(step, client_id);
  const Session* session = step.state.find_session(client_id);
  if (session != nullptr) end_session(step, session->id, DropReason::session_ended);
  return kicked || session != nullptr;
}

void prepare_session(Step& step, const std::string& client_id,
                     const std::vector<mqtt::SubscribeEntry>& subscriptions) {
  const Session* session = step.state.find_session(client_id);
  const bool is_new = session == nullptr;
  const SessionId id = is_new ? step.state.free_session_id() : session->id;
  if (is_new) step.apply(SessionOpened{id, client_id, {}, kNeverExpires, step.now, true});
  // A copy, because the loop removes filters.
  const auto filters = step.state.session(id)->filters;
  std::set<std::string_view> wanted;
  for (const mqtt::SubscribeEntry& entry : subscriptions) wanted.insert(entry.filter);
  const std::string mark_prefix = client_id + "/";
  for (const std::string& filter : filters)
    if (!filter.starts_with(mark_prefix) && !wanted.contains(filter))
      step.apply(Unsubscribed{id, filter});
  for (const mqtt::SubscribeEntry& one : subscriptions) {
    if (filters.contains(one.filter)) continue;
    SubscriptionOptions options;
    options.qos = static_cast<std::uint8_t>(one.qos) & 0x03U;
    options.no_local = one.no_local;
    options.retain_as_published = one.retain_as_published;
    step.apply(Subscribed{id, one.filter, encode_options(options), 0});
  }
  if (is_new) step.apply(SessionSuspended{id, kNeverExpires, step.now});
}

void set_mark(Step& step, std::string_view client_id, const std::string& mark, bool set) {
  const Session& session = *step.state.find_session(client_id);
  if (session.filters.contains(mark) == set) return;
  if (!set) return step.apply(Unsubscribed{session.id, mark});
  step.apply(Subscribed{session.id, mark, encode_options({}), 0});
}

std::optional<std::size_t> purge_queue(Step& step, std::string_view client_id) {
  const Session* session = step.state.find_session(client_id);
  if (session == nullptr) return std::nullopt;
  const Outgoing& outgoing = session->outgoing;
  std::size_t purged = 0;
  for (; purged < kOperatePage && outgoing.queued_count() > 0; ++purged)
    discard(step, *session, outgoing[outgoing.inflight_count()], DropReason::purged);
  if (purged > 0) step.context.backpressure.room_made = true;
  return purged;
}

std::size_t delete_retained(Step& step, std::string_view filter, TopicCursor& cursor) {
  std::vector<TopicTree::Found> found;
  step.state.retained_topics().match(filter, cursor, kOperatePage, found);
  for (const TopicTree::Found& topic : found) step.apply(RetainedCleared{std::string(topic.topic)});
  return found.size();
}

Result<Routed> publish_message(Step& step, Message message) {
  if (auto allowed = check_operator_message(step, message); !allowed)
    return tl::unexpected(allowed.error());
  message.published_at = step.now;
  Publication publication{std::make_shared<Message>(std::move(message)), SessionId::none, true};
  return result_for_operator(route(step, publication));
}

Result<Routed> result_for_operator(Routed routed) {
  if (routed == Routed::disk_full)
    return failure("The disk of the broker is nearly full; nothing was published.");
  if (routed == Routed::queue_full)
    return failure("The queue of a receiver is full; nothing was published.");
  return routed;
}

}  // namespace tandemq
