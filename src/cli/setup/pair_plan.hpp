// pair_plan: from two machines and a virtual address to the files that make them a pair. `pair
// create` has them written on both; `pair plan` prints them, for Ansible and the like. Also the
// settings of a follower at another site. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/machine_facts.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

inline constexpr std::uint16_t kPairPort = 7400;  // Of replication, and before it of `pair join`.
inline constexpr std::uint16_t kFollowerPort = 7402;  // follower.listen
inline constexpr const char* kPairConf = "/etc/tandemq/conf.d/50-pair.conf";
inline constexpr const char* kPairSecret = "/etc/tandemq/pair/secret";
inline constexpr const char* kFollowerKey = "/etc/tandemq/pair/follower.key";
inline constexpr const char* kPairToken = "/etc/tandemq/pair/metrics.token";
inline constexpr const char* kPairCert = "/etc/tandemq/pair/tls.crt";
inline constexpr const char* kPairKey = "/etc/tandemq/pair/tls.key";
inline constexpr const char* kPairCaCert = "/etc/tandemq/pair/ca.crt";
inline constexpr const char* kPairCaKey = "/etc/tandemq/pair/ca.key";  // Only root may read it.
inline constexpr const char* kPairUsers = "/etc/tandemq/passwd";
inline constexpr const char* kPairRules = "/etc/tandemq/acl";
inline constexpr const char* kKeepalivedConf = "/etc/tandemq/keepalived.conf";

// The ports that a pair uses on each machine.
std::vector<std::uint16_t> pair_ports();

struct PairPlan {
  struct Node {
    std::string address;     // In the network of the virtual one.
    std::string settings;    // kPairConf
    std::string keepalived;  // kKeepalivedConf
  };
  std::string vip;  // Without its prefix.
  Node first;       // It has the data, and leads.
  Node second;
};

// The address of the machine in the network of the virtual one; empty: it has none there.
std::string address_in_vip_network(const std::string& vip, const MachineFacts& machine);
// What speaks against a machine as a node of a pair, a sentence each.
std::vector<std::string> machine_blockers(const std::string& vip, const MachineFacts& machine);
// What speaks against the pair, a sentence each: all of it is said at once. `first_config` are the
// settings in force on the first node: the second one gets what both need. `discard`: what the
// second one holds may be deleted.
std::vector<std::string> pair_blockers(const std::string& vip, const MachineFacts& first,
                                       const MachineFacts& second, bool discard);
// For machines against which nothing speaks. The error says which setting does not fit a pair.
// `router_id` is the VRRP router id of a running pair, or 0 for the default.
Result<PairPlan> pair_plan(const std::string& vip, const MachineFacts& first,
                           const MachineFacts& second, const Config& first_config,
                           std::uint32_t router_id = 0);

// What speaks against a machine as a follower of the pair of `first` and `other_node`.
std::vector<std::string> follower_blockers(const MachineFacts& first, const std::string& other_node,
                                           const MachineFacts& follower, bool discard);
// Where a follower finds the pair, HOST:PORT each. `host` is the address of the leading node
// `first` that it has used. If only that node has it, the address of the other one is added.
// `config`: the settings of `first`.
std::vector<std::string> followed_addresses(const std::string& host, std::uint16_t port,
                                            const MachineFacts& first, const Config& config);
// The kPairConf of a follower: listeners, users and limits as the pair has them. The error says
// which setting does not fit.
Result<std::string> follower_settings(const std::string& node,
                                      const std::vector<std::string>& followed,
                                      const Config& config);

// The settings that the inviting machine sends to the joining one, which writes them as root.
struct OfferedSettings {
  Config config;                   // Only the offered settings.
  std::string text;                // kPairConf
  std::vector<std::string> files;  // The paths of the files that may come with the settings.
};
// Accepts only the settings that pair_plan() and follower_settings() write, and only files below
// /etc/tandemq that no program reads as its own configuration. The error names the first other one.
Result<OfferedSettings> parse_offered_settings(const std::string& text);
// Returns kKeepalivedConf for the machine `own` from the addresses in `offered`. Fails unless they
// are IP addresses that fit this machine.
Result<std::string> offered_keepalived(const Config& offered, const MachineFacts& own,
                                       std::uint32_t router_id);

// The settings of a node that gets another second node: `before` with the addresses of `fresh`.
std::string with_addresses_of(const std::string& fresh, const std::string& before);
// Those of a node that becomes part of a new pair: `fresh`, and what `before` has besides.
std::string with_rest_of(const std::string& before, const std::string& fresh);
// Those of a node that is alone again: its listeners, users and metrics stay.
std::string without_pair(const std::string& before);

}  // namespace tandemq
