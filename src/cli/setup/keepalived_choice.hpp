// choose_keepalived_config: what the keepalived.conf of a node says, from its settings, from what
// the operator has added, and from the addresses of the machine: clients come in where the network
// of the virtual IP is. Pure.
#pragma once

#include "base/result.hpp"
#include "cli/setup/network.hpp"
#include "failover/vip/keepalived_config.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Config;

// What the operator has said; empty or 0: nothing.
struct KeepalivedOptions {
  std::string interface = {};
  std::string local_ip = {};
  std::string peer_ip = {};
  std::uint32_t router_id = 0;  // The default is the last byte of the first virtual address.
};

// Returns the virtual_router_id of the instance that tracks `role_file`, or 0 if there is none.
std::uint32_t router_id_in(std::string_view keepalived_conf, const std::string& role_file);

// The error says which key or option is missing.
Result<KeepalivedConfig> choose_keepalived_config(const Config& config,
                                                  const KeepalivedOptions& options,
                                                  const std::vector<NetworkAddress>& here);

}  // namespace tandemq
