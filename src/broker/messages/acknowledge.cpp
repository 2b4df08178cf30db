#include "broker/messages/acknowledge.hpp"

#include "broker/bridging/refused_messages.hpp"
#include "broker/clients/leave.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/resent_pubrels.hpp"
#include "broker/messages/retain.hpp"

namespace tandemq {
namespace {

using mqtt::PacketType;

HistoryKind history_kind_of(PacketType type) {
  if (type == PacketType::puback) return HistoryKind::puback_in;
  return type == PacketType::pubcomp ? HistoryKind::pubcomp_in : HistoryKind::pubrec_in;
}

AckKind kind_of(const mqtt::Ack& packet) {
  if (packet.type == PacketType::puback) return AckKind::puback;
  if (packet.type == PacketType::pubcomp) return AckKind::pubcomp;
  return mqtt::is_error(packet.reason) ? AckKind::pubrec_error : AckKind::pubrec;
}

std::string_view why_of(const mqtt::Ack& packet) {
  const std::string* const text = packet.properties.text(mqtt::PropertyId::reason_string);
  return text != nullptr ? std::string_view(*text) : name(packet.reason);
}

void send_pubrel(Step& step, Connection& connection, std::uint16_t packet_id) {
  step.gathers = connection.is_gathered;  // Waits like its PUBLISH.
  step.send(connection, mqtt::Ack{PacketType::pubrel, packet_id, {}, {}});
  step.gathers = false;
}

void finish(Step& step, Connection& connection, std::size_t i, std::uint16_t packet_id) {
  if (i < connection.resent) {  // Sent on this connection, not only on an earlier one.
    if (has_resent_pubrels(connection)) {
      uncount_delivery(connection, packet_id);
    } else {
      --connection.resent;
      --connection.outstanding;
    }
  }
  step.apply(Acknowledged{connection.session, packet_id});
  pump(step, connection);
  continue_retained(step, connection);
}

}  // namespace

void acknowledge(Step& step, Connection& connection, const mqtt::Ack& packet) {
  const Outgoing& outgoing = step.state.session(connection.session)->outgoing;
  const auto i = outgoing.find_inflight(packet.packet_id);
  const Delivery delivery = i ? outgoing[*i] : Delivery();
  step.record_event(history_kind_of(packet.type), connection.session, packet.reason,
                    packet.packet_id, delivery.message_id());
  if (!i) {
    // The broker has finished this handshake. A PUBREC still gets its PUBREL, so that the client
    // can finish it, too. Other packets need no reply.
    if (kind_of(packet) != AckKind::pubrec) return;
    step.wait_for_log(connection);
    return send_pubrel(step, connection, packet.packet_id);
  }
  switch (handshake(delivery.qos, delivery.phase, kind_of(packet))) {
    case AckOutcome::done:
      if (connection.origin->bridge && mqtt::is_error(packet.reason))
        keep_refused(step, *step.state.session(connection.session), delivery, why_of(packet));
      return finish(step, connection, *i, packet.packet_id);
    case AckOutcome::release:
      step.apply(Released{connection.session, packet.packet_id});
      send_pubrel(step, connection, packet.packet_id);
      if (has_resent_pubrels(connection) && *i < connection.resent)
        trim_resent_pubrels(step, connection, delivery.sequence);
      return;
    case AckOutcome::repeat_pubrel:
      step.wait_for_log(connection);
      return send_pubrel(step, connection, packet.packet_id);
    case AckOutcome::mismatch:
      return refuse(step, connection, mqtt::ReasonCode::protocol_error,
                    "the acknowledgement does not match the QoS of its message");
  }
}

}  // namespace tandemq
