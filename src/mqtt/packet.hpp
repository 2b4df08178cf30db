// src/mqtt is the codec for MQTT 3.1, 3.1.1 and 5.0. It splits a byte stream into frames
// (frame.hpp), decodes them to values (decode.hpp), and encodes values (encode.hpp). It knows
// nothing about sessions or sockets, so the broker, bridges, sinks and tests all share it. The
// rules for properties and reason codes are tables that follow those of the specification.
//
// This header has the packets as plain values that own their bytes. One set of structs serves all
// three versions, and fields that a version lacks stay empty. The rest of the broker therefore
// works in terms of MQTT 5 only.
#pragma once

#include "mqtt/property.hpp"
#include "mqtt/reason.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace tandemq::mqtt {

enum class Version : std::uint8_t { v31 = 3, v311 = 4, v5 = 5 };

// Returns the version as the specifications write it: "3.1", "3.1.1" or "5.0".
constexpr std::string_view version_name(Version version) {
  if (version == Version::v31) return "3.1";
  return version == Version::v311 ? "3.1.1" : "5.0";
}

enum class QoS : std::uint8_t { at_most_once = 0, at_least_once = 1, exactly_once = 2 };

struct Will {
  QoS qos = QoS::at_most_once;
  bool retain = false;
  std::string topic;
  std::string payload;
  Properties properties;

  bool operator==(const Will&) const = default;
};

struct Connect {
  static constexpr PacketType type = PacketType::connect;
  Version version = Version::v311;
  bool bridge = false;      // The client is a bridge: the high bit of its protocol level is set.
  bool clean_start = true;  // Called Clean Session in 3.1 and 3.1.1.
  bool from_sink_user = false;  // Not on the wire: the client runs as the sink's Unix user.
  std::uint16_t keep_alive_s = 0;
  std::string client_id;
  std::unique_ptr<Will> will;  // Null if none.
  std::optional<std::string> user_name;
  std::optional<std::string> password;
  Properties properties;

  bool operator==(const Connect& other) const;  // Compares what `will` points to.
};

struct Connack {
  static constexpr PacketType type = PacketType::connack;
  bool session_present = false;
  ReasonCode reason = ReasonCode::success;
  Properties properties;

  bool operator==(const Connack&) const = default;
};

struct Publish {
  static constexpr PacketType type = PacketType::publish;
  bool dup = false;
  QoS qos = QoS::at_most_once;
  bool retain = false;
  std::uint16_t packet_id = 0;  // Zero for QoS 0.
  // Not on the wire: the payload was discarded (server/net/inbox.hpp), and `payload` holds the
  // reason.
  bool too_large = false;
  // Not on the wire: a full queue blocked this packet earlier (broker/messages/block.hpp), so it
  // has already been counted.
  bool retried = false;
  std::string topic;  // Empty if a Topic Alias replaces it.
  std::string payload;
  Properties properties;

  bool operator==(const Publish&) const = default;
};

// PUBACK, PUBREC, PUBREL and PUBCOMP.
struct Ack {
  PacketType type = PacketType::puback;
  std::uint16_t packet_id = 0;
  ReasonCode reason = ReasonCode::success;
  Properties properties;

  bool operator==(const Ack&) const = default;
};

struct SubscribeEntry {
  std::string filter;
  QoS qos = QoS::at_most_once;
  bool no_local = false;
  bool retain_as_published = false;
  std::uint8_t retain_handling = 0;  // 0 to 2.

  bool operator==(const SubscribeEntry&) const = default;
};

struct Subscribe {
  static constexpr PacketType type = PacketType::subscribe;
  std::uint16_t packet_id = 0;
  Properties properties;
  std::vector<SubscribeEntry> entries;

  bool operator==(const Subscribe&) const = default;
};

struct Unsubscribe {
  static constexpr PacketType type = PacketType::unsubscribe;
  std::uint16_t packet_id = 0;
  Properties properties;
  std::vector<std::string> filters;

  bool operator==(const Unsubscribe&) const = default;
};

// SUBACK and UNSUBACK; 3.1.1 has no reasons in UNSUBACK.
struct SubscriptionAck {
  PacketType type = PacketType::suback;
  std::uint16_t packet_id = 0;
  Properties properties;
  std::vector<ReasonCode> reasons;

  bool operator==(const SubscriptionAck&) const = default;
};

struct Ping {
  PacketType type = PacketType::pingreq;  // Or pingresp.

  bool operator==(const Ping&) const = default;
};

struct Disconnect {
  static constexpr PacketType type = PacketType::disconnect;
  ReasonCode reason = ReasonCode::success;
  Properties properties;

  bool operator==(const Disconnect&) const = default;
};

struct Auth {
  static constexpr PacketType type = PacketType::auth;
  ReasonCode reason = ReasonCode::success;
  Properties properties;

  bool operator==(const Auth&) const = default;
};

using Packet = std::variant<Connect, Connack, Publish, Ack, Subscribe, Unsubscribe, SubscriptionAck,
                            Ping, Disconnect, Auth>;

PacketType type_of(const Packet& packet);

}  // namespace tandemq::mqtt
