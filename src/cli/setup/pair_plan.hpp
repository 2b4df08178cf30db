// src/cli/setup has the commands that create a pair and change it: `pair`, `vip`, `witness`,
// `site`, `tls issue` and `keepalived-config`. Each command first computes the new files in a pure
// planning unit, and then applies them in a way that can be undone or repeated. So the plans are
// tested without machines, and an interrupted command does no harm. Most commands run as root, and
// validate whatever the broker or another machine sends.
//
// This unit computes the files that turn two machines and a virtual IP into a pair, and the
// settings of a follower at another site. `pair create` installs the files on both machines, and
// `pair create --plan` prints them for tools such as Ansible. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/machine_facts.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

inline constexpr std::uint16_t kMqttPort = 1883;
inline constexpr std::uint16_t kMqttTlsPort = 8883;
inline constexpr std::uint16_t kPairPort = 7400;      // For `pair join`, then for replication.
inline constexpr std::uint16_t kReplacePort = 7401;   // For `pair join` with a running pair.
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

// Returns the ports that a pair uses on each machine.
std::vector<std::uint16_t> pair_ports();

struct PairPlan {
  struct Node {
    std::string address;     // The node's address for replication.
    std::string settings;    // The content of kPairConf.
    std::string keepalived;  // The content of kKeepalivedConf; empty without keepalived.
  };
  std::string vip;  // The virtual IP without its prefix length; empty if there is none.
  Node first;       // The node that has the data and becomes the primary.
  Node second;
  std::string notice{};  // Why a new pair does not get replication.mode = flushed; usually empty.
};

// Returns the machine's own address in the virtual IP's network, or an empty string.
std::string address_in_vip_network(const std::string& vip, const MachineFacts& machine);
// Returns the blockers that the machine has reported itself, each with its name.
std::vector<std::string> own_blockers(const MachineFacts& machine);
// Returns the reasons why `second` cannot join `first`, as a node or as a follower.
std::vector<std::string> joining_blockers(const MachineFacts& first, const MachineFacts& second,
                                          bool discard);
// Returns a message for each reason why the machine cannot be a node of a pair with keepalived.
std::vector<std::string> machine_blockers(const std::string& vip, const MachineFacts& machine);
// Returns a message for each reason why the two machines cannot form a pair. With `discard`, data
// on the second machine are no such reason.
std::vector<std::string> pair_blockers(const std::string& vip, const MachineFacts& first,
                                       const MachineFacts& second, bool discard);
// Returns the files for two machines that have no blockers. `first_config` is the first node's
// configuration, whose shared settings the second node gets. `router_id` is the VRRP router id of a
// running pair, or 0 for the default. The error names a setting that does not suit a pair.
Result<PairPlan> pair_plan(const std::string& vip, const MachineFacts& first,
                           const MachineFacts& second, const Config& first_config,
                           std::uint32_t router_id = 0);
// Returns the settings, without any vip.* or gateway, of two nodes that replicate between the
// addresses `own` and `other`. `vip` is their floating address, if any. Fails like pair_plan().
Result<PairPlan> plan_without_keepalived(const std::string& vip, const MachineFacts& first,
                                         const NetworkAddress& own, const MachineFacts& second,
                                         const NetworkAddress& other, const Config& first_config);

// Returns a message for each reason why the machine cannot follow the pair of `first` and
// `other_node`.
std::vector<std::string> follower_blockers(const MachineFacts& first, const std::string& other_node,
                                           const MachineFacts& follower, bool discard);
// Returns the HOST:PORT addresses at which a follower reaches the pair. `host` is the address at
// which it reached the primary `first`, whose settings are `config`. If that is the primary's own
// address and not a virtual IP, the other node's address is added.
std::vector<std::string> followed_addresses(const std::string& host, std::uint16_t port,
                                            const MachineFacts& first, const Config& config);
// Returns the content of 50-pair.conf for the follower `node`: the `followed` addresses, and the
// listeners, users and limits from the pair's `config`. The error names a setting that cannot be
// copied.
Result<std::string> follower_settings(const std::string& node,
                                      const std::vector<std::string>& followed,
                                      const Config& config);

// The settings that the inviting machine sends to the joining one, which writes them as root.
struct OfferedSettings {
  Config config;                   // Only the offered settings.
  std::string text;                // The content for kPairConf.
  std::vector<std::string> files;  // The paths of the files that may come with the settings.
};
// Parses offered settings. Accepts only the settings that route_plan() and follower_settings()
// write, and only files below /etc/tandemq that no program reads as its own configuration. The
// error names the first one that is not allowed.
Result<OfferedSettings> parse_offered_settings(const std::string& text);
// Returns the content of keepalived.conf for the machine `own`, from the virtual IP and the peer in
// `offered`. Fails if either is malformed, or `own` has no address in the virtual IP's network.
Result<std::string> offered_keepalived(const Config& offered, const MachineFacts& own,
                                       std::uint32_t router_id);

// Returns the settings text `before` with its address lines replaced by those of `fresh`, for a
// node whose peer is replaced.
std::string with_addresses_of(const std::string& fresh, const std::string& before);
// Returns the settings text `fresh`, followed by the lines of `before` that neither belong to the
// old pair nor are overridden by `fresh`. For a node that forms a new pair.
std::string with_rest_of(const std::string& before, const std::string& fresh);
// Returns `before` without the pair's settings, for a node that leaves. Its listeners, users and
// metrics stay.
std::string without_pair(const std::string& before);

}  // namespace tandemq
