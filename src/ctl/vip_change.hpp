// vip_change: adds a virtual IP address to the files of a node, or removes one. Only the lines of
// the addresses change, so the operator's other edits stay. Pure.
#pragma once

#include "base/result.hpp"
#include "ctl/network.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct VipFiles {
  std::string pair_conf;  // Has the line vip.address.
  std::string keepalived_conf;
  bool operator==(const VipFiles&) const = default;
};

// Returns whether vip.address lists the address. Prefixes are not compared.
bool lists_vip(const std::string& vip_address, const std::string& address);

// Both return the files unchanged if there is nothing to do, and complete a change that reached
// only one file. `here`: the addresses of this machine, which give the default prefix.
Result<VipFiles> with_vip(const VipFiles& files, const std::string& address,
                          const std::vector<NetworkAddress>& here);
Result<VipFiles> without_vip(const VipFiles& files, const std::string& address);

}  // namespace tandemq
