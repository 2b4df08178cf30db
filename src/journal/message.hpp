// Message: an application message as it was published, stored once and shared by reference among
// all deliveries. Immutable; may be read by any thread that holds a reference.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"
#include "mqtt/packet.hpp"

#include <memory>
#include <string>

namespace tandemq {

struct Message {
  MessageId id = MessageId::none;
  mqtt::QoS qos = mqtt::QoS::at_most_once;  // As published; a delivery may have less.
  bool retain = false;                      // As published (Retain As Published needs it).
  // Only for QoS 2, and never stored. A record keeps the message from being published again after a
  // crash, for example the one with its packet id. So all deliveries wait for the commit.
  bool awaits_commit = false;
  Instant published_at;
  Instant expires_at = Instant::never();
  std::string topic;
  std::string payload;
  std::string forwarded;  // mqtt::forwarded_properties() of the PUBLISH or the will.
  std::string publisher;  // Client id; only kept where it is needed later: retained messages.
  // Of a message from another site: where it was before (mqtt/via.hpp). Null: it is from here.
  std::shared_ptr<const std::string> via;

  [[nodiscard]] bool expired_at(Instant now) const { return expires_at <= now; }
  // What it takes of the limits that are counted in bytes.
  [[nodiscard]] std::size_t size() const {
    return topic.size() + payload.size() + forwarded.size();
  }
};

using MessageRef = std::shared_ptr<const Message>;

inline constexpr std::uint32_t kNoDigest = 0;
// Returns the digest by which a repeated QoS 2 PUBLISH is recognised; never kNoDigest. It is stored
// and exported, so it must be the same on every machine and in every version.
std::uint32_t publish_digest(ByteView topic, ByteView payload);

class StagedWriter;

void write_message(Writer& writer, const Message& message);
void write_message(StagedWriter& writer, const Message& message);
Message read_message(Reader& reader);  // Ask the reader's ok() afterwards.

}  // namespace tandemq
