#include "broker/messages/subscribe.hpp"

#include "access/lines.hpp"
#include "base/fmt.hpp"
#include "base/utf8.hpp"
#include "broker/bridging/demand.hpp"
#include "broker/clients/leave.hpp"
#include "broker/messages/block.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/share.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/client_events.hpp"
#include "broker/telemetry/sys.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

using mqtt::PropertyId;
using mqtt::ReasonCode;

// A filter that is longer than this counts more than once towards limits.max_subscriptions.
constexpr std::size_t kUsualFilterBytes = 128;
constexpr std::size_t kPageFilters = 250;  // About a millisecond.
// One message may have to visit all deep levels of wildcard filters and all shared groups, in one
// step. So they are limited for all clients together. A higher limits.max_subscriptions raises
// both.
constexpr std::size_t kDeepLevelsMax = 100'000;
constexpr std::size_t kLevelsPerGroup = 4;  // So there may be 25,000 groups.
// A session with fewer subscriptions may always create a group, whatever other clients have done.
constexpr std::size_t kFewFilters = 32;

// Returns the filter that topics are matched with, or an empty text for a malformed shared one.
std::string_view inner_filter(std::string_view filter) {
  if (!is_shared(filter)) return filter;
  const auto shared = split_shared(filter);
  return shared ? shared->filter : std::string_view{};
}

// [MQTT-4.7.1-1, -2], [MQTT-4.7.3-1], [MQTT-4.8.2-1, -2]: independent of the server's limits.
bool is_well_formed(std::string_view filter) {
  const std::string_view inner = inner_filter(filter);
  // A mount point can make a shared filter too long although its inner filter is not.
  return filter.size() <= UINT16_MAX && is_valid_filter(inner, {UINT32_MAX, UINT16_MAX});
}

// Closes the connection and returns true if the filter is malformed, in every version of MQTT.
bool ends_connection(Step& step, Connection& connection, std::string_view filter) {
  if (is_well_formed(filter)) return false;
  refuse(step, connection,
         is_shared(filter) ? ReasonCode::protocol_error : ReasonCode::malformed_packet,
         fmt::format("the topic filter {} is not valid", in_quotes(filter)));
  return true;
}

// The reason why the broker does not grant a well-formed filter.
struct FilterRejection {
  ReasonCode reason{};
  std::string_view cause;
};

// Returns why a new subscription would make the routing of one message too long; empty if not.
std::string_view routing_limit(const Step& step, const Session& session, std::string_view filter) {
  const SubscriptionIndex& all = step.state.subscriptions();
  const std::size_t most =
      std::max<std::size_t>(kDeepLevelsMax, step.context.policy.config.limits.max_subscriptions);
  const std::string_view inner = inner_filter(filter);
  if (all.deep_nodes() >= most && has_wildcard(inner) &&
      !is_valid_filter(inner, {SubscriptionIndex::kShallowLevels, UINT16_MAX}))
    return "the broker has too many wildcard filters with more than 16 levels "
           "(limits.max_subscriptions)";
  if (all.counts().groups >= most / kLevelsPerGroup && session.filters.size() >= kFewFilters &&
      is_shared(filter) && all.shared_members(filter) == nullptr)
    return "the broker has too many shared groups (limits.max_subscriptions)";
  return {};
}

std::optional<FilterRejection> check_filter(const Step& step, const Connection& connection,
                                            const mqtt::SubscribeEntry& entry) {
  // A refusal would end the connection to its site.
  if (connection.origin->bridge) return std::nullopt;
  const MqttConfig& mqtt = step.context.policy.config.mqtt;
  const LimitsConfig& limits = *connection.limits;
  LimitHits& hits = step.context.telemetry.limit_hits;
  const Session& session = *step.state.session(connection.session);
  const std::string_view inner = inner_filter(entry.filter);
  if (!is_valid_filter(inner, {limits.max_topic_levels, UINT16_MAX})) {
    hits.add(Limit::max_topic_levels, connection.client_id);
    return FilterRejection{ReasonCode::topic_filter_invalid,
                           "more levels than limits.max_topic_levels"};
  }
  if (!mqtt.allow_control_characters && has_control_character(entry.filter))
    return FilterRejection{ReasonCode::topic_filter_invalid,
                           "the filter has a control character (mqtt.allow_control_characters)"};
  if (!authorize(step, connection, Action::subscribe, entry.filter,
                 packet_variant(entry.qos, false)))
    return FilterRejection{ReasonCode::not_authorized, "no right to subscribe to this filter"};
  if (step.context.backpressure.disk_low && session.persistent &&
      !session.filters.contains(entry.filter))
    return FilterRejection{ReasonCode::quota_exceeded, kDiskFull};
  const std::size_t count =
      std::max(session.filters.size(), session.filter_bytes / kUsualFilterBytes);
  const std::string_view cause = count >= limits.max_subscriptions
                                     ? std::string_view("limits.max_subscriptions is reached")
                                     : routing_limit(step, session, entry.filter);
  if (cause.empty() || session.filters.contains(entry.filter)) return std::nullopt;
  hits.add(Limit::max_subscriptions, connection.client_id);
  return FilterRejection{ReasonCode::quota_exceeded, cause};
}

