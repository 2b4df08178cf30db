// The failover.*, heartbeat.*, vip.* and witness.* settings, which decide which node is the
// primary. Plain values, owned by a Config. options/option_table.cpp describes each one.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// The condition that a node must meet before it takes over or continues alone. `automatic` means
// `gateway` if any gateways are set, and `heartbeat` otherwise.
enum class FailoverPolicy : std::uint8_t { automatic, heartbeat, gateway, fence, manual };

struct FailoverConfig {
  FailoverPolicy policy = FailoverPolicy::automatic;
  std::vector<std::string> gateways;  // IP addresses that are pinged to test the network.
  std::string fence_command;          // A program and its arguments.
  bool relay = false;           // Whether the standby passes client connections on to the primary.
  bool probe_ports = true;      // Whether the nodes probe each other's client ports.
  Seconds start_alone_after{};  // 0: a node in doubt waits for its peer or the operator.
  Milliseconds heartbeat_timeout = 500ms;  // The silence after which the primary counts as lost.
  std::string heartbeat_listen;            // The local UDP HOST:PORT; empty without a second path.
  std::string heartbeat_peer;              // The other node's UDP HOST:PORT.
  std::string vip_role_file;               // Empty without keepalived.
  std::string vip_claim_file;
  std::string vip_kubernetes_service;  // The name of a Service; empty outside Kubernetes.
  std::string vip_address;  // One or more addresses, each with an optional prefix length.
  std::string vip_command;  // A command run with "take", "release" or "check", and the addresses.
  Seconds vip_check_interval{};  // 0: vip_command is never run with "check".
};

// Returns whether vip.command alone moves the virtual IP, without keepalived.
inline bool has_floating_address(const FailoverConfig& config) {
  return !config.vip_command.empty() && config.vip_role_file.empty();
}

// The third party that makes failover safe in any network partition.
struct WitnessConfig {
  std::string address;  // HOST:PORT/NAME of a built-in witness; see witness_address.hpp.
  std::string listen;   // If set, this process is a built-in witness, and not a broker.
  std::string keys_dir = "/etc/tandemq/witness";
  std::vector<std::string> etcd;  // The URLs of one etcd cluster; empty without etcd.
  std::string etcd_user;
  std::string etcd_password_file;  // A file with the password on its first line.
  std::string etcd_ca;             // The path of a PEM file; empty for the system's CAs.
  std::string etcd_cert;           // The path of a PEM file; set together with etcd_key.
  std::string etcd_key;
  std::string kubernetes_lease;  // The name of a Lease, as the alternative to etcd.
};

}  // namespace tandemq
