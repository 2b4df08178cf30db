#include "broker/messages/sink_position.hpp"

#include "mqtt/identity.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

// A User Property must be able to hold the payload, so U+0000 is excluded [MQTT-1.5.4-2].
bool is_position_payload(std::string_view payload) {
  const auto is_allowed = [](unsigned char byte) { return byte != 0 && byte < 0x80; };
  return !payload.empty() && payload.size() <= mqtt::kPositionSizeMax &&
         std::ranges::all_of(payload, is_allowed);
}

void refuse_position(Step& step, Connection& connection, std::uint16_t packet_id,
                     mqtt::ReasonCode reason, std::string_view cause) {
  step.record_problem(
      {ProblemKind::bad_packet, connection.client_id, connection.origin->address, cause});
  step.send(connection, mqtt::Ack{mqtt::PacketType::puback, packet_id, reason,
                                  step.reason_string(connection, cause)});
}

void record_position(Step& step, Connection& connection, const mqtt::Publish& packet) {
  Message message;
  const MessageId id = message.id = step.state.next_message_id();
  message.qos = mqtt::QoS::at_least_once;
  message.retain = true;
  message.published_at = step.now;
  message.topic = message.publisher = connection.client_id;
  message.payload = packet.payload;
  step.apply(MessageStored{std::make_shared<const Message>(std::move(message))});
  step.apply(RetainedSet{id});
  connection.is_backed_off = false;
  // A weaker level of the connection would let a failover bring back the previous position.
  step.send_at(std::max(connection.ack, step.context.policy.level), connection,
               mqtt::Ack{mqtt::PacketType::puback, packet.packet_id, {}, {}});
}

}  // namespace

bool is_sink_position(const Message& message) {
  return message.topic.starts_with(kSinkPrefix) && message.publisher == message.topic &&
         message.expires_at.is_never() && is_position_payload(message.payload);
}

bool store_position(Step& step, Connection& connection, const mqtt::Publish& packet) {
  if (packet.qos != mqtt::QoS::at_least_once ||
      packet.properties.user(mqtt::kPositionProperty) == nullptr)
    return false;
  if (packet.too_large || !is_position_payload(packet.payload)) {
    refuse_position(step, connection, packet.packet_id, mqtt::ReasonCode::payload_format_invalid,
                    "a position must have 1 to 256 bytes of ASCII");
  } else if (!is_valid_name(connection.client_id)) {
    refuse_position(step, connection, packet.packet_id, mqtt::ReasonCode::topic_name_invalid,
                    "a sink with a position needs a client id that is a valid topic name");
  } else {
    record_position(step, connection, packet);
  }
  return true;
}

void announce_position(Step& step, const Connection& connection, mqtt::Properties& connack) {
  const MessageRef position = step.state.find_retained(connection.client_id);
  // resume_state() may not yet have removed an invalid message of restored data.
  if (!position || !is_sink_position(*position)) return;
  step.wait_for_log();  // An earlier connection may have left it uncommitted.
  connack.add_user(mqtt::kPositionProperty, position->payload);
}

}  // namespace tandemq
