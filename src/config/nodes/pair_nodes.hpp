// replication.nodes names both nodes of a pair, so that they can share one configuration. The
// functions here validate the list, and turn it into the replication.listen and replication.peer
// of one node. They are pure: config/files.hpp supplies the facts about the machine. Any thread.
#pragma once

#include "base/ip_address.hpp"
#include "base/result.hpp"
#include "config/replication_config.hpp"

#include <functional>
#include <string>
#include <vector>

namespace tandemq {

// The names and addresses by which a node finds itself in replication.nodes.
struct NodeNames {
  std::string node_id;  // Empty if node.id is not set.
  std::string host_name;
  std::string stored_node_id;  // The node.id in data.dir; empty if there is none.
  std::vector<IpAddress> addresses;
  // Returns the addresses of a host name. It is called only if nothing else identifies the node.
  std::function<std::vector<IpAddress>(const std::string& host)> resolve;
};

// Fails unless replication.nodes is empty, or has two different addresses that agree with
// replication.listen and replication.peer.
Result<void> check_pair_nodes(const ReplicationConfig& config);

// Fills in replication.listen and replication.peer from a list that check_pair_nodes() accepts and
// that is not empty. The first of these that matches an entry decides: those two settings, node.id,
// the host name, the stored node.id, an own IP address, a name that resolves to one. Fails if that
// matches both entries, or if nothing matches.
Result<void> apply_pair_nodes(ReplicationConfig& config, const NodeNames& names);

// Returns whether this node is the first of replication.nodes. Call apply_pair_nodes() before.
bool is_first_node(const ReplicationConfig& config);

// Returns the IPv6 wildcard address, as HOST:PORT, on which a node listens in addition because
// replication.nodes gives it a name. Returns an empty text for any other node.
std::string ipv6_listen_address(const ReplicationConfig& config);

}  // namespace tandemq
