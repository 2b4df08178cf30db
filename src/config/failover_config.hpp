// The settings failover.*, heartbeat.*, vip.* and witness.*: which node leads.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// What a node asks for before it takes over, or goes on alone. See etc/tandemq.conf. `automatic` is
// gateway if there are gateways, else heartbeat.
enum class FailoverPolicy : std::uint8_t { automatic, heartbeat, gateway, fence, manual };

struct FailoverConfig {
  FailoverPolicy policy = FailoverPolicy::automatic;
  std::vector<std::string> gateways;  // Addresses that answer while this machine has a network.
  std::string fence_command;          // A program and its arguments.
  Milliseconds heartbeat_timeout = 500ms;  // A primary that is silent for this long counts as lost.
  std::string heartbeat_listen;            // host:port of UDP; empty: there is no second path.
  std::string heartbeat_peer;              // The same of the other node.
  std::string vip_role_file;               // For keepalived; empty: there is none.
  std::string vip_claim_file;
  std::string vip_address;  // With or without its prefix.
  std::string vip_command;  // Run with "take ADDRESS" or "release ADDRESS".
};

// The third place, which makes failover safe in every partition.
struct WitnessConfig {
  std::vector<std::string> etcd;  // URLs of one cluster of etcd; empty: there is no witness.
  std::string etcd_user;
  std::string etcd_password_file;  // Its first line.
  std::string etcd_ca;             // PEM; empty: the authorities that this machine trusts.
  std::string etcd_cert;           // PEM, both or none.
  std::string etcd_key;
};

}  // namespace tandemq
