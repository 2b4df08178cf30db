#include "broker/messages/fast_routes.hpp"

#include "broker/sparkplug/sparkplug.hpp"
#include "broker/step.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

// In Connection::plain_count: the publisher needs more routes than it may have.
constexpr std::uint8_t kNoMoreRoutes = UINT8_MAX;
constexpr std::size_t kRouteIdsMax = 16;  // The most Subscription Identifiers per receiver.
// Includes the topic and identifiers.
constexpr std::uint32_t kRoutedPacketMax = 2 * kFastPayloadMax;
constexpr std::size_t kRouteVisitsMax = 64;  // Topics that a new filter is compared with.

bool is_plain(const mqtt::Publish& packet) {
  return !packet.retain && packet.properties.empty() && packet.payload.size() <= kFastPayloadMax &&
         packet.topic.size() <= FastRoutes::kTopicBytesMax;
}

// Bridges and sinks get more than the message: its path or its identity.
bool can_use_routes(const Connection& connection) {
  return connection.origin->fast_path && !connection.bridge && !connection.identified;
}

bool can_be_receiver(const Step& step, const Connection& publisher, const Target& target) {
  // A client that gets its own messages may be in a loop, which note_echo() has to see.
  if (target.share != 0 || target.session->bridge || target.session_id == publisher.session ||
      target.subscription_ids.size() > kRouteIdsMax)
    return false;
  const Connection* const receiver = target.connection;
  const bool core_delivers = publisher.plain_qos != mqtt::QoS::at_most_once;
  if (receiver == nullptr || core_delivers) return true;
  const bool outputs_wait = receiver->held_until > step.effects.released.at(receiver->held_level);
  return can_use_routes(*receiver) && !outputs_wait &&
         receiver->packet_size_max >= kRoutedPacketMax;
}

std::uint16_t sample_bytes_of(Step& step, const std::string& topic) {
  TopicMeter& meter = step.context.telemetry.topic_meter;
  if (!meter.active(step.now)) return 0;
  const bool is_tapped = std::any_of(meter.taps().begin(), meter.taps().end(),
                                     [&](const TopicTap* tap) { return tap->topic() == topic; });
  return static_cast<std::uint16_t>(is_tapped ? kFastPayloadMax : TopicMeter::kValueBytesMax);
}

void meter_forwarded(Step& step, const Connection& publisher, const Forwarded& event) {
  TopicMeter& meter = step.context.telemetry.topic_meter;
  const FastRoute& route = *event.route;
  meter.add({route.topic, event.sample, event.last_bytes, route.receivers.size(), event.count,
             event.bytes},
            step.now);
  for (TopicTap* const tap : meter.taps()) {
    if (!tap->wants(route.topic)) continue;
    Message message;
    message.topic = route.topic;
    message.payload = event.sample;
    tap->put(message, event.last_bytes, publisher.client_id, event.count, step.now);
  }
}

RouteRef make_route(const FastRoutes::Publisher& publisher, const std::string& topic,
                    const std::vector<Target>& targets, std::uint16_t sample_bytes) {
  auto route = std::make_shared<FastRoute>(FastRoute{publisher.lease, topic, {}, sample_bytes});
  route->receivers.reserve(targets.size());
  for (const Target& target : targets)
    route->receivers.push_back({target.connection ? target.connection->id : ConnectionId::none,
                                target.session_id, target.subscription_ids, target.qos});
  std::stable_sort(route->receivers.begin(), route->receivers.end(),
                   [](const auto& a, const auto& b) { return a.connection < b.connection; });
  return route;
}

// Returns whether the filter matches a routed topic, or the search would take long. If it were
// inlined, every mutation would pay for its stack frame.
[[gnu::noinline]] bool may_match_route(const FastRoutes& routes, std::string_view filter) {
  const auto shared = is_shared(filter) ? split_shared(filter) : std::nullopt;
  TopicCursor cursor;
  std::vector<TopicTree::Found> found;
  routes.topics.match(shared ? shared->filter : filter, cursor, kRouteVisitsMax, found);
  return !found.empty() || !cursor.done;
}

bool changes_receivers(const FastRoutes& routes, const Mutation& mutation) {
  const auto is_receiver = [&](const auto* m) { return m && routes.sessions.contains(m->session); };
  if (const auto* subscribed = std::get_if<Subscribed>(&mutation))
    return may_match_route(routes, subscribed->filter);
  return is_receiver(std::get_if<Unsubscribed>(&mutation)) ||
         is_receiver(std::get_if<SessionResumed>(&mutation)) ||
         is_receiver(std::get_if<SessionSuspended>(&mutation)) ||
         is_receiver(std::get_if<SessionEnded>(&mutation));
}

}  // namespace

