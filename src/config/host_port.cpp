#include "config/host_port.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {
namespace {

constexpr std::size_t kHostSizeMax = 253;  // The longest DNS name.
constexpr std::string_view kWrongPort = "PORT is not a number from 0 to 65535";

struct HostParts {
  std::string_view host;
  std::string_view port;  // The port with its colon; empty if there is none.
  bool bracketed = false;
};

HostParts parts_of(std::string_view text) {
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == std::string_view::npos) return {};
    return {text.substr(1, end - 1), text.substr(end + 1), true};
  }
  const std::size_t colon = std::min(text.find(':'), text.size());
  return {text.substr(0, colon), text.substr(colon), false};
}

// Returns the reason why the host is invalid, or an empty text.
std::string_view host_error(const HostParts& parts) {
  // A zone such as fe80::1%eth0 is written with its percent sign, unlike in RFC 6874.
  const std::string_view punctuation = parts.bracketed ? ":.%-_" : ".-_";
  const bool is_host = !parts.host.empty() && parts.host.size() <= kHostSizeMax &&
                       is_alphanumeric_or(punctuation, parts.host);
  if (!is_host) return "HOST is neither a name nor an IPv4 address nor an IPv6 address in brackets";
  if (parts.bracketed && parts.host.find(':') == std::string_view::npos)
    return "only an IPv6 address may be in brackets";
  return {};
}

}  // namespace

std::string_view read_host_port(std::string_view text, HostPort& address) {
  const HostParts parts = parts_of(text);
  if (const auto reason = host_error(parts); !reason.empty()) return reason;
  address.host = parts.host;
  if (parts.port.empty()) return {};
  const auto port = parse_number<std::uint16_t>(parts.port.substr(1));
  if (!parts.port.starts_with(':') || !port) return kWrongPort;
  address.port = *port;
  return {};
}

Result<HostPort> parse_host_port(std::string_view text) {
  HostPort address;
  std::string_view reason = read_host_port(text, address);
  if (reason.empty() && parts_of(text).port.empty()) reason = kWrongPort;
  if (reason.empty()) return address;
  return failure("'{}': expected HOST:PORT, such as 192.0.2.7:7400 or [2001:db8::7]:7400; {}", text,
                 reason);
}

bool is_loopback(std::string_view host) {
  // Check all characters, because 127.example.org is a host name.
  const bool in_127 =
      host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos;
  return in_127 || host == "localhost" || host == "::1";
}

}  // namespace tandemq
