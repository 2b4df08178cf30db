#include "server/pair/port_report.hpp"

#include "base/text.hpp"
#include "config/host_port.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>

namespace tandemq {
namespace {

constexpr std::array kPortLists = {&PortReport::sources, &PortReport::ports, &PortReport::open,
                                   &PortReport::blocked, &PortReport::probed};

}  // namespace

std::string format_port_report(const PortReport& report) {
  std::string text;
  for (const auto list : kPortLists) {
    for (const IpEndpoint& endpoint : report.*list) text += format_endpoint(endpoint) + " ";
    text += "\n";
  }
  return text;
}

std::optional<PortReport> parse_port_report(std::string_view lines) {
  if (lines.empty()) return std::nullopt;
  PortReport report;
  for (const auto list : kPortLists) {
    for (const std::string& word : split_words(take_until(lines, '\n'))) {
      const HostPort parts = parse_host_port(word).value_or(HostPort{});
      if (const auto address = parse_ip_address(parts.host))
        (report.*list).push_back({*address, parts.port});
    }
  }
  return report;
}

std::vector<IpEndpoint> client_addresses(const Config& config,
                                         const std::vector<InterfaceAddress>& here) {
  const std::vector<IpAddress> vips = parse_vip_addresses(config.failover.vip_address);
  std::vector<InterfaceAddress> own;
  std::set<std::string> cards;
  for (const InterfaceAddress& entry : here) {
    if (!entry.address || is_loopback(*entry.address)) continue;
    cards.insert(entry.label);
    if (entry.running && std::ranges::count(vips, *entry.address) == 0) own.push_back(entry);
  }
  std::vector<IpEndpoint> addresses;
  // Adds the first address in the network of `neighbour`, unless its family has one already.
  const auto add_beside = [&](const IpAddress& neighbour) {
    const auto is_same_family = [&](const auto& at) { return at.address.is_v6 == neighbour.is_v6; };
    for (const InterfaceAddress& entry : own)
      if (entry.address->masked(entry.prefix_bits) == neighbour.masked(entry.prefix_bits) &&
          std::ranges::none_of(addresses, is_same_family))
        addresses.push_back({*entry.address, 0});
  };
  std::ranges::for_each(vips, add_beside);
  // A peer in another network may be behind NAT, as with a container's published ports.
  const auto peer = parse_ip_address(host_of(config.replication.peer));
  if (addresses.empty() && cards.size() == 1 && peer) add_beside(*peer);
  return addresses;
}

std::vector<IpEndpoint> client_ports(const Config& config,
                                     const std::vector<IpEndpoint>& addresses) {
  std::vector<IpEndpoint> ports;
  for (const ListenerConfig& listener : config.listeners) {
    // The firewall of a PROXY listener should admit only the proxies.
    if (!listener.unix_path.empty() || listener.port == 0 || !listener.proxies.empty()) continue;
    const auto bound = parse_ip_address(listener.host);
    for (const IpEndpoint& at : addresses)
      if (bound == at.address || bound == at.address.masked(0))
        ports.push_back({at.address, listener.port});
  }
  return ports;
}

PortState::Value PortState::update(bool was_probed, bool has_arrived) {
  missed_ = was_probed && !has_arrived ? missed_ + 1 : 0;
  unprobed_ = was_probed || has_arrived ? 0 : unprobed_ + 1;
  if (has_arrived) value_ = Value::open;
  if (missed_ >= (value_ == Value::unknown ? kRounds / 2 : kRounds)) value_ = Value::blocked;
  if (unprobed_ >= kRounds) value_ = Value::unknown;
  return value_;
}

}  // namespace tandemq
