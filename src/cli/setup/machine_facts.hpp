// MachineFacts: what a machine says of itself before it becomes a node of a pair, as plain values.
// The two machines exchange them; pair_plan judges them. Collected by collect_machine_facts().
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "cli/client.hpp"
#include "cli/setup/network.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct MachineFacts {
  std::string node;     // Its node.id in the pair.
  std::string version;  // Of tandemq.
  std::int64_t clock_ms = 0;
  std::vector<NetworkAddress> addresses;
  std::vector<std::string> gateways;  // Of its default routes, those that answer a ping.
  std::uint64_t sessions = 0;         // What its broker holds;
  std::uint64_t messages = 0;         // the retained ones, too.
  // replication.peer in force, or follower.of. Empty: it is in no pair.
  std::string peer;
  bool has_keepalived = true;
  std::vector<std::string> blockers;  // Problems to fix on this machine first, as sentences.
};

Json to_json(const MachineFacts& facts);
Result<MachineFacts> parse_machine_facts(const Json& object);

// `node` empty: the name of the host. `ports` are those that the pair will use.
MachineFacts collect_machine_facts(const AdminClient& client, const std::string& node,
                                   const std::vector<std::uint16_t>& ports);
// Waits half a second. As failover.gateway, a router that does not answer would block a takeover.
bool responds_to_ping(const std::string& address);
// Whether another machine of the network has this address already. IPv4 only; waits half a second.
bool is_address_taken(const std::string& address);

}  // namespace tandemq