Subscription subscription_of(const Connection& connection, const mqtt::SubscribeEntry& entry,
                             std::uint32_t identifier) {
  Subscription subscription{connection.session, identifier, {}};
  const std::uint8_t qos = static_cast<std::uint8_t>(entry.qos);
  subscription.options.qos = std::min(qos, connection.limits->max_qos) & 0x03U;
  const bool of_bridge = connection.bridge && !is_shared(entry.filter);
  subscription.options.no_local = (entry.no_local && !is_shared(entry.filter)) || of_bridge;
  subscription.options.retain_as_published = entry.retain_as_published || of_bridge;
  subscription.options.retain_handling = static_cast<RetainHandling>(entry.retain_handling);
  return subscription;
}

bool wants_retained(const Subscription& subscription, std::string_view filter, bool is_new) {
  if (is_shared(filter)) return false;  // [MQTT-4.8.2]: none for shared subscriptions.
  switch (subscription.options.retain_handling) {
    case RetainHandling::send:
      return true;  // [MQTT-3.3.1-9]
    case RetainHandling::send_if_new:
      return is_new;  // [MQTT-3.3.1-10]
    case RetainHandling::do_not_send:
      return false;  // [MQTT-3.3.1-11]
  }
  return false;
}

// Returns whether the entry raises the QoS of a filter whose retained messages the same SUBSCRIBE
// has requested with QoS 0, as a bridge does. Those messages keep QoS 0 [MQTT-3.8.4-5].
bool follows_qos0_fetch(const Connection& connection, const Subscribing& all,
                        const mqtt::SubscribeEntry& entry) {
  const auto earlier = all.retained.find(entry.filter);
  if (earlier == all.retained.end() || earlier->second.options.qos != 0) return false;
  if (connection.version != mqtt::Version::v5) return connection.bridge;
  return static_cast<RetainHandling>(entry.retain_handling) == RetainHandling::send_if_new;
}

void subscribe_to(Step& step, Connection& connection, Subscribing& all,
                  const mqtt::SubscribeEntry& entry) {
  const auto rejection = check_filter(step, connection, entry);
  const ReasonCode reason = rejection ? rejection->reason : ReasonCode::success;
  if (step.context.telemetry.trace.active())
    step.trace(connection, rejection ? std::string_view(entry.filter) : std::string_view(),
               fmt::format("SUBSCRIBE {}: {}", entry.filter, name(reason)));
  step.record_event(HistoryKind::subscribed, connection.session, reason, entry.filter);
  if (rejection) {
    if (all.cause.empty()) all.cause = rejection->cause;
    if (reason == ReasonCode::not_authorized)
      report_denied(step, connection.client_id, Action::subscribe, entry.filter);
    return all.ack.reasons.push_back(reason);
  }
  Subscription subscription = subscription_of(connection, entry, all.identifier);
  const bool keeps_fetch = follows_qos0_fetch(connection, all, entry);
  // The log needs no further state for the fetch; see is_qos0_fetch().
  if (keeps_fetch) subscription.options.retain_handling = RetainHandling::do_not_send;
  const bool is_new = step.state.subscriptions().find(entry.filter, connection.session) == nullptr;
  step.apply(Subscribed{connection.session, entry.filter, encode_options(subscription.options),
                        all.identifier});
  step.context.policy.denied.check_large(step, connection.session);
  if (is_new) note_demand(step, connection.session, entry.filter);
  if (is_shared(entry.filter)) join_group(step, connection.session, entry.filter);
  // [MQTT-3.8.4-3]: retained messages are sent again. If the client has asked for those of new
  // subscriptions only, the rest of them must not be lost.
  if (!keeps_fetch && subscription.options.retain_handling != RetainHandling::send_if_new)
    end_retained(step, connection.session, entry.filter);
  all.ack.reasons.push_back(static_cast<ReasonCode>(subscription.options.qos));
  if (!wants_retained(subscription, entry.filter, is_new)) return;
  begin_retained(step, connection.session, entry.filter);  // In the record of the subscription.
  all.retained.insert_or_assign(entry.filter, subscription);
}

void unsubscribe_from(Step& step, Connection& connection, Subscribing& all,
                      const std::string& filter) {
  const bool existed = step.state.session(connection.session)->filters.contains(filter);
  if (existed) {
    step.apply(Unsubscribed{connection.session, filter});
    // Publishers no longer need to wait for this receiver.
    step.context.backpressure.room_made = true;
  }
  const ReasonCode reason = existed ? ReasonCode::success : ReasonCode::no_subscription_existed;
  step.record_event(HistoryKind::unsubscribed, connection.session, reason, filter);
  all.ack.reasons.push_back(reason);
  if (step.context.telemetry.trace.active()) step.trace(connection, {}, "UNSUBSCRIBE " + filter);
}

