// MachineFacts describes a machine that is about to join a pair, as plain values. The two machines
// exchange their facts, and pair_plan checks them. The functions block the main thread.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/setup/network.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// A disk is too slow for replication.mode = flushed if even its fastest sync takes this long. A
// commit may wait for two syncs, so the problem slow_commit would never end.
inline constexpr Milliseconds kSlowDiskSync = 50ms;

struct MachineFacts {
  std::string node;     // The machine's node.id in the pair.
  std::string version;  // The version of tandemq.
  std::int64_t clock_ms = 0;
  std::vector<NetworkAddress> addresses;
  std::vector<std::string> gateways;  // The default gateways that respond to a ping.
  std::uint64_t sessions = 0;         // The number of sessions in its broker.
  std::uint64_t messages = 0;         // The number of retained messages in its broker.
  // The broker's replication.peer or follower.of; empty if the machine is in no pair.
  std::string peer;
  std::string mode;          // The replication.mode that its files set; empty if they set none.
  std::int64_t sync_ms = 0;  // The fastest sync in its data.dir; 0 if none was measured.
  bool has_keepalived = true;
  std::vector<std::string> blockers;  // A message for each problem to fix on this machine.
};

Json to_json(const MachineFacts& facts);
// Parses the output of to_json(). Fails if a member is missing or has the wrong type.
Result<MachineFacts> parse_machine_facts(const Json& object);

// Returns the facts of this machine. An empty `node` stands for the host's name. Each of `ports`
// that another program uses becomes a blocker. Takes five seconds if the disk is slow.
MachineFacts collect_machine_facts(const AdminClient& client, const std::string& node,
                                   const std::vector<std::uint16_t>& ports);
// Returns whether the address responds to a ping, which takes half a second. As failover.gateway, a
// router that does not respond would block a takeover.
bool responds_to_ping(const std::string& address);
// Returns whether another machine in the network has this address. Takes up to half a second. With
// IPv6, it finds only a machine that responds to pings.
bool is_address_taken(const std::string& address);

}  // namespace tandemq
