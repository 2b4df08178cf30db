#include "cli/setup/vip_change.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "config/vip_addresses.hpp"
#include "failover/vip/keepalived_config.hpp"
#include "failover/vip/keepalived_file.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

namespace tandemq {
namespace {

constexpr std::string_view kVipKey = "\nvip.address = ";
constexpr const char* kEditByHand =
    "Set vip.address by hand, and see 'tandemqctl keepalived-config --help'.";

struct TextRange {
  std::size_t begin = 0;
  std::size_t size = 0;
};

// Returns the position of the value of vip.address.
Result<TextRange> vip_value_in(const std::string& pair_conf) {
  const std::size_t key = pair_conf.find(kVipKey);
  if (key == std::string::npos)
    return failure("50-pair.conf has no line 'vip.address = ...'. {}", kEditByHand);
  const std::size_t begin = key + kVipKey.size();
  return TextRange{begin, std::min(pair_conf.find('\n', begin), pair_conf.size()) - begin};
}

// Returns the position of the address's line in a virtual_ipaddress block, including its line feed.
std::optional<TextRange> vip_line_in(const std::string& keepalived_conf,
                                     const std::string& address) {
  std::size_t begin = keepalived_conf.find("virtual_ipaddress");
  for (std::size_t end = 0; (end = keepalived_conf.find('\n', begin)) != std::string::npos;
       begin = end + 1) {
    const auto words = vip_addresses(keepalived_conf.substr(begin, end - begin));
    if (!words.empty() && lists_vip(words.front(), address))
      return TextRange{begin, end + 1 - begin};
  }
  return std::nullopt;
}

// Returns another virtual IP of the same family, which keepalived has in the same block.
std::string other_vip_of_family(const std::string& vip_address, const std::string& address) {
  for (const std::string& one : vip_addresses(vip_address))
    if (!lists_vip(one, address) && same_network(without_prefix(one), without_prefix(address), 0))
      return one;
  return {};
}

Result<std::string> with_own_prefix(const std::string& address, const std::string& keepalived_conf,
                                    const std::vector<NetworkAddress>& here) {
  const std::string bare = without_prefix(address);
  const doctor::KeepalivedFile file = doctor::read_keepalived_file(keepalived_conf);
  if (file.instances.size() != 1)
    return failure("keepalived.conf does not have exactly one instance. {}", kEditByHand);
  const std::string& interface = file.instances.front().interface;
  for (const NetworkAddress& own : here) {
    if (own.interface != interface || !same_network(own.address, bare, own.prefix)) continue;
    const std::string whole = fmt::format("{}/{}", bare, own.prefix);
    if (address != bare && address != whole)
      return failure("{} has a different prefix from the network of {}: use {}.", address,
                     interface, whole);
    if (!is_host_address(bare, own.prefix))
      return failure(bare + " stands for the whole network: choose a free address in it.");
    return whole;
  }
  return failure("{} is in no network of {}, where the clients are.", bare, interface);
}

}  // namespace

Result<NodeFiles> with_vip(const NodeFiles& files, const std::string& address,
                           const std::vector<NetworkAddress>& here) {
  if (!parse_ip_address(without_prefix(address)))
    return failure("'{}' is not an IP address, such as 192.0.2.20/24.", address);
  const TRY(value, vip_value_in(files.pair_conf));
  const std::string before = files.pair_conf.substr(value->begin, value->size);
  const TRY(whole, with_own_prefix(address, files.keepalived_conf, here));
  NodeFiles next = files;
  if (!lists_vip(before, address)) next.pair_conf.insert(value->begin + value->size, " " + *whole);
  if (vip_line_in(files.keepalived_conf, address)) return next;
  const auto beside = vip_line_in(files.keepalived_conf, other_vip_of_family(before, address));
  if (!beside)
    return failure("keepalived.conf has no virtual address of this family. {}", kEditByHand);
  const std::string line = files.keepalived_conf.substr(beside->begin, beside->size);
  next.keepalived_conf.insert(beside->begin + beside->size,
                              fmt::format("{}{}\n", line.substr(0, line.find_first_not_of(" \t")),
                                          keepalived_address(*whole)));
  return next;
}

Result<NodeFiles> without_vip(const NodeFiles& files, const std::string& address) {
  if (!parse_ip_address(without_prefix(address)))
    return failure("'{}' is not an IP address, such as 192.0.2.10.", address);
  const TRY(value, vip_value_in(files.pair_conf));
  const std::string before = files.pair_conf.substr(value->begin, value->size);
  if (lists_vip(before, address) && other_vip_of_family(before, address).empty())
    return failure(
        without_prefix(address) +
        " is the last virtual address of its family. Add the new one first: 'tandemqctl vip add'.");
  std::string rest;
  for (const std::string& one : vip_addresses(before))
    if (!lists_vip(one, address)) append_item(rest, one, " ");
  NodeFiles next = files;
  next.pair_conf.replace(value->begin, value->size, rest);
  if (const auto line = vip_line_in(files.keepalived_conf, address))
    next.keepalived_conf.erase(line->begin, line->size);
  return next;
}

}  // namespace tandemq
