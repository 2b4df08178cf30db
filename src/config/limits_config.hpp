// The settings limits.*: what a client, a session and the node may have. A listener may have its
// own, see listener_limits.hpp.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

// What happens to a new message when a session's queue is full. See etc/tandemq.conf.
enum class QueueFull : std::uint8_t { reject, drop_oldest, drop_newest, block };

// The versions of MQTT that a listener takes.
struct MqttVersions {
  bool v31 = true;
  bool v311 = true;
  bool v5 = true;
};

struct LimitsConfig {
  std::uint8_t max_qos = 2;  // mqtt.max_qos
  MqttVersions versions{};   // Of a listener, as the next one: see ListenerConfig.
  std::string mount_point{};
  std::string client_id_prefix{};
  std::uint32_t max_connections = 0;          // 0: what files and memory of the process allow.
  std::uint32_t accept_rate = 0;              // New connections a second; 0: no limit.
  std::uint32_t max_packet_size = 2'000'000;  // Bytes of a whole packet from a client.
  std::uint16_t receive_maximum = 65'535;     // Announced to clients; enforced for QoS 2.
  std::uint16_t max_inflight = 100;           // The same towards a client, unless it asks for less.
  std::uint32_t max_queued_messages = 100'000;        // A session.
  std::uint64_t max_queued_bytes = 268'435'456;       // A session.
  std::uint32_t bridge_queued_messages = 1'000'000;   // The same of a bridge.
  std::uint64_t bridge_queued_bytes = 4'294'967'296;  // The same.
  QueueFull queue_full = QueueFull::drop_oldest;
  Milliseconds block_timeout = 30s;    // A publisher held this long for a full queue is closed.
  std::uint16_t max_topic_alias = 10;  // Both directions.
  std::uint16_t max_keepalive_s = 65'535;
  std::uint32_t max_session_expiry_s = 0xFFFFFFFF;  // 0xFFFFFFFF: no limit.
  std::uint32_t session_expiry_v3_s = 2'592'000;    // Of MQTT 3, 30 days; 0: never.
  Milliseconds connect_timeout = 10s;               // From accept to CONNECT.
  std::uint32_t max_topic_levels = 200;
  std::uint32_t max_subscriptions = 100'000;  // A session.
  std::uint32_t outbox_bytes = 4'194'304;     // Unsent output of a connection.
  std::uint64_t max_retained_messages = 10'000'000;
  std::uint64_t max_retained_bytes = 4'294'967'296;
  std::uint32_t max_sessions = 1'000'000;      // That outlive their connection; 0: no limit.
  std::uint32_t sessions_per_user = 0;         // The same of one user.
  std::uint64_t max_will_bytes = 268'435'456;  // Of all wills that are kept.
  std::uint32_t connections_per_address = 0;   // 0: no limit, as for those that follow.
  std::uint32_t connections_per_user = 0;      // User names; clients without one are not counted.
  std::uint32_t connect_rate_per_address = 0;  // New connections a second.
  std::uint32_t message_rate = 0;              // PUBLISH packets of a client a second,
  std::uint64_t byte_rate = 0;                 // and their bytes.
};

}  // namespace tandemq
