// Inbox: bytes of a connection in, events out. It keeps a packet that has come only in part, and
// nothing while there is none. It learns the protocol version from the first CONNECT; a second one
// is an error and changes nothing. The payload of a message that is too large is skipped, if its
// sender speaks MQTT 3: its client would send it again after each reconnect. Touches no socket.
// Owned by a ClientSocket; its hub's thread.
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
  // Gets a whole packet and the size of its fixed header. True: the packet is not to be decoded.
  using Bypass = std::function<bool(ByteView, std::size_t)>;

  // Appends a Received for each whole packet, or a Malformed; after that one it takes no more.
  // A packet that the gate does not let pass stays here with what follows it; it is tried again
  // with the next bytes, which may be none. Gate and bypass are optional.
  void parse(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
             std::vector<Event>& events, PublishGate* gate = nullptr, const Bypass& bypass = {});

  // Takes no more, and forgets what it keeps.
  void stop();

  [[nodiscard]] bool broken() const { return broken_; }  // It takes no more.
  [[nodiscard]] bool has_connect() const { return version_.has_value(); }
  [[nodiscard]] mqtt::Version version() const { return version_.value_or(mqtt::Version::v311); }
  // More of a large packet is to come. Its client may be too busy sending it for a PINGREQ.
  [[nodiscard]] bool is_in_packet() const { return skip_left_ > 0 || kept_bytes() > 1'000; }
  [[nodiscard]] std::size_t kept_bytes() const { return partial_ ? partial_->size() : 0; }
  [[nodiscard]] std::size_t reserved_bytes() const { return partial_ ? partial_->capacity() : 0; }

 private:
  // Returns how many bytes at the front were whole packets.
  std::size_t cut(ByteView bytes, ConnectionId from, std::uint32_t packet_size_max,
                  std::vector<Event>& events, PublishGate* gate, const Bypass& bypass);
  void decode(ByteView frame, std::size_t header_size, ConnectionId from,
              std::vector<Event>& events);
  void fail(ConnectionId from, mqtt::DecodeError error, std::vector<Event>& events);
  // The same as cut() for one packet that is larger than allowed.
  std::size_t cut_too_large(ByteView rest, const mqtt::Frame& frame, std::uint32_t size_max,
                            ConnectionId from, std::vector<Event>& events, PublishGate* gate);
  void end_skipped(ConnectionId from, std::vector<Event>& events);

  // Null if nothing is kept. While one is skipped: a PUBLISH with a clause in place of its payload.
  std::unique_ptr<std::string> partial_;
  std::optional<mqtt::Version> version_;  // None before the first CONNECT.
  bool broken_ = false;
  std::uint32_t skip_left_ = 0;  // Bytes of its payload that are still to come.
};

}  // namespace tandemq
