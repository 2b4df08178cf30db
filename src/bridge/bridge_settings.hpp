// BridgeSettings says which topics are bridged to which site, and how to reach it. The same text
// format is used in bridge.file and in the WAL. A topic line follows Mosquitto's syntax, "topic =
// FILTER DIRECTION QOS [LOCAL_PREFIX REMOTE_PREFIX]", where "" is an empty word. A line with the
// direction `in` may end with `demand`.
//
//   [west]
//   address = mqtts://west.example.com:8883?ca=/etc/tandemq/west-ca.pem
//   topic = sensors/# out 1
//
// Plain values and pure functions; any thread.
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
  std::string local_prefix;   // The text before the filter on this broker.
  std::string remote_prefix;  // The text before the filter on the remote broker.
  bool demand = false;        // Whether to import only topics that local clients subscribe to.
  std::string share{};  // "$share/GROUP/" if the line's subscription is shared, or else empty.

  bool operator==(const BridgeTopic&) const = default;
};

struct BridgeAddress {
  std::string text;  // The URL without its parameters, for messages.
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
  std::string ca;  // The path of a PEM file; empty for the system's CAs.
  std::string cert;
  std::string key;
  std::string alpn{};            // The ALPN protocol name; may be empty.
  std::string websocket_path{};  // Empty without WebSocket.
  std::string proxy_host{};      // Empty without an HTTP proxy.
  std::uint16_t proxy_port = 0;
  std::string proxy_user{};           // Empty if the proxy needs no login.
  std::string proxy_password_file{};  // A file with the password on its first line.
  std::string server_name{};          // The name in the server's certificate; empty for `host`.

  bool operator==(const BridgeAddress&) const = default;
};

struct BridgeSettings {
  std::string name;
  std::vector<BridgeAddress> addresses;  // The addresses, in the order in which they are tried.
  std::string client_id;                 // The remote client id; CLUSTER.NAME by default.
  bool resume = false;  // Whether the first connection resumes an existing remote session.
  std::string user;
  std::string password_file;  // A file with the password on its first line.
  // The next four are in the log, and take the place of files. The last three are PEM, and apply to
  // each TLS address without the parameter of the same name. See also kStoredSecret.
  std::string password{};
  std::string tls_ca{};
  std::string tls_cert{};
  std::string tls_key{};
  std::uint16_t max_inflight = 100;
  std::uint16_t keep_alive_s = 60;
  std::uint32_t session_expiry_s = 604'800;
  std::uint64_t queue_messages = 0;  // 0 means limits.bridge_queued_messages.
  std::uint64_t queue_bytes = 0;     // 0 means limits.bridge_queued_bytes.
  bool queue_qos0 = false;
  std::optional<mqtt::Version> protocol{};  // Unset for the newest version that is accepted.
  bool try_private = true;                  // Whether CONNECT identifies the client as a bridge.
  bool clean_session = false;               // Whether the remote session ends with the connection.
  // The next three are limits of the remote broker, which MQTT 3.1.1 cannot announce.
  bool retain = true;
  std::uint8_t max_qos = 2;
  std::uint32_t max_packet_size = UINT32_MAX;
  std::string state_topic{};  // A topic for a retained "1" or "0" on both brokers; may be empty.
  bool state_local_only = false;    // Whether the remote broker gets no state and no will.
  bool map_response_topic = false;  // Whether to rename Response Topics, despite [MQTT-3.3.2-15].
  std::vector<BridgeTopic> topics;
  std::string text;  // The bridge's lines from [NAME] on, without comments and extra spaces.

  [[nodiscard]] bool has_remote_state() const { return !state_topic.empty() && !state_local_only; }
  bool operator==(const BridgeSettings&) const = default;
};

// Parses the text of a bridge file. `cluster` begins the default client ids. The error begins with
// `path` and, where it applies to one line, the line number.
Result<std::vector<BridgeSettings>> parse_bridges(std::string_view text, const std::string& path,
                                                  const std::string& cluster);

// Returns the text of a bridge file that defines these bridges.
std::string file_text_of(const std::vector<BridgeSettings>& bridges);

}  // namespace tandemq
