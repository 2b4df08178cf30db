#include "outbound/packet_input.hpp"

#include "base/utf8.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

mqtt::PacketType packet_type_of(ByteView packet) {
  return static_cast<mqtt::PacketType>(Reader(packet).u8() >> 4U);
}

// Parses a PUBACK or PUBREC with an error that MQTT 5 does not allow there, such as Mosquitto's
// "Packet too large". Its meaning is clear, and a new connection would only get the same response.
std::optional<mqtt::Ack> improper_refusal(ByteView packet, const mqtt::Frame& frame) {
  const mqtt::PacketType type = packet_type_of(packet);
  if (mqtt::has_padded_length(packet, frame.header_size) ||
      (type != mqtt::PacketType::puback && type != mqtt::PacketType::pubrec))
    return std::nullopt;
  Reader body(packet.substr(frame.header_size));
  const std::uint16_t packet_id = body.u16();
  const auto reason = static_cast<mqtt::ReasonCode>(body.u8());
  if (!body.ok() || !is_error(reason)) return std::nullopt;
  return mqtt::Ack{type, packet_id, reason, {}};
}

Result<std::optional<mqtt::Packet>> decode_packet(ByteView bytes, mqtt::Version version) {
  auto packet = mqtt::decode(bytes, version);
  if (!packet) return failure("sends a packet that is not valid: " + packet.error().why);
  return Result<std::optional<mqtt::Packet>>(tl::in_place, std::move(*packet));
}

// Returns a PUBLISH with the QoS and the packet id of an invalid one, if they can be read.
std::optional<mqtt::Publish> outline_of(ByteView packet, const mqtt::Frame& frame) {
  mqtt::Publish outline;
  const unsigned qos = (Reader(packet).u8() >> 1U) & 0x03U;
  Reader body(packet.substr(frame.header_size));
  const ByteView topic = body.u16_bytes();
  if (is_mqtt_utf8(topic) && !is_valid_name(topic)) outline.topic = topic;
  if (qos > 0) outline.packet_id = body.u16();
  if (!body.ok() || qos > 2 || (qos > 0 && outline.packet_id == 0)) return std::nullopt;
  outline.qos = static_cast<mqtt::QoS>(qos);
  return outline;
}

}  // namespace

void PacketInput::append(ByteView bytes) {
  const std::size_t skipped = std::min(skip_left_, bytes.size());
  skip_left_ -= skipped;
  buffer_.erase(0, std::exchange(used_, 0));
  buffer_.append(bytes.substr(skipped));
}

Result<std::optional<mqtt::Packet>> PacketInput::next() {
  const ByteView rest = ByteView(buffer_).substr(used_);
  const mqtt::Frame frame = mqtt::cut_frame(rest, packet_size_max_);
  if (frame.status == mqtt::FrameStatus::need_more) return std::nullopt;
  if (frame.status == mqtt::FrameStatus::too_large) return skip_too_large(rest, frame);
  used_ += frame.size;
  auto packet = decode_packet(rest.substr(0, frame.size), version_);
  if (packet || frame.status != mqtt::FrameStatus::complete) return packet;
  const ByteView bytes = rest.substr(0, frame.size);
  if (packet_type_of(bytes) == mqtt::PacketType::publish)
    if (auto outline = outline_of(bytes, frame))
      return std::optional<mqtt::Packet>(std::move(*outline));
  if (version_ != mqtt::Version::v5) return packet;
  // A broker without MQTT 5 refuses it in the format of its own version [MQTT311-3.1.2-2].
  if (packet_type_of(bytes) == mqtt::PacketType::connack && bytes.size() == 4)
    return std::optional<mqtt::Packet>(
        mqtt::Connack{false, mqtt::ReasonCode::unsupported_protocol_version, {}});
  if (auto refusal = improper_refusal(bytes, frame))
    return std::optional<mqtt::Packet>(std::move(*refusal));
  return packet;
}

Result<std::optional<mqtt::Packet>> PacketInput::skip_too_large(ByteView rest,
                                                                const mqtt::Frame& frame) {
  const bool has_id = (Reader(rest).u8() & 0x06U) != 0;
  const std::size_t topic_size = Reader(rest.substr(frame.header_size)).u16();  // 0 if incomplete.
  const std::size_t head_size = 2 + topic_size + (has_id ? 2 : 0);
  if (packet_type_of(rest) != mqtt::PacketType::publish ||
      frame.header_size + head_size > packet_size_max_)
    return failure("sends a packet of {} bytes, and limits.max_packet_size is {}", frame.size,
                   packet_size_max_);
  if (rest.size() < frame.header_size + head_size) return std::nullopt;

  std::string head(1, rest.front());  // The topic and the packet id, as a PUBLISH of MQTT 3.1.1.
  Writer(head).variable_u32(static_cast<std::uint32_t>(head_size));
  head.append(rest.substr(frame.header_size, head_size));
  const std::size_t arrived = std::min(rest.size(), frame.size);
  used_ += arrived;
  skip_left_ = frame.size - arrived;
  auto packet = decode_packet(head, mqtt::Version::v311);
  if (packet) std::get<mqtt::Publish>(**packet).too_large = true;
  return packet;
}

}  // namespace tandemq
