#include "broker/messages/deliver.hpp"

#include "broker/messages/fetch.hpp"
#include "broker/messages/resent_pubrels.hpp"
#include "broker/messages/retain.hpp"
#include "broker/messages/share.hpp"
#include "broker/telemetry/audit.hpp"
#include "broker/telemetry/client_events.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/identity.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>

namespace tandemq {
namespace {

// The most that one client is sent per step, and all clients per tick, in under a millisecond.
constexpr std::size_t kPageMessages = 100;  // As many as limits.max_inflight has by default.
constexpr std::uint64_t kPageBytes = 1U << 20U;
constexpr std::size_t kTickMessages = 1'000;
constexpr std::size_t kChecksPerMessage = 8;  // The member checks that cost as much as one message.

struct Page {
  explicit Page(const Step& turn_) : step(turn_), checked_before(turn_.members_checked) {}

  const Step& step;
  const std::size_t checked_before;  // The group members checked before this page, see pass_on().
  std::size_t messages = 0;          // The messages sent or dropped.
  std::uint64_t bytes = 0;

  // Returns the work done so far, in messages.
  [[nodiscard]] std::size_t work() const {
    return messages + (step.members_checked - checked_before) / kChecksPerMessage;
  }
  [[nodiscard]] bool has_room() const { return work() < kPageMessages && bytes < kPageBytes; }
  void add(const Delivery& delivery) {
    ++messages;
    if (delivery.phase != DeliveryPhase::released) bytes += delivery.size();
  }
};

// Returns the remaining Message Expiry Interval [MQTT-3.3.2-6].
std::uint32_t expiry_left_s(const Message& message, Instant now) {
  if (message.expires_at.is_never()) return Deliver::kNoExpiry;
  const Milliseconds left = std::max(message.expires_at - now, 0ms);
  return static_cast<std::uint32_t>(std::chrono::ceil<Seconds>(left).count());
}

Deliver delivery_of(const Delivery& delivery, Instant now, bool dup) {
  Deliver out;
  out.expiry_s = expiry_left_s(*delivery.message(), now);
  out.packet_id = delivery.packet_id;
  out.qos = delivery.qos;
  out.retain = delivery.retain;
  out.dup = dup;
  if (delivery.subscription_ids) out.subscription_ids = *delivery.subscription_ids;
  return out;
}

// Returns the mutation that queues the message for the session, without a packet id yet.
Queued queued_of(const Session& session, const MessageRef& message, const Assignment& assignment) {
  Queued queued;
  queued.session = session.id;
  queued.sequence = session.outgoing.next_sequence();
  queued.qos = assignment.qos;
  queued.retain = assignment.retain;
  queued.share = assignment.share;
  queued.subscription_ids = assignment.subscription_ids;
  if (session.persistent) {
    queued.message = message->id;
  } else {
    queued.volatile_message = message;
  }
  return queued;
}

// Returns why the delivery must not be sent to this connection, or nothing if it may be sent.
std::optional<DropReason> check_delivery(const Step& step, const Connection& connection,
                                         const Delivery& delivery, const Deliver& out) {
  if (!step.context.policy.access->may_receive(connection.identity(), delivery.message()->topic)) {
    audit_receive_denied(step, *step.state.session(connection.session), delivery.message()->topic);
    report_denied(step, connection.client_id, Action::receive, delivery.message()->topic);
    return DropReason::not_authorized;
  }
  if (!fits(connection, *delivery.message(), out.qos, out.subscription_ids))
    return DropReason::packet_too_large;
  return std::nullopt;
}

// The link of a bridge copies each message in flight, so its window is bounded in bytes, too. The
// n-th message in flight is smaller than limits.outbox_bytes / (n - 1), except for the first eight.
bool would_fill_bridge(const BrokerContext& context, const Connection& connection,
                       std::size_t message_size) {
  constexpr std::uint32_t kAlwaysSent = 8;
  return connection.outstanding >= kAlwaysSent && connection.origin->bridge &&
         connection.outstanding * message_size >= context.policy.config.limits.outbox_bytes;
}

// The window of a sink is bounded in bytes, too. Its identity can double a small message.
bool would_fill_sink(const BrokerContext& context, const Connection& connection,
                     std::size_t message_size) {
  constexpr std::size_t kOverhead = 80;  // The bytes of the header, and of the identity's numbers.
  const Config& config = context.policy.config;
  return connection.sink && connection.outstanding >= kPageMessages &&
         connection.outstanding * (message_size + kOverhead + config.cluster_id.size()) >=
             kSinkOutboxFactor * config.limits.outbox_bytes;
}

// Returns whether there is something to send or to send again, and room for it.
bool can_send_next(const Step& step, const Connection& connection, const Outgoing& outgoing) {
  if (connection.resent >= outgoing.size()) return false;
  if (connection.outstanding >= send_window(connection))  // A PUBREL need not wait.
    return connection.resent < outgoing.inflight_count() &&
           outgoing[connection.resent].phase == DeliveryPhase::released &&
           has_room_for_pubrel(connection);
  const Delivery next = outgoing[connection.resent];
  return (connection.page_sent || next.qos != mqtt::QoS::at_most_once) &&
         !would_fill_outbox(step.context, connection, next);
}

// Resends what an earlier connection left in flight, in order and with the same packet ids
// [MQTT-4.4.0-1]. Only mqtt.message_expiry overrides that, not the interval of a publisher.
void resend(Step& step, Connection& connection, Page& page) {
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  while (page.has_room() && connection.resent < outgoing.inflight_count() &&
         can_send_next(step, connection, outgoing)) {
    const Delivery delivery = outgoing[connection.resent];
    if (delivery.on_disk()) return;
    page.add(delivery);
    if (delivery.phase == DeliveryPhase::released) {
      resend_pubrel(step, connection, delivery.packet_id);
      continue;
    }
    const MessageRef message = delivery.message();
    if (step.context.policy.expiry.is_too_old(*message, step.now)) {
      // A QoS 2 receiver may hold the packet id, and would ignore its next use without a PUBREL.
      step.apply(delivery.qos == mqtt::QoS::exactly_once
                     ? Mutation(Released{connection.session, delivery.packet_id})
                     : Mutation(Acknowledged{connection.session, delivery.packet_id}));
      step.drop(DropReason::expired, connection.client_id, message);
      continue;
    }
    ++connection.resent;
    ++connection.outstanding;
    Deliver out = delivery_of(delivery, step.now, true);
    const auto reason = check_delivery(step, connection, delivery, out);
    if (!reason) {
      step.deliver(connection, message, std::move(out));
      continue;
    }
    const bool passed_on = pass_on(step, connection.session, delivery);
    step.apply(Acknowledged{connection.session, delivery.packet_id});
    --connection.resent, --connection.outstanding;
    if (!passed_on) step.drop(*reason, connection.client_id, message);
  }
}

// Sends or drops the oldest queued message.
void send_next(Step& step, Connection& connection) {
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  const Delivery delivery = outgoing[outgoing.inflight_count()];
  const MessageRef message = delivery.message();
  Deliver out;
  std::optional<DropReason> reason = DropReason::expired;  // [MQTT-3.3.2-5]
  if (!delivery.expired_at(step.now) &&
      !step.context.policy.expiry.is_too_old(*message, step.now)) {
    out = delivery_of(delivery, step.now, false);
    reason = check_delivery(step, connection, delivery, out);
  }
  if (reason) {
    const bool can_pass_on = reason != DropReason::expired;
    const bool passed_on = can_pass_on && pass_on(step, connection.session, delivery);
    step.apply(Discarded{connection.session, delivery.sequence});
    if (!passed_on) step.drop(*reason, connection.client_id, message);
    return;
  }
  if (out.qos != mqtt::QoS::at_most_once) {
    out.packet_id = outgoing.free_packet_id();
    ++connection.outstanding;
    ++connection.resent;
  }
  step.apply(Sent{connection.session, out.packet_id});
  step.deliver(connection, message, std::move(out));
}

// Fills the window from the queues of other members of the client's groups. Returns true if the
// page ends first.
bool take_from_groups(Step& step, Connection& connection, Page& page) {
  while (can_take_work(step.context, connection)) {
    if (!page.has_room()) return true;
    const auto bytes = take_work(step, connection);
    if (!bytes) break;
    ++page.messages;
    page.bytes += *bytes;
  }
  return false;
}

// Sends at most a page. Returns the work that it took, in messages.
std::size_t send_page(Step& step, Connection& connection) {
  Page page(step);
  const bool paces = step.context.policy.config.mqtt.queue_qos0;
  resend(step, connection, page);
  if (paces && page.bytes > 0) pace(step, connection, page.bytes);
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  if (outgoing.queued_count() > 0) step.context.backpressure.room_made = true;
  while (page.has_room() && connection.resent == outgoing.inflight_count() &&
         can_send_next(step, connection, outgoing)) {
    const Delivery next = outgoing[connection.resent];
    if (next.on_disk() && !next.expired_at(step.now)) break;
    page.add(next);
    const std::size_t size = next.size();  // `next` is invalid once the queue has changed.
    send_next(step, connection);
    if (paces) pace(step, connection, size);
  }
  const bool has_more = can_send_next(step, connection, outgoing);
  fetch_ahead(step, connection, has_more);
  if (has_more ? !page.has_room() : take_from_groups(step, connection, page))
    send_in_next_tick(step.context, connection);
  return page.work();
}

}  // namespace

std::uint32_t inflight_max(const Connection& connection) {
  constexpr std::uint32_t kMosquittoMax = 20;  // Mosquitto's default max_inflight_messages.
  constexpr std::uint32_t kSinkMin = 1'000;    // A database commits many messages at once.
  // Half of all packet ids. Where nearly all are in use, the search for a free one takes so long
  // that other clients wait.
  constexpr std::uint32_t kMost = 32'768;
  if (connection.origin->bridge) return kMost;  // It asks for the `max_inflight` of bridge.file.
  const std::uint32_t max = std::min<std::uint32_t>(connection.limits->max_inflight, kMost);
  if (connection.sink) return connection.states_window ? kMost : std::max(max, kSinkMin);
  return connection.bridge && !connection.is_v5() ? std::min(max, kMosquittoMax) : max;
}

std::uint32_t send_window(const Connection& connection) {
  return std::min<std::uint32_t>(connection.receive_maximum, inflight_max(connection));
}

bool would_fill_outbox(const BrokerContext& context, const Connection& connection,
                       const Delivery& next) {
  if (next.phase == DeliveryPhase::released) return false;
  if (connection.outstanding < kPageMessages)
    return connection.bridge && would_fill_bridge(context, connection, next.size());
  if (connection.sink) return would_fill_sink(context, connection, next.size());
  return connection.outstanding * next.size() >= context.policy.config.limits.outbox_bytes;
}

std::uint16_t receive_maximum(const Connection& connection) {
  constexpr std::uint16_t kBridgeMin = 1'000;
  const std::uint16_t max = connection.limits->receive_maximum;
  return connection.bridge ? std::max(max, kBridgeMin) : max;
}

void pump(Step& step, Connection& connection) {
  if (connection.phase != ConnectionPhase::ready || connection.sending) return;
  // After most acknowledgements everything has been sent.
  if (connection.resent < step.state.session(connection.session)->outgoing.size() ||
      can_take_work(step.context, connection))
    send_page(step, connection);
}

void send_in_next_tick(BrokerContext& context, Connection& connection) {
  if (connection.sending) return;
  connection.sending = true;
  context.ongoing.sending.push_back(connection.id);
}

void pace(Step& step, Connection& connection, std::size_t bytes) {
  constexpr std::size_t kHeaderBytes = 16;
  const std::uint32_t most = step.context.policy.config.limits.outbox_bytes / 2;
  const std::size_t total = connection.page_bytes + bytes + kHeaderBytes;
  connection.page_bytes = static_cast<std::uint32_t>(std::min<std::size_t>(total, most));
  if (total >= most) end_page(step, connection);
}

void end_page(Step& step, Connection& connection) {
  if (!connection.page_sent) return;
  connection.page_sent = false;
  step.send(connection, NotifyWhenSent{});
}

void continue_sending(Step& step) {
  std::deque<ConnectionId>& sending = step.context.ongoing.sending;
  for (std::size_t messages = 0; messages < kTickMessages && !sending.empty(); ++messages) {
    Connection* connection = step.context.clients.connections.find(sending.front());
    sending.pop_front();
    if (connection == nullptr) continue;
    connection->sending = false;
    if (connection->phase != ConnectionPhase::ready) continue;
    messages += send_page(step, *connection);
    continue_retained(step, *connection);
  }
}

bool sends_at_once(const Session& session, const Connection* connection, mqtt::QoS qos) {
  if (connection == nullptr || qos == mqtt::QoS::at_most_once) return connection != nullptr;
  return session.outgoing.queued_count() == 0 &&
         connection->resent == session.outgoing.inflight_count() &&
         connection->outstanding < send_window(*connection);
}

void assign(Step& step, const Session& session, const MessageRef& message,
            Assignment&& assignment) {
  assign(step, session, step.context.clients.connections.of(session.id), message,
         std::move(assignment));
}

void assign(Step& step, const Session& session, Connection* connection, const MessageRef& message,
            Assignment&& assignment) {
  const bool qos0 = assignment.qos == mqtt::QoS::at_most_once;
  if (!sends_at_once(session, connection, assignment.qos) ||
      (session.bridge && !qos0 &&
       (would_fill_bridge(step.context, *connection, message->size()) ||
        would_fill_sink(step.context, *connection, message->size())))) {
    const bool kept = !qos0 || (session.persistent && step.context.policy.config.mqtt.queue_qos0);
    const Wait wait = connection == nullptr                 ? Wait::away
                      : session.outgoing.queued_count() > 0 ? Wait::behind
                                                            : Wait::window;
    step.record_event(kept ? HistoryKind::queued : HistoryKind::not_queued, session.id, wait,
                      assignment.qos, *message);
    if (!kept) return;
    return step.apply(queued_of(session, message, assignment));
  }

  Deliver out;
  out.expiry_s = expiry_left_s(*message, step.now);
  out.qos = assignment.qos;
  out.retain = assignment.retain;
  if (!assignment.subscription_ids.empty()) out.subscription_ids = assignment.subscription_ids;
  if (!fits(*connection, *message, out.qos, out.subscription_ids))
    return step.drop(DropReason::packet_too_large, session.client_id, message);
  if (!qos0) {
    Queued queued = queued_of(session, message, assignment);
    queued.packet_id = out.packet_id = session.outgoing.free_packet_id();
    step.apply(std::move(queued));
    ++connection->outstanding;
    ++connection->resent;
  }
  step.deliver(*connection, message, std::move(out));
}

std::size_t packet_size(const Connection& connection, const Message& message, mqtt::QoS qos,
                        const SubscriptionIds& subscription_ids) {
  mqtt::PublishParts parts;
  parts.topic = message.topic;
  parts.payload = message.payload;
  parts.forwarded = message.forwarded;
  parts.qos = qos;
  if (!message.expires_at.is_never()) parts.expiry_s = 0;  // Any interval takes 4 bytes.
  parts.subscription_ids = subscription_ids;
  if (connection.sends_aliases) parts.topic_alias = 1;
  const bool identified =
      connection.identified || connection.bridge;  // See broker/bridging/site.hpp.
  const std::size_t identity = identified ? mqtt::kIdentitySizeMax : 0;
  const std::size_t published = connection.identified ? mqtt::kPublishedSizeMax : 0;
  return mqtt::publish_size(parts, connection.version) + identity + published;
}

bool is_full(const BrokerContext& context, const Session& session, std::size_t message_size) {
  const QueueLimits limits = queue_limits(context, session);
  return session.outgoing.queued_count() >= limits.messages ||
         session.outgoing.queued_bytes() + message_size > limits.bytes;
}

}  // namespace tandemq
