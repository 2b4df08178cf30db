#include "storage/journal/message.hpp"

#include "base/checksum.hpp"
#include "storage/journal/wire_fields.hpp"

namespace tandemq {
namespace {

constexpr std::uint8_t kRetain = 0x04;  // Bits 0 and 1 hold the QoS.
constexpr std::uint8_t kVia = 0x08;     // Message::via follows.

}  // namespace

std::uint32_t publish_digest(ByteView topic, ByteView payload) {
  const auto digest = static_cast<std::uint32_t>(checksum(payload, checksum(topic)));
  return digest == kNoDigest ? 1 : digest;
}

void write_message(Writer& writer, const Message& message) {
  StagedWriter staged(writer);
  write_message(staged, message);
}

void write_message(StagedWriter& writer, const Message& message) {
  write_before_payload(writer, message);
  writer.bytes(message.payload);
  write_after_payload(writer, message);
}

void write_before_payload(StagedWriter& writer, const Message& message) {
  writer.varint(number(message.id));
  writer.u8(static_cast<std::uint8_t>(static_cast<unsigned>(message.qos) |
                                      (message.retain ? kRetain : 0U) | (message.via ? kVia : 0U)));
  write_instant(writer, message.published_at);
  write_instant(writer, message.expires_at);
  writer.varint_bytes(message.topic);
  writer.varint(message.payload.size());
}

void write_after_payload(StagedWriter& writer, const Message& message) {
  writer.varint_bytes(message.forwarded);
  writer.varint_bytes(message.publisher);
  if (message.via) writer.varint_bytes(*message.via);
}

MessageView read_message_view(Reader& reader) {
  const auto id = static_cast<MessageId>(reader.varint());
  const std::uint8_t flags = reader.u8();
  const bool has_via = (flags & kVia) != 0;
  return {.id = id,
          .qos = read_qos(reader, flags & 0x03U),
          .retain = (flags & kRetain) != 0,
          .published_at = read_instant(reader),
          .expires_at = read_instant(reader),
          .topic = reader.varint_bytes(),
          .payload = reader.varint_bytes(),
          .forwarded = reader.varint_bytes(),
          .publisher = reader.varint_bytes(),
          .has_via = has_via,
          .via = has_via ? reader.varint_bytes() : ByteView()};
}

Message MessageView::copy() const {
  return {.id = id,
          .qos = qos,
          .retain = retain,
          .published_at = published_at,
          .expires_at = expires_at,
          .topic = std::string(topic),
          .payload = std::string(payload),
          .forwarded = std::string(forwarded),
          .publisher = std::string(publisher),
          .via = has_via ? std::make_shared<const std::string>(via) : nullptr};
}

Message read_message(Reader& reader) {
  return read_message_view(reader).copy();
}

}  // namespace tandemq
