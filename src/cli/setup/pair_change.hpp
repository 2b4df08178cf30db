// pair_change: plans the changes of `tandemqctl pair set` for one machine. Only the lines of the
// changed settings are replaced, so the operator's other edits stay. A plan for files that already
// have the change leaves them as they are. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/network.hpp"
#include "config/config.hpp"

#include <map>
#include <string>
#include <vector>

namespace tandemq {

struct NodeFiles {
  std::string pair_conf;        // kPairConf
  std::string keepalived_conf;  // kKeepalivedConf
  bool operator==(const NodeFiles&) const = default;
};

// The values by key. A key without values is deleted.
using SettingValues = std::map<std::string, std::vector<std::string>>;

// Replaces the lines of these keys. A key that the text lacks is appended.
std::string with_settings(const std::string& text, const SettingValues& values);
// Returns the values that are in force for a key, in the form of SettingValues.
std::vector<std::string> values_in(const Config& config, const std::string& key);

struct AddressChange {
  SettingValues settings;
  std::string keepalived_conf;
};
// Gives this node (`is_own`) or the other one a new address in one of the networks that the pair
// uses. `here`: the addresses of this machine. This node goes on listening on its old address while
// the machine has it, because a refused connection would show the peer that this process is dead.
Result<AddressChange> plan_address(const Config& config, const std::string& keepalived_conf,
                                   bool is_own, const std::string& address,
                                   const std::vector<NetworkAddress>& here);

// Moves replication into `network`, ADDRESS/BITS. The old addresses become the fallback, and the
// second path unless that is in a third network. `peer`: the other node's address in `network`;
// empty if the settings have it.
Result<SettingValues> plan_network(const Config& config, const std::string& network,
                                   const std::string& peer,
                                   const std::vector<NetworkAddress>& here);

// Whether an address can be a gateway: it belongs to one machine that is not a node of the pair.
bool is_third_machine(const std::string& address, const Config& config,
                      const std::string& keepalived_conf, const std::vector<NetworkAddress>& here);

}  // namespace tandemq
