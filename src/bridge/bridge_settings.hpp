// BridgeSettings: which topics go to which other site, and how it is reached. The text is the same
// in a file and in the log. "topic = FILTER DIRECTION QOS [HERE THERE]" has the words and the order
// of Mosquitto's bridges; "" is nothing. A line with `in` may end with the word `demand`.
//
//   [west]
//   address = mqtts://west.example.com:8883?ca=/etc/tandemq/west-ca.pem
//   topic = sensors/# out 1
//
// Plain values; the functions are pure.
#pragma once

#include "base/result.hpp"
#include "mqtt/packet.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

enum class BridgeDirection : std::uint8_t { out, in, both };
inline constexpr std::array<std::string_view, 3> kBridgeDirectionNames = {"out", "in", "both"};

struct BridgeTopic {
  std::string filter;
  BridgeDirection direction{};
  std::uint8_t qos = 0;
  std::string local_prefix;   // Before the filter in this broker,
  std::string remote_prefix;  // and at the other site.
  bool demand = false;        // Only what clients here subscribe to comes in.

  bool operator==(const BridgeTopic&) const = default;
};

struct BridgeAddress {
  std::string text;  // "mqtts://west.example.com:8883", for the operator.
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
  std::string ca;  // PEM; empty: the authorities that this machine trusts.
  std::string cert;
  std::string key;
  std::string alpn{};            // The protocol that TLS asks for; empty: none.
  std::string websocket_path{};  // Empty: no WebSocket.
  std::string proxy_host{};      // Empty: no HTTP proxy.
  std::uint16_t proxy_port = 0;
  std::string proxy_user{};           // Empty: no login at the proxy.
  std::string proxy_password_file{};  // Its first line is the password.

  bool operator==(const BridgeAddress&) const = default;
};

struct BridgeSettings {
  std::string name;
  std::vector<BridgeAddress> addresses;  // The first that answers.
  std::string client_id;                 // At the other site; empty in the file: CLUSTER.NAME
  bool resume = false;  // Take over the session that the other site has, at the first connection.
  std::string user;
  std::string password_file;  // Its first line.
  std::uint16_t max_inflight = 100;
  std::uint16_t keep_alive_s = 60;
  std::uint32_t session_expiry_s = 604'800;
  std::uint64_t queue_messages = 0;  // 0: limits.bridge_queued_messages.
  std::uint64_t queue_bytes = 0;     // 0: limits.bridge_queued_bytes.
  bool queue_qos0 = false;
  std::optional<mqtt::Version> protocol{};  // None: the best one that the other site accepts.
  bool try_private = true;                  // Tell the other site that this client is a bridge.
  bool clean_session = false;               // The other site keeps nothing while the link is down.
  // Limits of the other site, which MQTT 3.1.1 cannot announce.
  bool retain = true;
  std::uint8_t max_qos = 2;
  std::uint32_t max_packet_size = UINT32_MAX;
  std::string state_topic{};  // Gets a retained "1" or "0" at both sites; empty: none.
  std::vector<BridgeTopic> topics;
  std::string text;  // Its lines from [NAME] on, without comments and extra blanks.

  bool operator==(const BridgeSettings&) const = default;
};

// The error names the place: "PATH:7: …".
Result<std::vector<BridgeSettings>> parse_bridges(std::string_view text, const std::string& path,
                                                  const std::string& cluster);

// As a file.
std::string file_text_of(const std::vector<BridgeSettings>& bridges);

}  // namespace tandemq
