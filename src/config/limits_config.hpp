// The limits.* settings for clients, sessions and the node. A listener can override some of them
// (listeners/listener_limits.hpp). Plain values, owned by a Config. options/option_table.cpp
// describes each one.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace tandemq {

// The policy for a new message when a session's queue is full.
enum class QueueFull : std::uint8_t { reject, drop_oldest, drop_newest, block };

// The MQTT versions that a listener accepts.
struct MqttVersions {
  bool v31 = true;
  bool v311 = true;
  bool v5 = true;
};

// The parameters that adapt a listener to the libraries of its clients (docs/guides/clients.md).
struct ClientCompatibility {
  bool separate_packets = false;     // Whether each packet begins a TCP segment and a TLS record.
  bool offer_topic_aliases = false;  // Whether aliases are offered to persistent sessions too.
  std::uint16_t send_topic_aliases = 0;  // The most aliases that the broker assigns for a client.
};

struct LimitsConfig {
  std::uint8_t max_qos = 2;  // The setting mqtt.max_qos.
  MqttVersions versions{};   // This and the next three are copied from a ListenerConfig.
  std::string mount_point{};
  std::string client_id_prefix{};
  bool client_id_is_user = false;
  std::uint32_t max_connections = 0;  // 0 derives it from the open-file limit and the memory.
  std::uint32_t accept_rate = 0;      // New connections per second; 0 means no limit.
  std::uint32_t max_packet_size = 2'000'000;  // The largest packet from a client, in bytes.
  std::uint32_t max_payload_size = 0;         // The largest payload, in bytes; 0 means no limit.
  std::uint16_t receive_maximum = 65'535;     // Announced to clients, but enforced only for QoS 2.
  std::uint16_t max_inflight = 100;           // Unacknowledged messages sent to one client.
  std::uint32_t max_queued_messages = 100'000;        // Per session.
  std::uint64_t max_queued_bytes = 268'435'456;       // Per session.
  std::uint32_t bridge_queued_messages = 1'000'000;   // Per bridge or sink.
  std::uint64_t bridge_queued_bytes = 4'294'967'296;  // Per bridge or sink.
  Milliseconds block_timeout = 30s;     // The longest wait of a publisher for a full queue.
  std::uint16_t max_topic_alias = 10;   // The most aliases that a client may assign.
  ClientCompatibility compatibility{};  // Copied from a ListenerConfig.
  std::uint16_t max_keepalive_s = 65'535;
  std::uint32_t max_session_expiry_s = 0xFFFFFFFF;  // 0xFFFFFFFF means no limit.
  std::uint32_t session_expiry_v3_s = 2'592'000;    // For MQTT 3 clients: 30 days; 0 means never.
  Milliseconds connect_timeout = 10s;               // The longest time from accept to CONNECT.
  std::uint32_t max_topic_levels = 200;
  std::uint32_t max_subscriptions = 100'000;  // Per session.
  std::uint32_t outbox_bytes = 4'194'304;     // Unsent output per connection.
  std::uint64_t max_retained_messages = 10'000'000;
  std::uint64_t max_retained_bytes = 4'294'967'296;
  std::uint32_t max_sessions = 1'000'000;      // Persistent sessions; 0 means no limit.
  std::uint32_t sessions_per_user = 0;         // Persistent sessions; 0 means no limit.
  std::uint64_t max_will_bytes = 268'435'456;  // The total size of all stored wills.
  std::uint32_t connections_per_address = 0;   // From here on, 0 means no limit.
  std::uint32_t connections_per_user = 0;      // Anonymous clients are not counted.
  std::uint32_t connect_rate_per_address = 0;  // New connections per second.
  std::uint32_t message_rate = 0;              // PUBLISH packets per second and client.
  std::uint64_t byte_rate = 0;                 // Bytes of PUBLISH packets per second and client.

  [[nodiscard]] bool allows_payload(std::size_t size) const {
    return max_payload_size == 0 || size <= max_payload_size;
  }
};

}  // namespace tandemq
