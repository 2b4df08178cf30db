// keepalived_config: generates the complete, commented keepalived.conf of one node.
// etc/keepalived.conf.a and .b are its output for the example addresses. Plain values; any thread.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

struct KeepalivedConfig {
  std::string node;          // node.id
  std::string interface;     // The interface that faces the clients.
  std::string own_address;   // This node's address on that interface.
  std::string peer_address;  // The other node's address.
  std::string vip;  // vip.address. At least one address must have the same family as the nodes'.
  std::uint32_t router_id = 0;  // 1 to 255, and unique for each pair in a network.
  std::string role_file;        // vip.role_file
  std::string claim_file;       // vip.claim_file
  // Whether keepalived runs mkdir for the directories of both files. Otherwise they must exist.
  bool creates_directories = true;
};

// Returns the line for a virtual address in keepalived.conf. An IPv6 address is marked deprecated,
// or the node's own connections would use it as their source, and hang when it moves.
std::string keepalived_address(const std::string& address);

// Returns the contents of keepalived.conf for `config`. The error names the invalid field and the
// allowed values.
Result<std::string> keepalived_config(const KeepalivedConfig& config);

}  // namespace tandemq
