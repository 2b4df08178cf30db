// The ids by which one layer refers to objects that another layer owns. Each is a distinct type, so
// that the compiler rejects a mix-up. Plain values.
#pragma once

#include <cstdint>

namespace tandemq {

// Identifies a client's session. Ids are dense, and reused after a session has ended. The primary
// assigns them and the log records them, so they are the same on both nodes.
enum class SessionId : std::uint32_t { none = 0 };

// Identifies a message in the log. Ids ascend and are never reused. `none` means that the message
// is not in the log (QoS 0, or only for sessions that end with their connection).
enum class MessageId : std::uint64_t { none = 0 };

// Identifies a network connection of this process, and is never reused. It consists of the sink
// that owns the connection (a network thread or the admin server), the slot in that sink, and the
// number of connections that the slot has had. Both the sink and the core thread therefore find the
// connection without hashing, and a late event for a closed connection matches nothing.
//   bits 63..56 sink | 55..24 generation, from 1 | 23..0 slot
enum class ConnectionId : std::uint64_t { none = 0 };

constexpr std::uint32_t index(SessionId id) {
  return static_cast<std::uint32_t>(id);
}
constexpr std::uint64_t number(MessageId id) {
  return static_cast<std::uint64_t>(id);
}
constexpr std::uint64_t number(ConnectionId id) {
  return static_cast<std::uint64_t>(id);
}

constexpr std::uint32_t kConnectionSlotsMax = 1U << 24U;  // The limit for each sink.

constexpr ConnectionId make_connection_id(std::uint8_t sink, std::uint32_t generation,
                                          std::uint32_t slot) {
  return static_cast<ConnectionId>((std::uint64_t{sink} << 56U) |
                                   (std::uint64_t{generation} << 24U) | slot);
}
constexpr std::uint8_t connection_sink(ConnectionId id) {
  return static_cast<std::uint8_t>(number(id) >> 56U);
}
constexpr std::uint32_t connection_slot(ConnectionId id) {
  return static_cast<std::uint32_t>(number(id)) & (kConnectionSlotsMax - 1);
}

}  // namespace tandemq
