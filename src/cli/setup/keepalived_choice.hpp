// Chooses the values for a node's keepalived.conf from its settings, the operator's options and the
// machine's addresses. Clients are assumed to arrive on the interface that is in the virtual IP's
// network. Pure.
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

// The operator's options. An empty value or 0 means that the option was not given.
struct KeepalivedOptions {
  std::string interface = {};
  std::string local_ip = {};
  std::string peer_ip = {};
  std::uint32_t router_id = 0;  // The default is the last byte of the first virtual address.
};

// Returns the virtual_router_id of the instance that tracks `role_file`, or 0 if there is none.
std::uint32_t router_id_in(std::string_view keepalived_conf, const std::string& role_file);

// Returns the values for keepalived.conf. `here` are this machine's addresses. The error names the
// setting or option that is missing.
Result<KeepalivedConfig> choose_keepalived_config(const Config& config,
                                                  const KeepalivedOptions& options,
                                                  const std::vector<NetworkAddress>& here);

}  // namespace tandemq
