#include "cli/setup/keepalived_choice.hpp"

#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "config/config.hpp"
#include "config/vip_addresses.hpp"
#include "failover/vip/keepalived_file.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// Returns this machine's address in the virtual IP's network, or else the one from --local-ip or
// replication.listen. Returns null if there is none.
const NetworkAddress* find_own(const Config& config, const KeepalivedOptions& options,
                               const std::vector<NetworkAddress>& here) {
  const std::vector<std::string> vips = vip_addresses(config.failover.vip_address);
  const std::string vip = without_prefix(vips.front());
  const std::string listen = host_in(config.replication.listen);
  const auto matches = [&](const NetworkAddress& one) {
    return (options.interface.empty() || one.interface == options.interface) &&
           (options.local_ip.empty() || same_address(one.address, options.local_ip)) &&
           std::ranges::none_of(vips, [&one](const std::string& other) {
             return same_address(one.address, without_prefix(other));
           });
  };
  const auto is_in_vip_network = [&](const NetworkAddress& one) {
    return matches(one) && same_network(one.address, vip, one.prefix);
  };
  auto found = std::ranges::find_if(here, is_in_vip_network);
  if (found == here.end())
    found = std::ranges::find_if(here, [&](const NetworkAddress& one) {
      const bool is_named = !options.local_ip.empty() || same_address(one.address, listen);
      return matches(one) && is_named && same_network(one.address, vip, 0);
    });
  return found == here.end() ? nullptr : &*found;
}

Result<void> check_keys(const FailoverConfig& config) {
  const auto missing = [](const char* key, const char* example) {
    return failure("{} is not set: keepalived and tandemqd need it, such as {} = {}", key, key,
                   example);
  };
  if (vip_addresses(config.vip_address).empty()) return missing("vip.address", "192.0.2.10/24");
  if (config.vip_role_file.empty()) return missing("vip.role_file", "/run/tandemq/role");
  if (config.vip_claim_file.empty()) return missing("vip.claim_file", "/run/tandemq/claim");
  return {};
}

// Returns the last byte of the first virtual IP, which differs between the pairs in one network.
std::uint32_t default_router_id(const std::string& vip) {
  constexpr std::uint32_t kInsteadOfZero = 83;
  const IpAddress address =
      parse_ip_address(without_prefix(vip_addresses(vip).front())).value_or(IpAddress());
  const std::uint32_t last = address.bytes[address.size() - 1];
  return last == 0 ? kInsteadOfZero : last;
}

}  // namespace

std::uint32_t router_id_in(std::string_view keepalived_conf, const std::string& role_file) {
  const doctor::KeepalivedFile file = doctor::read_keepalived_file(keepalived_conf);
  for (const auto& track_file : file.track_files)
    for (const auto& instance : file.instances)
      for (const auto& tracked : instance.tracked)
        if (track_file.file == role_file && tracked.name == track_file.name)
          return leading_number<std::uint32_t>(instance.router_id).value_or(0);
  return 0;
}

Result<KeepalivedConfig> choose_keepalived_config(const Config& config,
                                                  const KeepalivedOptions& options,
                                                  const std::vector<NetworkAddress>& here) {
  TRY(checked, check_keys(config.failover));
  KeepalivedConfig choice;
  choice.node = config.node_id;
  choice.vip = config.failover.vip_address;
  choice.role_file = config.failover.vip_role_file;
  choice.claim_file = config.failover.vip_claim_file;
  choice.router_id = options.router_id != 0 ? options.router_id : default_router_id(choice.vip);
  choice.interface = options.interface;
  choice.own_address = options.local_ip;
  const NetworkAddress* own = find_own(config, options, here);
  if (own != nullptr) {
    choice.interface = own->interface;
    choice.own_address = own->address;
  }
  if (choice.interface.empty() || choice.own_address.empty())
    return failure(
        "no address of this machine is in the network of vip.address = {}: name the clients' "
        "network with --interface and --local-ip",
        choice.vip);
  choice.peer_address = options.peer_ip;
  const std::string peer = host_in(config.replication.peer);
  const bool is_near = own == nullptr || same_network(peer, own->address, own->prefix);
  if (choice.peer_address.empty() && is_near && same_network(peer, choice.own_address, 0))
    choice.peer_address = peer;
  if (choice.peer_address.empty())
    return failure(
        "the other node's address in the network of {} is unknown, because replication.peer = '{}' "
        "is not such an address: name it with --peer-ip",
        choice.own_address, config.replication.peer);
  return choice;
}

}  // namespace tandemq
