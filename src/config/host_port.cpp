#include "config/host_port.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <system_error>

namespace tandemq {
namespace {

constexpr std::size_t kHostSizeMax = 253;  // Of a name in the DNS.
constexpr std::string_view kWrongPort = "PORT is not a number from 0 to 65535";

struct HostParts {
  std::string_view host;
  std::string_view port;  // With its colon; empty: none is written.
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

bool parse_port(std::string_view text, std::uint16_t& port) {
  if (!text.starts_with(':')) return false;
  text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  return error == std::errc() && end == text.data() + text.size();
}

// Empty: there is nothing wrong with the host.
std::string_view objection_to_host(const HostParts& parts) {
  // A zone such as fe80::1%eth0 is written with its percent sign, unlike in RFC 6874.
  const std::string_view punctuation = parts.bracketed ? ":.%-_" : ".-_";
  const bool is_host = !parts.host.empty() && parts.host.size() <= kHostSizeMax &&
                       std::all_of(parts.host.begin(), parts.host.end(),
                                   [&](char c) { return is_alphanumeric_or(punctuation, c); });
  if (!is_host) return "HOST is neither a name nor an IPv4 address nor an IPv6 address in brackets";
  if (parts.bracketed && parts.host.find(':') == std::string_view::npos)
    return "only an IPv6 address stands in brackets";
  return {};
}

}  // namespace

bool is_alphanumeric_or(std::string_view punctuation, char c) {
  const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  return letter || (c >= '0' && c <= '9') || punctuation.find(c) != std::string_view::npos;
}

std::string_view take_host_port(std::string_view text, HostPort& address) {
  const HostParts parts = parts_of(text);
  if (const auto why = objection_to_host(parts); !why.empty()) return why;
  address.host = parts.host;
  if (!parts.port.empty() && !parse_port(parts.port, address.port)) return kWrongPort;
  return {};
}

Result<HostPort> parse_host_port(std::string_view text) {
  HostPort address;
  std::string_view why = take_host_port(text, address);
  if (why.empty() && parts_of(text).port.empty()) why = kWrongPort;
  if (why.empty()) return address;
  return failure("'" + std::string(text) + "': expected HOST:PORT, such as 192.0.2.7:7400 or " +
                 "[2001:db8::7]:7400; " + std::string(why));
}

bool is_loopback(std::string_view host) {
  // 127.example.org is a name.
  const bool in_127 =
      host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos;
  return in_127 || host == "localhost" || host == "::1";
}

}  // namespace tandemq
