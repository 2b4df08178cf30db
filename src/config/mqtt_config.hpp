// The mqtt.* settings, except mqtt.max_qos, which is in limits_config.hpp because a listener can
// override it. Plain values, owned by a Config. options/option_table.cpp describes each one.
#pragma once

#include "base/time.hpp"

#include <string>

namespace tandemq {

enum class ShareStrategy : std::uint8_t { work_queue, by_publisher, by_topic };

struct MqttConfig {
  bool retain_available = true;
  bool queue_qos0 = false;  // Whether QoS 0 messages are queued for offline clients.
  ShareStrategy share_strategy = ShareStrategy::work_queue;
  bool allow_empty_client_id = true;
  bool allow_control_characters = true;         // Applies to topic names and filters.
  std::string refused_publish = "acknowledge";  // For MQTT 3 clients: acknowledge | close
  bool check_payload_format = true;             // Whether payloads declared as UTF-8 are validated.
  Seconds will_grace = 35s;                     // The delay of wills after a takeover or restart.
  bool sparkplug_certificates = true;
  bool client_events = false;     // Whether connects and disconnects are published under $SYS.
  Seconds sys_interval = 10s;     // The interval between $SYS updates; 0 disables them.
  std::string dead_letter_topic;  // A topic prefix; if empty, drops are only counted.
  std::string server_reference;   // The address sent to clients on shutdown (0x9C); may be empty.
  std::string response_information;  // The text for clients that request it; may be empty.
};

}  // namespace tandemq
