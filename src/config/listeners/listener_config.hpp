// The settings of a listener, as parse_listener_url() takes them from its URL.
#pragma once

#include "base/commit_level.hpp"
#include "base/ip_address.hpp"
#include "config/limits_config.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

// Whether a client of TLS has to show a certificate.
enum class ClientCertificate : std::uint8_t { none, optional, required };

// What of its certificate is the user name of a client; none: it only admits the client, as a
// shared key does then. Otherwise the identity of that is the name.
enum class UserFrom : std::uint8_t { none, cn, san, fingerprint, subject };

struct ListenerTls {
  std::string cert;  // PEM, as the others: the chain, and its key; may be empty with `psk`.
  std::string key;
  std::string ca;   // Signs the certificates of clients.
  std::string crl;  // Those of them that were revoked; empty: no check.
  ClientCertificate client_cert = ClientCertificate::none;
  UserFrom user_from = UserFrom::cn;
  bool only_tls13 = false;
  std::string ciphers;     // As OpenSSL writes them, those of TLS 1.3 too; empty: its defaults.
  std::string psk{};       // Keys that clients share with us; empty: none do.
  std::string psk_hint{};  // Sent to clients of TLS 1.2.
  std::string ocsp{};      // What the responder of the authority says of `cert`, DER; or empty.
};

struct ListenerWebSocket {
  std::string path;                  // That clients ask for; "/*": any; empty: "/" and "/mqtt".
  std::vector<std::string> origins;  // The web sites whose pages may connect; empty: all.
};

// A limit that a listener has of its own, as key and value of an option.
struct ListenerLimit {
  std::string key;
  std::string value;
};

// What a listener has in place of the values of AuthConfig. Unset: those hold.
struct ListenerAuth {
  std::optional<std::string> anonymous{};
  std::optional<std::string> password_file{};  // Empty: no user has a password there.
  std::optional<std::string>
      acl_file{};  // Empty: every client may publish and subscribe to everything there.
};

struct ListenerConfig {
  std::string url;                   // As written, for messages and `status`.
  std::string scheme;                // "mqtt" or "ws", "mqtts" or "wss" with TLS, or "unix".
  std::string host;                  // Name, IPv4 or IPv6 without brackets.
  std::uint16_t port = 1883;         // 0: any free port, printed at start.
  std::optional<CommitLevel> ack;    // Of its clients; without: the node's.
  std::optional<ListenerTls> tls{};  // None: plain TCP.
  // None: packets follow each other on the stream.
  std::optional<ListenerWebSocket> websocket{};
  std::vector<IpNetwork> proxies{};  // They speak the PROXY protocol; empty: there are none.
  std::string unix_path{};           // Of its socket; empty: it has a host and a port.
  std::uint32_t unix_mode = 0660;    // Its access rights.
  bool proxy_user = false;  // The user is the one of the certificate that the proxy has seen.

  std::vector<ListenerLimit> limits{};  // Of its own, see listener_limits.hpp.
  ListenerAuth auth{};                  // See listener_auth.hpp.
  MqttVersions versions{};              // Clients of others are refused.
  std::string mount_point{};            // Before each topic of its clients, which do not see it.
  std::string client_id_prefix{};       // Clients whose id begins otherwise are refused.
  std::uint16_t number = 0;             // Among the listeners, from 1 on; set when it is opened.
};

}  // namespace tandemq
