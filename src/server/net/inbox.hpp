// Inbox turns the bytes of a connection into events. It buffers an incomplete packet, and holds no
// memory otherwise. It learns the protocol version from the first CONNECT; a second one is an error
// and changes nothing. It skips the payload of an oversized message from an MQTT 3 client, which
// would otherwise resend it after each reconnect. Does no I/O. Owned by a ClientSocket; its hub's
// thread.
#pragma once

#include "broker/event.hpp"
#include "mqtt/frame.hpp"
#include "mqtt/packet.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class PublishGate;

// Maximum size of a CONNECT: the largest will, and as much again for names, password and
// properties. An unauthenticated client cannot make the broker buffer more.
inline constexpr std::uint32_t kConnectSizeMax = 131'072;

class Inbox {
 public:
  // A filter that receives each complete packet and the size of its fixed header. It returns true
  // if it has handled the packet, which is then not decoded.
  using Bypass = std::function<bool(ByteView, std::size_t)>;

  // Appends a Received event for each complete packet, or a Malformed event, after which all input
  // is ignored. A packet that the gate holds back stays buffered with the bytes after it, and is
  // retried by the next call, whose `bytes` may be empty. `gate` and `bypass` are optional.
  void parse(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
             std::vector<Event>& events, PublishGate* gate = nullptr, const Bypass& bypass = {});

  // Returns how many bytes would complete the packet that is under way, if parse() got `bytes`
  // first. Returns 0 if that packet ends within `bytes`, or if its size is unknown.
  [[nodiscard]] std::size_t missing_bytes(ByteView bytes) const;

  // Discards the buffered bytes, and ignores all further input.
  void stop();

  [[nodiscard]] bool broken() const { return broken_; }  // Returns whether input is ignored.
  [[nodiscard]] bool has_connect() const { return version_.has_value(); }
  [[nodiscard]] mqtt::Version version() const { return version_.value_or(mqtt::Version::v311); }
  // Returns whether a large packet is arriving. Its client may be too busy to send a PINGREQ.
  [[nodiscard]] bool is_in_packet() const { return skip_left_ > 0 || kept_bytes() > 1'000; }
  [[nodiscard]] std::size_t kept_bytes() const { return partial_ ? partial_->size() : 0; }
  [[nodiscard]] std::size_t reserved_bytes() const { return partial_ ? partial_->capacity() : 0; }

 private:
  // Processes the complete packets at the start of `bytes`, and returns their total size.
  std::size_t cut(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
                  std::vector<Event>& events, PublishGate* gate, const Bypass& bypass);
  void decode(ByteView frame, std::size_t header_size, ConnectionId from,
              std::vector<Event>& events);
  void fail(ConnectionId from, mqtt::DecodeError error, std::vector<Event>& events);
  // Handles a packet above `size_max`: skips the payload of an MQTT 3 PUBLISH, and reports any
  // other as Malformed. Returns the bytes consumed, or 0 to wait for more input or for the gate.
  std::size_t cut_too_large(ByteView rest, const mqtt::Frame& frame, std::uint32_t size_max,
                            ConnectionId from, std::vector<Event>& events, PublishGate* gate);
  void end_skipped(ConnectionId from, std::vector<Event>& events);

  // The unprocessed input, or null. While a payload is skipped, this is its PUBLISH with an error
  // message in place of the payload.
  std::unique_ptr<std::string> partial_;
  std::optional<mqtt::Version> version_;  // Empty before the first CONNECT.
  bool broken_ = false;
  std::uint32_t skip_left_ = 0;  // The bytes of a skipped payload that have yet to arrive.
};

}  // namespace tandemq
