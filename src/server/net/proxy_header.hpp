// proxy_header: parses the header in which a proxy describes its client at the start of a
// connection. This is HAProxy's PROXY protocol (proxy-protocol.txt, sections 2.1 and 2.2):
//   version 1  "PROXY TCP4 192.0.2.7 198.51.100.1 50123 1883" CR LF, at most 107 bytes
//   version 2  signature[12] version and command[1] family[1] size[2] addresses TLVs, big-endian
// Pure; any thread.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace tandemq {

// The largest accepted header, which leaves 2 KB for the addresses and TLVs of version 2.
inline constexpr std::size_t kProxyHeaderSizeMax = 16 + 2'048;

struct ProxyHeader {
  enum class From : unsigned char {
    client,   // `address` is the client's address.
    unknown,  // A client whose address is not given: UNKNOWN, or not over IP.
    proxy,    // The proxy's own connection (LOCAL), such as a health check.
  };
  std::size_t size = 0;  // The header's length in bytes.
  From from = From::unknown;
  std::string address;    // As in Origin: "192.0.2.7:50123", "[2001:db8::7]:50123".
  bool loopback = false;  // Whether the client runs on the proxy's machine.
  // The common name in the client's certificate, set only if the proxy has verified it (version 2).
  // It is "" if the certificate has no common name that is a valid MQTT string.
  std::optional<std::string> certificate_user;
};

// Parses the header at the start of `bytes`, and ignores the data after it. Returns nothing if more
// bytes are needed, and an error if the header is invalid.
Result<std::optional<ProxyHeader>> parse_proxy_header(ByteView bytes);

}  // namespace tandemq
