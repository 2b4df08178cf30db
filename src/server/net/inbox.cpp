#include "server/net/inbox.hpp"

#include "base/fmt.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/frame.hpp"
#include "server/net/publish_gate.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

bool is_publish(ByteView frame) {
  return static_cast<unsigned char>(frame.front()) >> 4U ==
         static_cast<unsigned>(mqtt::PacketType::publish);
}

// Returns the size of the topic and packet id after the fixed header, or 0 if they are incomplete.
std::size_t publish_head_size(ByteView packet, std::size_t header_size) {
  Reader reader(packet.substr(header_size));
  const std::size_t size = reader.size();
  static_cast<void>(reader.u16_bytes());
  const bool has_id = (static_cast<unsigned char>(packet.front()) & 0x06U) != 0;  // QoS 1 or 2.
  if (has_id) static_cast<void>(reader.u16());
  return reader.ok() ? size - reader.size() : 0;
}

// TLS begins with a record of type 22 and version 3.x, HTTP with a method in capital letters.
WireProtocol protocol_of(ByteView first) {
  if (first.starts_with("\x16\x03")) return WireProtocol::tls;
  for (const ByteView method : {"GET ", "POST", "HEAD", "OPTI"})
    if (first.starts_with(method)) return WireProtocol::http;
  return WireProtocol::mqtt;
}

}  // namespace

void Inbox::parse(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
                  std::vector<Event>& events, PublishGate* gate, const Bypass& bypass) {
  if (broken_) return;
  if (skip_left_ > 0) {
    const std::size_t skipped = std::min<std::size_t>(skip_left_, bytes.size());
    skip_left_ -= static_cast<std::uint32_t>(skipped);
    bytes.remove_prefix(skipped);
    if (skip_left_ > 0) return;
    end_skipped(from, events);
  }
  if (!partial_) {
    const std::size_t used = cut(bytes, from, packet_size_max, events, gate, bypass);
    if (!broken_ && used < bytes.size())
      partial_ = std::make_unique<std::string>(bytes.substr(used));
    return;
  }
  // The buffer is freed once it is consumed, because most connections then go idle.
  std::unique_ptr<std::string> whole = std::move(partial_);
  whole->append(bytes);
  const std::size_t used = cut(*whole, from, packet_size_max, events, gate, bypass);
  if (broken_ || used == whole->size()) return;
  partial_ = used > 0 ? std::make_unique<std::string>(whole->substr(used)) : std::move(whole);
}

std::size_t Inbox::missing_bytes(ByteView bytes) const {
  if (broken_ || skip_left_ > 0) return 0;
  const ByteView head = partial_ ? ByteView(*partial_) : bytes;
  const std::size_t size = mqtt::cut_frame(head, mqtt::kPacketSizeMax).size;
  return size - std::min(size, kept_bytes() + bytes.size());
}

void Inbox::stop() {
  broken_ = true;
  partial_.reset();
}

std::size_t Inbox::cut(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
                       std::vector<Event>& events, PublishGate* gate, const Bypass& bypass) {
  std::size_t used = 0;
  while (used < bytes.size() && !broken_) {
    const ByteView rest = bytes.substr(used);
    if (!has_connect() && used == 0) {
      const WireProtocol speaks = protocol_of(rest);
      if (speaks != WireProtocol::mqtt) {
        const char* what = speaks == WireProtocol::tls
                               ? "the client speaks TLS, and this port does not"
                               : "the client speaks HTTP, and this port does not";
        fail(from, {mqtt::ReasonCode::malformed_packet, what, {}}, events);
        std::get<Malformed>(events.back()).protocol = speaks;
        return used;
      }
    }
    const std::uint32_t size_max =
        has_connect() ? packet_size_max : std::min(packet_size_max, kConnectSizeMax);
    const mqtt::Frame frame = mqtt::cut_frame(rest, size_max);
    switch (frame.status) {
      case mqtt::FrameStatus::complete:
        if (gate != nullptr && is_publish(rest) && !gate->pass(frame.size)) return used;
        if (!bypass || !bypass(rest.substr(0, frame.size), frame.header_size))
          decode(rest.substr(0, frame.size), frame.header_size, from, events);
        used += frame.size;
        break;
      case mqtt::FrameStatus::need_more:
        return used;
      case mqtt::FrameStatus::malformed:
        fail(from, {mqtt::ReasonCode::malformed_packet, "no valid fixed header", {}}, events);
        break;
      case mqtt::FrameStatus::too_large:  // [MQTT-3.2.2-15]
        const std::size_t size = cut_too_large(rest, frame, size_max, from, events, gate);
        if (size == 0) return used;
        used += size;
        break;
    }
  }
  return used;
}

std::size_t Inbox::cut_too_large(ByteView rest, const mqtt::Frame& frame, std::uint32_t size_max,
                                 ConnectionId from, std::vector<Event>& events, PublishGate* gate) {
  const std::string reason =
      fmt::format("a packet of {} bytes, but at most {} are accepted (limits.max_packet_size)",
                  frame.size, size_max);
  const ByteView arrived = rest.substr(0, frame.size);
  const bool may_skip = has_connect() && version() != mqtt::Version::v5 && is_publish(rest);
  const std::size_t head_size = may_skip ? publish_head_size(arrived, frame.header_size) : 0;
  if (may_skip && head_size == 0 && arrived.size() < frame.size) return 0;
  if (head_size == 0) {
    fail(from, {mqtt::ReasonCode::packet_too_large, reason, {}}, events);
    return arrived.size();
  }
  if (gate != nullptr && !gate->pass(frame.size)) return 0;
  partial_ = std::make_unique<std::string>();
  Writer writer(*partial_);
  writer.u8(static_cast<std::uint8_t>(rest.front()));
  writer.variable_u32(static_cast<std::uint32_t>(head_size + reason.size()));
  writer.bytes(arrived.substr(frame.header_size, head_size));
  writer.bytes(reason);
  skip_left_ = static_cast<std::uint32_t>(frame.size - arrived.size());
  if (skip_left_ == 0) end_skipped(from, events);
  return arrived.size();
}

void Inbox::end_skipped(ConnectionId from, std::vector<Event>& events) {
  const std::string packet = std::move(*std::exchange(partial_, nullptr));
  const mqtt::Frame frame = mqtt::cut_frame(packet, mqtt::kPacketSizeMax);
  decode(packet, frame.header_size, from, events);
  if (!broken_) std::get<mqtt::Publish>(std::get<Received>(events.back()).packet).too_large = true;
}

void Inbox::decode(ByteView frame, std::size_t header_size, ConnectionId from,
                   std::vector<Event>& events) {
  Received& received = std::get<Received>(events.emplace_back(std::in_place_type<Received>, from));
  if (auto error = mqtt::decode_into(frame, header_size, version(), received.packet)) {
    events.pop_back();
    return fail(from, std::move(*error), events);
  }
  const auto* connect = std::get_if<mqtt::Connect>(&received.packet);
  if (connect != nullptr && !version_) version_ = connect->version;
}

void Inbox::fail(ConnectionId from, mqtt::DecodeError error, std::vector<Event>& events) {
  broken_ = true;
  if (!version_) version_ = error.connect_version;
  events.emplace_back(std::in_place_type<Malformed>, Malformed{from, std::move(error)});
}

}  // namespace tandemq
