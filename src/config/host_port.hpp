// Parses HOST:PORT addresses, with IPv6 addresses in brackets (RFC 3986 section 3.2.2). Pure
// functions that resolve no names; any thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

struct HostPort {
  std::string host;  // A name, or an IP address without brackets.
  std::uint16_t port = 0;
};

// Parses "HOST:PORT". The port is required, and may be 0. The error quotes the text.
Result<HostPort> parse_host_port(std::string_view text);

// Parses "HOST" or "HOST:PORT" into `address`, which keeps its port if the text has none. Returns
// the error, or an empty text on success.
std::string_view read_host_port(std::string_view text, HostPort& address);

// Returns whether the host is "localhost", "::1" or an address in 127.0.0.0/8.
bool is_loopback(std::string_view host);

}  // namespace tandemq
