// The settings mqtt.*, but for mqtt.max_qos, which a listener may have too (limits_config.hpp).
#pragma once

#include "base/time.hpp"

#include <string>

namespace tandemq {

struct MqttConfig {
  bool retain_available = true;
  bool queue_qos0 = false;  // Keep QoS 0 messages for offline persistent sessions.
  bool allow_empty_client_id = true;
  bool allow_control_characters = true;         // In topics and filters.
  std::string refused_publish = "acknowledge";  // Of MQTT 3: acknowledge | close
  bool check_payload_format = true;  // Refuse a payload that is not the UTF-8 it claims to be.
  Seconds will_grace = 35s;          // After a takeover or a restart, before wills are published.
  bool sparkplug_certificates = true;
  Seconds sys_interval = 10s;        // $SYS; 0: never.
  std::string dead_letter_topic;     // Prefix; empty: dropped messages are only counted.
  std::string server_reference;      // Sent to clients on shutdown (0x9C); empty: none.
  std::string response_information;  // Answer to Request Response Information; empty: none.
};

}  // namespace tandemq