bool is_busy_publisher(Step& step, Connection& connection, const mqtt::Publish& packet) {
  const bool continues_run = is_plain(packet) && packet.qos == connection.plain_qos;
  if (!continues_run && connection.plain_count != 0) revoke_routes(step.context, connection);
  if (!is_plain(packet)) return false;
  connection.plain_qos = packet.qos;
  if (connection.plain_count >= FastRoutes::kBusyMessages)
    return connection.plain_count != kNoMoreRoutes;
  const auto second = static_cast<std::uint8_t>(step.now.ms / 1'000);
  if (std::exchange(connection.plain_second, second) != second) connection.plain_count = 0;
  ++connection.plain_count;
  return false;
}

void grant_route(Step& step, Connection& publisher, const Message& message, bool is_complete) {
  BrokerContext& context = step.context;
  FastRoutes& routes = context.routing.fast;
  const std::vector<Target>& targets = context.routing.targets.list();
  const bool is_possible = is_complete && can_use_routes(publisher) && !publisher.parked &&
                           !context.telemetry.trace.active() &&
                           std::all_of(targets.begin(), targets.end(), [&](const Target& one) {
                             return can_be_receiver(step, publisher, one);
                           });
  if (!is_possible) return revoke_routes(context, publisher);

  if (routes.publishers.empty())
    step.watch(step.now + FastRoutes::kLease, {Due::Kind::routes, 0, {}});
  FastRoutes::Publisher& own = routes.publishers[publisher.id];
  if (own.topics.contains(message.topic)) return;
  if (own.topics.size() >= FastRoutes::kRoutesPerPublisherMax ||
      routes.route_count >= FastRoutes::kRoutesMax ||
      routes.receiver_count + targets.size() > FastRoutes::kReceiversMax) {
    // A publisher with routes for only some of its topics is slower than one without any.
    revoke_routes(context, publisher);
    publisher.plain_count = kNoMoreRoutes;
    return;
  }
  if (!own.lease) {
    own.lease = std::make_shared<RouteLease>();
    own.lease->qos = message.qos;
    if (!publisher.limits->allows_payload(kFastPayloadMax))
      own.lease->payload_max = publisher.limits->max_payload_size;
  }
  own.topics.insert(message.topic);
  routes.topics.set(message.topic, 0);
  for (const Target& target : targets) routes.sessions.insert(target.session_id);
  ++routes.route_count;
  routes.receiver_count += targets.size();
  step.send(publisher,
            make_route(own, message.topic, targets, sample_bytes_of(step, message.topic)));
}

void revoke_routes(BrokerContext& context, Connection& publisher) {
  if (publisher.plain_count == kNoMoreRoutes) return;
  if (std::exchange(publisher.plain_count, 0) < FastRoutes::kBusyMessages) return;
  auto& publishers = context.routing.fast.publishers;
  const auto found = publishers.find(publisher.id);
  if (found == publishers.end() || !found->second.lease) return;
  found->second.lease->revoked = true;
  found->second = {};
}

void revoke_all_routes(BrokerContext& context) {
  for (auto& [id, publisher] : context.routing.fast.publishers) {
    if (publisher.lease) publisher.lease->revoked = true;
    if (Connection* connection = context.clients.connections.find(id)) connection->plain_count = 0;
  }
  context.routing.fast = {};
}

void revoke_stale_routes(BrokerContext& context, const Mutation& mutation) {
  if (changes_receivers(context.routing.fast, mutation)) revoke_all_routes(context);
}

void count_forwarded(Step& step, Connection& publisher, const Forwarded& event) {
  Telemetry& telemetry = step.context.telemetry;
  const FastRoute& route = *event.route;
  publisher.received_at = step.now;
  publisher.received_count += event.count;
  publisher.received_bytes += event.bytes;
  telemetry.counters.packets_received += event.count;
  telemetry.counters.messages_received[0] += event.count;
  telemetry.counters.messages_on_route += event.count;
  telemetry.counters.bytes_received += event.bytes;
  note_sparkplug_forwarded(step, route.topic);
  telemetry.unmatched.note(route.topic, !route.receivers.empty());
  // A route without samples is older than the watch, and has been revoked.
  if (route.sample_bytes != 0 && telemetry.topic_meter.active(step.now))
    meter_forwarded(step, publisher, event);

  const HistoryText topic = telemetry.history.put_text(route.topic);
  step.record_sum(HistoryKind::publish_in, publisher.session, topic, event.count);
  for (const FastRoute::Receiver& one : route.receivers) {
    if (one.connection == ConnectionId::none) {
      if (!route.lease->revoked)  // Else the session may be another client's by now.
        step.record_sum(HistoryKind::not_queued, one.session, topic, event.count);
      continue;
    }
    telemetry.counters.messages_sent[0] += event.count;
    telemetry.counters.bytes_sent += event.bytes;
    Connection* const receiver = step.context.clients.connections.find(one.connection);
    if (receiver == nullptr) continue;
    receiver->sent_count += event.count;
    receiver->sent_bytes += event.bytes;
    step.record_sum(HistoryKind::publish_out, receiver->session, topic, event.count);
  }
}

}  // namespace tandemq
