#include "broker/step.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "broker/bridging/site.hpp"
#include "broker/messages/message_identity.hpp"
#include "mqtt/encode.hpp"

#include <type_traits>
#include <utility>

namespace tandemq {
namespace {

// Returns whether the mutation belongs in the log. Messages, retained messages and wills always do,
// because they are only stored when something persistent needs them. The rest depends on its
// session.
bool is_persistent(const State& state, const Mutation& mutation) {
  return std::visit(
      [&state](const auto& m) {
        using T = std::decay_t<decltype(m)>;
        if constexpr (std::is_same_v<T, SessionOpened>) {
          return m.persistent;
        } else if constexpr (requires { m.session; }) {
          return state.session(m.session)->persistent;
        } else {
          return true;
        }
      },
      mutation);
}

// A QoS 2 message waits at every QoS of delivery. If a crash lost its record, the message would be
// published or taken from its queue again, and the receiver would get it twice.
bool waits_for_commit(const Message& message, mqtt::QoS delivery_qos) {
  if (message.id == MessageId::none) return message.awaits_commit;
  return delivery_qos != mqtt::QoS::at_most_once || message.qos == mqtt::QoS::exactly_once;
}

// Assigns each field, because a temporary would be written and read back in mismatched sizes.
inline void fill(HistoryEvent& event, Instant at, MessageId message, HistoryText text,
                 std::uint32_t lsn, SessionId session, std::uint32_t number, HistoryKind kind,
                 std::uint8_t detail, mqtt::QoS qos) {
  event.at = at;
  event.message = message;
  event.text = text;
  event.lsn = lsn;
  event.session = session;
  event.number = number;
  event.kind = kind;
  event.detail = detail;
  event.qos = qos;
  event.is_sum = false;
}

}  // namespace

Connection* Step::connection_of(std::string_view client_id) const {
  const Session* session = state.find_session(client_id);
  return session == nullptr ? nullptr : context.clients.connections.of(session->id);
}

void Step::apply(const Mutation& mutation) {
  if (is_persistent(state, mutation)) {
    effects.record.add(mutation);
    recorded_ = true;
  }
  if (context.routing.fast.route_count > 0) revoke_stale_routes(context, mutation);
  if (!context.routing.work.groups.empty()) track_work(context, mutation);
  context.state.apply(mutation);
}

// An output that waits, waits for the record of its whole batch. So later outputs of the connection
// wait for that record, too, at the same level or a higher one.
CommitLevel Step::hold(Connection& connection, CommitLevel level) {
  const bool waits = connection.held_until > effects.released.at(connection.held_level);
  if (waits && level < connection.held_level) level = connection.held_level;
  if (level != CommitLevel::memory) {
    connection.held_until = effects.next_lsn;
    connection.held_level = level;
  }
  return level;
}

Outputs& Step::outputs_for(Connection& connection, CommitLevel level) {
  level = hold(connection, level);
  if (level != CommitLevel::memory) {
    connection.is_gathered = gathers;
    if (gathers) ++effects.gathered_count;
  }
  return effects.at(level);
}

void Step::send_packet(Connection& connection, mqtt::Packet packet) {
  // [MQTT-3.1.2-24, -25]: a packet that is too large for the client is discarded as if it had been
  // sent.
  const bool limited = connection.packet_size_max != UINT32_MAX;
  if (limited && mqtt::encoded_size(packet, connection.version) > connection.packet_size_max)
    return;
  send(connection, std::make_unique<mqtt::Packet>(std::move(packet)));
}

void Step::deliver(Connection& connection, const MessageRef& message, Deliver&& delivery) {
  const bool held = waits_for_commit(*message, delivery.qos);
  Outputs& outputs = outputs_for(connection, held ? context.policy.level : CommitLevel::memory);
  if (connection.identified) {
    if (with_identity_.original != message)
      with_identity_ = {message, with_identity(*message, context.policy.config.cluster_id)};
    outputs.bodies.push_back(with_identity_.copy);
  } else if (connection.bridge && connection.is_v5()) {
    if (with_via_.original != message) with_via_ = {message, with_via(context, message)};
    outputs.bodies.push_back(with_via_.copy);
  } else if (outputs.bodies.empty() || outputs.bodies.back() != message) {
    outputs.bodies.push_back(message);
  }
  delivery.body = static_cast<std::uint32_t>(outputs.bodies.size() - 1);
  ++connection.sent_count;
  connection.sent_bytes += message->payload.size();
  ++context.telemetry.counters.messages_sent[static_cast<std::size_t>(delivery.qos)];
  context.telemetry.counters.bytes_sent += message->payload.size();
  if (context.telemetry.trace.active())
    trace(connection, message->topic,
          fmt::format("PUBLISH out qos={} id={} bytes={}{}", static_cast<int>(delivery.qos),
                      delivery.packet_id, message->payload.size(), delivery.dup ? " dup" : ""));
  fill(context.telemetry.history.append(), now, message->id, topic_of(*message), lsn(),
       connection.session, delivery.packet_id, HistoryKind::publish_out, delivery.dup,
       delivery.qos);
  outputs.list.emplace_back(connection.id, std::move(delivery));
}

mqtt::Properties Step::reason_string(const Connection& connection, std::string_view cause,
                                     std::size_t payload) const {
  mqtt::Properties properties;
  constexpr std::size_t kRoomForTheRest = 64;  // Header, reason and other properties.
  const bool fits = cause.size() <= UINT16_MAX &&
                    cause.size() + payload + kRoomForTheRest <= connection.packet_size_max;
  if (connection.is_v5() && connection.problem_information && fits && !cause.empty())
    properties.add(mqtt::PropertyId::reason_string, cause);
  return properties;
}

void Step::watch(Instant at, const Due& due) {
  if (at.is_never()) return;
  Instant& earliest = context.deadlines.watched.try_emplace(due, Instant::never()).first->second;
  if (earliest <= at) return;
  earliest = at;
  context.deadlines.timers.set(at, due);
}

void Step::drop(DropReason reason, std::string_view client_id, const MessageRef& message,
                std::string_view cause) {
  note_drop(reason, 1, client_id, message ? std::string_view(message->topic) : std::string_view(),
            cause);
  if (!message) return;
  const std::string& prefix = context.policy.config.mqtt.dead_letter_topic;
  if (!prefix.empty() && !message->topic.starts_with(prefix + "/"))
    context.routing.dead_letters.emplace_back(reason, message);
}

void Step::trace(const Connection& connection, std::string_view topic,
                 std::string_view text) const {
  context.telemetry.trace.report(now, connection.client_id, connection.origin->address, topic,
                                 text);
}

HistoryText Step::topic_of(const Message& message) const {
  return &message == routed_ ? topic_ : context.telemetry.history.put_text(message.topic);
}

void Step::record_event(HistoryKind kind, SessionId session, mqtt::ReasonCode reason,
                        std::string_view text) {
  const HistoryText kept = context.telemetry.history.put_text(text);
  const auto detail = static_cast<std::uint8_t>(reason);
  fill(context.telemetry.history.append(), now, {}, kept, lsn(), session, 0, kind, detail, {});
}

void Step::record_event(HistoryKind kind, SessionId session, mqtt::ReasonCode reason,
                        std::uint16_t packet_id, MessageId message) {
  const auto detail = static_cast<std::uint8_t>(reason);
  fill(context.telemetry.history.append(), now, message, {}, lsn(), session, packet_id, kind,
       detail, {});
}

void Step::record_event(HistoryKind kind, SessionId session, Wait wait, mqtt::QoS qos,
                        const Message& message) {
  const HistoryText topic = topic_of(message);
  const auto detail = static_cast<std::uint8_t>(wait);
  fill(context.telemetry.history.append(), now, message.id, topic, lsn(), session, 0, kind, detail,
       qos);
}

void Step::record_sum(HistoryKind kind, SessionId session, HistoryText topic, std::uint32_t count) {
  HistoryEvent& event = context.telemetry.history.append();
  fill(event, now, {}, topic, lsn(), session, count - 1, kind, 0, {});
  event.is_sum = true;
}

void Step::begin_routing(const Message& message, SessionId publisher, std::uint16_t packet_id,
                         bool dup) {
  const HistoryText topic = context.telemetry.history.put_text(message.topic);
  topic_ = topic;
  routed_ = &message;
  if (publisher == SessionId::none) return;
  fill(context.telemetry.history.append(), now, message.id, topic, lsn(), publisher, packet_id,
       HistoryKind::publish_in, dup, message.qos);
}

void Step::note_drop(DropReason reason, std::uint32_t count, std::string_view client_id,
                     std::string_view topic, std::string_view cause) {
  const Session* session = state.find_session(client_id);
  const auto detail = static_cast<std::uint8_t>(reason);
  HistoryEvent& last = context.telemetry.history.last();
  if (session != nullptr && last.kind == HistoryKind::dropped && last.session == session->id &&
      last.at == now && last.detail == detail) {
    // Many drops in a row, as in a purge, share one event so that they do not evict all others.
    last.number += count;
  } else if (session != nullptr) {
    const HistoryText text = context.telemetry.history.put_text(topic);
    fill(context.telemetry.history.append(), now, {}, text, lsn(), session->id, count - 1,
         HistoryKind::dropped, detail, {});
  }
  const SessionId id = session == nullptr ? SessionId::none : session->id;
  if (cause.empty()) cause = describe_drop(reason);
  if (context.telemetry.trace.active()) {
    const Connection* const connection = connection_of(client_id);
    context.telemetry.trace.report(
        now, client_id, connection == nullptr ? std::string() : connection->origin->address, topic,
        fmt::format("dropped {} ({}): {}", plural(count, "message"), name(reason), cause));
  }
  context.telemetry.drops.add(reason, count, client_id, topic, id);
  context.telemetry.notes.recorder.add({.at = now,
                                        .kind = timeline::Kind::dropped,
                                        .subject = excerpt(client_id),
                                        .topic = excerpt(topic),
                                        .code = std::string(name(reason)),
                                        .text = excerpt(cause),
                                        .count = count});
}

}  // namespace tandemq
