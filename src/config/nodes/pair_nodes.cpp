#include "config/nodes/pair_nodes.hpp"

#include "base/text.hpp"
#include "config/host_port.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

namespace tandemq {
namespace {

constexpr std::size_t kPairSize = 2;
using NodeMatches = std::array<bool, kPairSize>;  // Whether each entry could be this node.

HostPort node_entry(const ReplicationConfig& config, std::size_t index) {
  return parse_host_port(config.nodes[index]).value_or(HostPort());
}

// Returns the IP address in an entry's host, which may have a zone; nothing for a name.
std::optional<IpAddress> literal_of(const HostPort& entry) {
  return parse_ip_address(std::string_view(entry.host).substr(0, entry.host.find('%')));
}

std::string ipv4_wildcard_of(const HostPort& entry) {
  return format_host_port("0.0.0.0", entry.port);
}

NodeMatches matches_by_settings(const ReplicationConfig& config) {
  const auto matches = [&config](std::size_t own) {
    const bool may_listen = config.listen.empty() || config.listen == config.nodes[own] ||
                            config.listen == ipv4_wildcard_of(node_entry(config, own));
    return may_listen && (config.peer.empty() || config.peer == config.nodes[1 - own]);
  };
  return {matches(0), matches(1)};
}

std::string_view first_label(std::string_view name) {
  return name.substr(0, name.find('.'));
}

bool is_called(const HostPort& entry, std::string_view name) {
  return !literal_of(entry) && (equals_ignoring_case(entry.host, name) ||
                                equals_ignoring_case(first_label(entry.host), name) ||
                                equals_ignoring_case(entry.host, first_label(name)));
}

NodeMatches matches_by_names(const ReplicationConfig& config, const NodeNames& names) {
  const std::array entries = {node_entry(config, 0), node_entry(config, 1)};
  for (const std::string& name : {names.node_id, names.host_name, names.stored_node_id}) {
    const NodeMatches called = {is_called(entries[0], name), is_called(entries[1], name)};
    if (!name.empty() && (called[0] || called[1])) return called;
  }
  const auto is_own = [&names](const std::optional<IpAddress>& address) {
    return address && std::ranges::count(names.addresses, *address) > 0;
  };
  const NodeMatches own = {is_own(literal_of(entries[0])), is_own(literal_of(entries[1]))};
  if (own[0] || own[1]) return own;
  const auto leads_here = [&](const HostPort& entry) {
    return !literal_of(entry) && std::ranges::any_of(names.resolve(entry.host), is_own);
  };
  return {leads_here(entries[0]), leads_here(entries[1])};
}

}  // namespace

Result<void> check_pair_nodes(const ReplicationConfig& config) {
  if (config.nodes.empty()) return {};
  const std::string list = join(config.nodes, " ");
  if (config.nodes.size() != kPairSize || equals_ignoring_case(config.nodes[0], config.nodes[1]))
    return failure(
        "replication.nodes = '{}': expected two different addresses, such as 'a:7400 b:7400'",
        list);
  for (const std::string& node : config.nodes) {
    const auto entry = parse_host_port(node);
    if (!entry) return failure("replication.nodes = {}", entry.error().text);
    if (entry->port == 0)
      return failure("replication.nodes = '{}': expected a PORT from 1 to 65535", node);
  }
  if (matches_by_settings(config) != NodeMatches{}) return {};
  return failure(
      "replication.nodes = '{}' contradicts replication.listen = '{}' and replication.peer = '{}': "
      "remove those two, or replication.nodes",
      list, config.listen, config.peer);
}

Result<void> apply_pair_nodes(ReplicationConfig& config, const NodeNames& names) {
  NodeMatches matches = matches_by_settings(config);
  if (matches[0] && matches[1]) matches = matches_by_names(config, names);
  if (matches[0] && matches[1])
    return failure(
        "replication.nodes = '{}': both entries match this machine; set replication.listen to the "
        "entry of this node",
        join(config.nodes, " "));
  if (!matches[0] && !matches[1])
    return failure(
        "replication.nodes = '{}': neither entry matches the host name '{}', node.id or an address "
        "of this machine; correct the list, or set the host name or node.id to the HOST of this "
        "node",
        join(config.nodes, " "), names.host_name);
  const std::size_t own = matches[0] ? 0 : 1;
  const HostPort entry = node_entry(config, own);
  // The address behind a name may be that of a proxy, or may change.
  if (config.listen.empty())
    config.listen = literal_of(entry) ? config.nodes[own] : ipv4_wildcard_of(entry);
  config.peer = config.nodes[1 - own];
  return {};
}

bool is_first_node(const ReplicationConfig& config) {
  return config.nodes.size() == kPairSize && config.peer == config.nodes[1];
}

std::string ipv6_listen_address(const ReplicationConfig& config) {
  if (config.nodes.size() != kPairSize) return {};
  const HostPort entry = node_entry(config, is_first_node(config) ? 0 : 1);
  return config.listen == ipv4_wildcard_of(entry) ? format_host_port("::", entry.port) : "";
}

}  // namespace tandemq
