// host_port: HOST:PORT, the address of a node or a service. Pure text: resolves no name and opens
// nothing. An IPv6 address stands in brackets, as RFC 3986 section 3.2.2 has it.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

struct HostPort {
  std::string host;  // Name, IPv4 or IPv6 without brackets.
  std::uint16_t port = 0;
};

// "HOST:PORT", as of replication.listen and replication.peer. The error quotes the text.
Result<HostPort> parse_host_port(std::string_view text);

// "HOST" or "HOST:PORT"; without a port `address` keeps the one that it has. Returns what is wrong
// with the text; empty: nothing.
std::string_view read_host_port(std::string_view text, HostPort& address);

// Can only this machine reach a listener on this host?
bool is_loopback(std::string_view host);

}  // namespace tandemq
