// ClientRoute says how clients reach the primary of a pair: by a virtual IP that keepalived moves,
// by a floating address that vip.command moves, or through a load balancer. The functions here
// choose between pair_plan's checks and files for keepalived and those for the other two, whose
// machines need no common network. Pure.
#pragma once

#include "base/ip_address.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/setup/machine_facts.hpp"
#include "cli/setup/pair_plan.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct ClientRoute {
  std::string vip;                    // vip.address. Empty behind a load balancer.
  std::string command;                // vip.command. Empty unless the address floats.
  Seconds check_interval{};           // vip.check_interval_s
  std::vector<std::string> gateways;  // failover.gateway of a running pair without keepalived.
  // The rest is empty for a running pair, whose settings have these values already.
  bool relay = false;
  std::vector<std::string> witness;  // The URLs of etcd.
  bool adds_witness = false;         // `pair add witness` follows at once.
  std::string proxies;               // The value of the listeners' parameter `proxy`.
  std::vector<std::string> names;    // Further names for the certificate.

  [[nodiscard]] bool uses_keepalived() const { return !vip.empty() && command.empty(); }
};

// Returns the paths of the scripts that come with tandemq, which are in the directory `scripts`.
std::vector<std::string> shipped_commands(const std::string& scripts);
// Returns the vip.command for a value of --move-with: the name of a cloud, or a command.
Result<std::string> move_command(const std::string& move_with, const std::string& scripts);
// Parses the arguments of `pair create` on a machine with the settings `config`. The error names
// the option to add or to leave out.
Result<ClientRoute> parse_client_route(const Json& arguments, const Config& config,
                                       const std::string& scripts);
// Returns the route of a running pair, for `pair add node`.
ClientRoute client_route_of(const Config& config);

// Returns the address of `first` to show for `pair join`, or an empty string if it has none.
std::string inviting_address(const ClientRoute& route, const MachineFacts& first,
                             const Config& config);
// Returns a message for each reason why `first` cannot invite another machine.
std::vector<std::string> route_blockers(const ClientRoute& route, const MachineFacts& first);
// Returns a message for each reason why the two machines cannot form a pair. `link` is the
// connection of `pair join`, as `first` sees it. With `discard`, data on `second` are no reason.
std::vector<std::string> route_blockers(const ClientRoute& route, const MachineFacts& first,
                                        const MachineFacts& second, const FourTuple& link,
                                        bool discard);
// Returns the files for two machines that have no blockers, like pair_plan(). Without keepalived,
// the nodes replicate between the two addresses of `link`.
Result<PairPlan> route_plan(const ClientRoute& route, const MachineFacts& first,
                            const MachineFacts& second, const FourTuple& link,
                            const Config& first_config, std::uint32_t router_id);

}  // namespace tandemq
