// The reason codes of MQTT 5.0 (section 2.4), with their names and the packets that may carry them.
// The return codes of 3.1 and 3.1.1 are derived from them, so the broker uses one set of codes for
// all versions. Plain values; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq::mqtt {

enum class ReasonCode : std::uint8_t {
  success = 0x00,  // Also: normal disconnection, granted QoS 0.
  granted_qos1 = 0x01,
  granted_qos2 = 0x02,
  disconnect_with_will = 0x04,
  no_matching_subscribers = 0x10,
  no_subscription_existed = 0x11,
  continue_authentication = 0x18,
  reauthenticate = 0x19,
  unspecified_error = 0x80,
  malformed_packet = 0x81,
  protocol_error = 0x82,
  implementation_specific_error = 0x83,
  unsupported_protocol_version = 0x84,
  client_identifier_not_valid = 0x85,
  bad_user_name_or_password = 0x86,
  not_authorized = 0x87,
  server_unavailable = 0x88,
  server_busy = 0x89,
  banned = 0x8A,
  server_shutting_down = 0x8B,
  bad_authentication_method = 0x8C,
  keep_alive_timeout = 0x8D,
  session_taken_over = 0x8E,
  topic_filter_invalid = 0x8F,
  topic_name_invalid = 0x90,
  packet_identifier_in_use = 0x91,
  packet_identifier_not_found = 0x92,
  receive_maximum_exceeded = 0x93,
  topic_alias_invalid = 0x94,
  packet_too_large = 0x95,
  message_rate_too_high = 0x96,
  quota_exceeded = 0x97,
  administrative_action = 0x98,
  payload_format_invalid = 0x99,
  retain_not_supported = 0x9A,
  qos_not_supported = 0x9B,
  use_another_server = 0x9C,
  server_moved = 0x9D,
  shared_subscriptions_not_supported = 0x9E,
  connection_rate_exceeded = 0x9F,
  maximum_connect_time = 0xA0,
  subscription_identifiers_not_supported = 0xA1,
  wildcard_subscriptions_not_supported = 0xA2,
};

constexpr bool is_error(ReasonCode reason) {
  return static_cast<std::uint8_t>(reason) >= 0x80;
}

// Returns the name that the specification uses, for logs and `tandemqctl`.
std::string_view name(ReasonCode reason);

enum class PacketType : std::uint8_t {
  connect = 1,
  connack,
  publish,
  puback,
  pubrec,
  pubrel,
  pubcomp,
  subscribe,
  suback,
  unsubscribe,
  unsuback,
  pingreq,
  pingresp,
  disconnect,
  auth,
};

std::string_view name(PacketType type);

// Returns whether MQTT 5.0 allows this reason code in this packet.
bool allowed_in(ReasonCode reason, PacketType type);
// Returns `byte` as a reason code, or nothing if the packet does not allow it.
std::optional<ReasonCode> reason_from(std::uint8_t byte, PacketType type);

// Returns the closest CONNACK return code of 3.1 and 3.1.1 (0 to 5). Returns nothing if none fits,
// in which case the connection is closed without a CONNACK.
std::optional<std::uint8_t> connack_code_311(ReasonCode reason);

}  // namespace tandemq::mqtt
