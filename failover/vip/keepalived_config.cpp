#include "failover/vip/keepalived_config.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/vip_addresses.hpp"

#include <string_view>

namespace tandemq {
namespace {

constexpr std::uint32_t kRouterIdMax = 255;
constexpr std::size_t kInterfaceSizeMax = 15;

// %NAME% stands for a value.
constexpr std::string_view kText =
    R"(# keepalived.conf of node %node%, for /etc/keepalived/keepalived.conf.
# keepalived moves the virtual IP; tandemqd decides which node may hold it, and says so in a file.
# See docs/reference/keepalived.md.

global_defs {
    # The name of this node in keepalived's log.
    router_id %node%
    # Version 3 of VRRP has intervals below a second.
    vrrp_version 3
    # Run at high priority, because the timers are tenths of a second.
    vrrp_priority -20
%startup_script%}

# vip.role_file of tandemqd: 1, this node may hold the virtual IP; 0, it may not. No file, or no
# number in it, is a 0, and that is what "weight 0 reverse" does: without "reverse" a node
# whose tandemqd is dead would take the virtual IP.
track_file tandemq_role {
    file "%role_file%"
    weight 0 reverse
}

# vip.claim_file of tandemqd: 50 from when this node takes over until the other one follows it, so
# that a node that hangs is outbid; -50 when it has stopped leading, until the other node has the
# virtual IP; otherwise 0. It is added to the priority.
track_file tandemq_claim {
    file "%claim_file%"
    weight 1
}

vrrp_instance tandemq {
    # No node starts with the virtual IP. There is no "nopreempt": a node that claims must get it.
    state BACKUP
    interface %interface%
    # The same number on both nodes, and on no other pair in this network.
    virtual_router_id %router_id%
    # The same on both nodes: the role files decide.
    priority 200

    # The holder advertises the virtual IP every 100 ms. One missed advert lets the other node
    # take it, because only a node whose role file says 1 listens. The same on both nodes.
    advert_int 0.1
    down_timer_adverts 1

    # A client that has missed the move would send to the old node for seconds. So the node that
    # holds the virtual IP announces it to the whole network every second.
    garp_master_refresh 1
    # A late advert lets both nodes announce it for a moment. The node that yields then sends one
    # more advert, so that the holder announces it last.
    higher_prio_send_advert true

    # Adverts are sent only to the other node, and accepted only from it.
    unicast_src_ip %own_address%
    unicast_peer {
        %peer_address%
    }
    check_unicast_src

    track_file {
        tandemq_role
        tandemq_claim
    }

    # The addresses that clients connect to: vip.address of tandemqd.
    virtual_ipaddress {
        %vip%
    }
%excluded%}
)";

constexpr std::string_view kStartupScript = R"(
    # If the directory of the role file does not exist when keepalived starts, keepalived ignores
    # the file and takes the virtual IP whatever tandemqd says. So create the directory first.
    script_user root
    enable_script_security
    startup_script "/usr/bin/mkdir -p -m 0755 )";

// keepalived ignores an address of the other family in the block above.
constexpr std::string_view kExcluded = R"(
    # Addresses in a different family from the nodes' own. They move with the others.
    virtual_ipaddress_excluded {
        )";
constexpr std::string_view kNextAddress = "\n        ";

std::string directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

std::string directories_of(const KeepalivedConfig& config) {
  const std::string role = directory_of(config.role_file);
  const std::string claim = directory_of(config.claim_file);
  return role == claim ? role : fmt::format("{} {}", role, claim);
}

// Returns whether keepalived reads `text` as one word, without quotes or comments.
bool is_word(std::string_view text) {
  if (text.empty()) return false;
  return text.find_first_of(" \t\r\n\"'{}!#\\") == std::string_view::npos;
}

bool is_v6(const std::string& address) {
  return address.find(':') != std::string::npos;
}

// Returns the virtual addresses of one family, one on each line.
std::string vips_of(const KeepalivedConfig& config, bool v6) {
  std::string text;
  for (const std::string& address : vip_addresses(config.vip))
    if (is_v6(address) == v6) append_item(text, keepalived_address(address), kNextAddress);
  return text;
}

std::string excluded_of(const KeepalivedConfig& config) {
  const std::string others = vips_of(config, !is_v6(config.own_address));
  return others.empty() ? "" : fmt::format("{}{}\n    }}\n", kExcluded, others);
}

Result<void> check_word(const char* field, const std::string& value) {
  if (is_word(value)) return {};
  return failure("{} = '{}': expected a value without spaces, quotes, braces, # or !", field,
                 value);
}

Result<void> check_path(const char* field, const std::string& path) {
  if (is_word(path) && path.starts_with('/') && !path.ends_with('/')) return {};
  return failure("{} = '{}': expected the absolute path of a file, without spaces or quotes", field,
                 path);
}

Result<void> check_addresses(const KeepalivedConfig& config) {
  if (config.own_address == config.peer_address)
    return failure("own address and peer address are both '{}': expected those of two machines",
                   config.own_address);
  if ((config.own_address + config.peer_address).find('/') != std::string::npos)
    return failure("own address = '{}', peer address = '{}': expected addresses without a prefix",
                   config.own_address, config.peer_address);
  const bool v6 = is_v6(config.own_address);
  if (is_v6(config.peer_address) == v6 && !vips_of(config, v6).empty()) return {};
  return failure(
      "vip.address = '{}' with nodes at {} and {}: keepalived requires both nodes and at least one "
      "virtual address to be IPv4, or all IPv6",
      config.vip, config.own_address, config.peer_address);
}

Result<void> check(const KeepalivedConfig& config) {
  Result<void> result = check_word("node.id", config.node);
  if (result) result = check_word("interface", config.interface);
  if (result && config.interface.size() > kInterfaceSizeMax)
    return failure("interface = '{}': expected at most 15 characters", config.interface);
  if (result) result = check_word("own address", config.own_address);
  if (result) result = check_word("peer address", config.peer_address);
  for (const std::string& address : vip_addresses(config.vip))
    if (result) result = check_word("vip.address", address);
  if (result) result = check_addresses(config);
  if (result && (config.router_id == 0 || config.router_id > kRouterIdMax))
    return failure("router id = {}: expected 1 to 255", config.router_id);
  if (result) result = check_path("vip.role_file", config.role_file);
  if (result) result = check_path("vip.claim_file", config.claim_file);
  return result;
}

std::string value_of(std::string_view name, const KeepalivedConfig& config) {
  if (name == "node") return config.node;
  if (name == "interface") return config.interface;
  if (name == "own_address") return config.own_address;
  if (name == "peer_address") return config.peer_address;
  if (name == "vip") return vips_of(config, is_v6(config.own_address));
  if (name == "excluded") return excluded_of(config);
  if (name == "router_id") return std::to_string(config.router_id);
  if (name == "role_file") return config.role_file;
  if (name == "claim_file") return config.claim_file;
  if (!config.creates_directories) return {};
  return fmt::format("{}{}\"\n", kStartupScript, directories_of(config));
}

}  // namespace

std::string keepalived_address(const std::string& address) {
  return is_v6(address) ? address + " preferred_lft 0" : address;
}

Result<std::string> keepalived_config(const KeepalivedConfig& config) {
  if (const auto sound = check(config); !sound) return tl::unexpected(sound.error());
  std::string text;
  std::string_view rest = kText;
  while (!rest.empty()) {
    text += take_until(rest, '%');
    if (!rest.empty()) text += value_of(take_until(rest, '%'), config);
  }
  return text;
}

}  // namespace tandemq
