// Config: all settings as one tree of plain structs, units in the names. config/options/options.cpp
// fills it; every other layer reads the struct it is given at construction. No logic here beyond
// defaults. Each section has a header of its own. Include only that where one section is enough,
// and declare `struct Config;` in a header that only takes a reference.
#pragma once

#include "config/audit_config.hpp"
#include "config/auth_config.hpp"
#include "config/failover_config.hpp"
#include "config/limits_config.hpp"
#include "config/listeners/listener_config.hpp"
#include "config/mqtt_config.hpp"
#include "config/replication_config.hpp"
#include "config/rules_config.hpp"
#include "config/store_config.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kNodeIdSizeMax = 32;

struct Config {
  std::vector<ListenerConfig> listeners;  // Empty in the file: mqtt://127.0.0.1:1883.
  std::string data_dir = "/var/lib/tandemq";
  std::string node_id;                 // Empty in the file: see set_default_node_id().
  std::string cluster_id = "tandemq";  // The same on both nodes, and on no others.
  std::string log_level = "info";      // trace | debug | info | warn | error
  std::string threads_net = "auto";    // See parse_net_threads().
  bool threads_net_always = false;
  std::string admin_socket = "/run/tandemq/admin.sock";
  std::string admin_http = "127.0.0.1:9883";  // HOST:PORT; empty: none.
  std::string admin_http_token_file;          // Its first line; empty: no token is needed.
  std::string admin_group = "tandemq";        // Of the socket; empty: that of the process.
  std::string bridge_file;                    // Empty: there are no bridges.
  std::vector<AckRule> acks;
  std::vector<QueueFullRule> queue_full_rules;  // Before limits.queue_full.
  std::vector<TrustRule> trust_rules;
  AuthConfig auth;
  AuditConfig audit;
  LimitsConfig limits;
  MqttConfig mqtt;
  StoreConfig store;
  MemoryConfig memory;
  ReplicationConfig replication;
  FollowerConfig follower;
  FailoverConfig failover;
  WitnessConfig witness;
};

// Whether it has another node, in its pair or at another site: it is more than a broker alone.
inline bool has_remote_node(const Config& config) {
  return !config.replication.peer.empty() || !config.follower.of.empty();
}

}  // namespace tandemq