// Handles the next page of filters. Returns true when all are done.
bool process_page(Step& step, Connection& connection, Subscribing& all) {
  std::size_t left = kPageFilters;
  for (; all.next < all.entries.size() + all.filters.size(); ++all.next, --left) {
    if (left == 0) return false;
    if (all.filters.empty()) {
      subscribe_to(step, connection, all, all.entries[all.next]);
    } else {
      unsubscribe_from(step, connection, all, all.filters[all.next]);
    }
  }
  if (!std::exchange(all.ack_sent, true)) {
    all.ack.properties = step.reason_string(connection, all.cause, all.ack.reasons.size());
    step.wait_for_log(connection);
    step.send_packet(connection, std::move(all.ack));
  }
  for (; !all.retained.empty(); all.retained.erase(all.retained.begin()), --left) {
    if (left == 0) return false;
    const auto& [filter, subscription] = *all.retained.begin();
    send_sys(step, connection, filter, subscription);
  }
  return true;
}

void begin(Step& step, Connection& connection, Subscribing all) {
  if (process_page(step, connection, all)) return continue_retained(step, connection);
  connection.subscribing = true;
  revoke_routes(step.context, connection);  // Its next packets are parked.
  step.context.ongoing.subscribing.insert_or_assign(connection.id, std::move(all));
}

// Gives the options of a bridge to the subscriptions whose filters follow `after`.
void set_bridge_options(Step& step, ConnectionId id, std::string after) {
  const Connection* const connection = step.context.clients.connections.find(id);
  if (connection == nullptr || connection->session == SessionId::none) return;
  const auto& filters = step.state.session(connection->session)->filters;
  for (auto next = filters.upper_bound(after); next != filters.end();
       next = filters.upper_bound(after)) {
    after = *next;
    Subscription subscription = *step.state.subscriptions().find(after, connection->session);
    SubscriptionOptions& options = subscription.options;
    if (!is_shared(after) && !(options.no_local && options.retain_as_published)) {
      options.no_local = options.retain_as_published = true;
      step.apply(
          Subscribed{connection->session, after, encode_options(options), subscription.identifier});
    }
    if (!step.must_yield()) continue;
    step.context.ongoing.deferred.emplace_back(
        [id, after](Step& later) { set_bridge_options(later, id, after); });
    return;
  }
}

}  // namespace

void expand_stored_queues(Step& step, SessionId id, const std::string& after) {
  const Session* const session = step.state.session(id);
  if (session == nullptr || is_bridge_or_sink(session->client_id)) return;
  const auto next = session->filters.upper_bound(after);
  if (next == session->filters.end() || !next->starts_with(kQueuePrefix)) return;
  const std::string stored = *next;
  if (const std::string filter = expand_queue(stored); is_well_formed(filter)) {
    Subscription old = *step.state.subscriptions().find(stored, id);
    old.options.no_local = false;
    step.apply(Unsubscribed{id, stored});
    step.apply(Subscribed{id, filter, encode_options(old.options), old.identifier});
    step.context.policy.denied.forget(id);
    if (step.context.clients.connections.of(id) != nullptr) join_group(step, id, filter);
  }
  step.context.ongoing.deferred.emplace_back(
      [id, stored](Step& later) { expand_stored_queues(later, id, stored); });
}

void resume_bridge(Step& step, const Connection& connection) {
  set_bridge_options(step, connection.id, "");
}

void subscribe(Step& step, Connection& connection, mqtt::Subscribe packet) {
  const std::uint32_t identifier =
      packet.properties.number(PropertyId::subscription_identifier).value_or(0);
  for (mqtt::SubscribeEntry& entry : packet.entries) {
    // Bridges and sinks match messages with their filters again, so theirs stay as written.
    if (!is_bridge_or_sink(connection.client_id))
      entry.filter = expand_queue(std::move(entry.filter));
    if (ends_connection(step, connection, entry.filter)) return;
  }

  Subscribing all;
  all.entries = std::move(packet.entries);
  all.identifier = identifier;
  all.ack = {mqtt::PacketType::suback, packet.packet_id, {}, {}};
  begin(step, connection, std::move(all));
}

void unsubscribe(Step& step, Connection& connection, mqtt::Unsubscribe packet) {
  for (std::string& filter : packet.filters) {
    if (!is_bridge_or_sink(connection.client_id)) filter = expand_queue(std::move(filter));
    if (ends_connection(step, connection, filter)) return;
  }
  Subscribing all;
  all.filters = std::move(packet.filters);
  all.ack = {mqtt::PacketType::unsuback, packet.packet_id, {}, {}};
  begin(step, connection, std::move(all));
}

void continue_subscribing(Step& step) {
  if (step.context.ongoing.subscribing.empty()) return;
  const auto first = step.context.ongoing.subscribing.begin();
  Connection* const connection = step.context.clients.connections.find(first->first);
  const bool is_connected = connection != nullptr && connection->phase == ConnectionPhase::ready;
  if (is_connected && !process_page(step, *connection, first->second)) return;
  step.context.ongoing.subscribing.erase(first);
  if (!is_connected) return;
  connection->subscribing = false;
  continue_retained(step, *connection);
  unblock(step, *connection);
}

}  // namespace tandemq
