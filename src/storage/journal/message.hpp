// Message: an application message as it was published, stored once and shared by reference among
// all deliveries. Immutable; may be read by any thread that holds a reference.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "mqtt/packet.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace tandemq {

// Precedes the client id in the publisher of a will. No client id can begin so. A flag would not
// do: a peer that runs the preview would drop it, and the digests of the two nodes would then
// differ.
inline constexpr std::string_view kWillOf = "$bridge/ will of ";
// Precedes TransportLogin::receipt in the publisher of a stored will, for the same reason.
inline constexpr std::string_view kLoginReceipt = "$bridge/ login ";

struct Message {
  MessageId id = MessageId::none;
  mqtt::QoS qos = mqtt::QoS::at_most_once;  // The publisher's QoS; a delivery may be lower.
  bool retain = false;                      // The publisher's flag, for Retain As Published.
  // Whether all deliveries must wait for the commit. It is set for a QoS 2 message if a record,
  // such as the one with its packet id, prevents a second publication after a crash. Never stored.
  bool awaits_commit = false;
  Instant published_at;
  Instant expires_at = Instant::never();
  std::string topic;
  std::string payload;
  std::string forwarded;  // mqtt::forwarded_properties() of the PUBLISH or the will.
  // The client id, kept only for retained messages, wills and sticky shares. See client_id().
  std::string publisher;
  // The sites that the message has visited (mqtt/via.hpp). Null if it was published here.
  std::shared_ptr<const std::string> via;

  [[nodiscard]] bool is_will() const { return publisher.starts_with(kWillOf); }
  [[nodiscard]] std::string_view client_id() const {
    if (publisher.starts_with(kLoginReceipt)) return {};
    return std::string_view(publisher).substr(is_will() ? kWillOf.size() : 0);
  }
  [[nodiscard]] bool expired_at(Instant now) const { return expires_at <= now; }
  // Returns the number of bytes that count towards limits.
  [[nodiscard]] std::size_t size() const {
    return topic.size() + payload.size() + forwarded.size();
  }
};

using MessageRef = std::shared_ptr<const Message>;

// The stored fields of a Message, which refer to the bytes that they were read from.
struct MessageView {
  MessageId id = MessageId::none;
  mqtt::QoS qos = mqtt::QoS::at_most_once;
  bool retain = false;
  Instant published_at;
  Instant expires_at;
  ByteView topic;
  ByteView payload;
  ByteView forwarded;
  ByteView publisher;
  bool has_via = false;
  ByteView via;

  [[nodiscard]] std::size_t size() const {
    return topic.size() + payload.size() + forwarded.size();
  }
  [[nodiscard]] Message copy() const;
};

// The publisher of an operator's message, whether or not it is retained.
inline constexpr const char* kOperatorPublisher = "tandemqctl";

inline constexpr std::uint32_t kNoDigest = 0;
// Returns the digest by which a repeated QoS 2 PUBLISH is recognised; never kNoDigest. It is stored
// and exported, so it must be the same on every machine and in every version.
std::uint32_t publish_digest(ByteView topic, ByteView payload);

class StagedWriter;

void write_message(Writer& writer, const Message& message);
void write_message(StagedWriter& writer, const Message& message);
// Write the bytes of write_message() that precede and follow those of the payload.
void write_before_payload(StagedWriter& writer, const Message& message);
void write_after_payload(StagedWriter& writer, const Message& message);
// Read a message. Check reader.ok() afterwards.
MessageView read_message_view(Reader& reader);
Message read_message(Reader& reader);

}  // namespace tandemq
