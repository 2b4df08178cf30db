// The replication.* and follower.* settings for the links to other nodes. Plain values, owned by a
// Config. options/option_table.cpp describes each one.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// How far a message must get towards the standby before it is acknowledged.
enum class ReplicationMode : std::uint8_t { async, received, written, flushed };

struct ReplicationConfig {
  // The HOST:PORT of both nodes, or empty. load_config() derives `listen` and `peer` from them.
  std::vector<std::string> nodes;
  std::string listen;                        // This node's HOST:PORT; empty on a single node.
  std::string peer;                          // The other node's HOST:PORT; empty on a single node.
  std::vector<std::string> fallback_listen;  // Additional addresses of this node.
  std::vector<std::string> fallback_peer;    // Additional addresses of the other node.
  ReplicationMode mode = ReplicationMode::written;
  std::string secret_file;  // A file with the shared secret on its first line.
  bool encrypt = true;      // Whether the link uses TLS, with the secret or the files below.
  std::string tls_cert;     // The paths of three PEM files; all or none are set.
  std::string tls_key;
  std::string tls_ca;
  Milliseconds timeout = 2s;                 // The silence after which the peer counts as lost.
  Milliseconds heartbeat_interval = 100ms;   // The interval between an idle primary's heartbeats.
  std::uint64_t max_lag_bytes = 16'777'216;  // The lag in async mode that slows publishers.
  std::uint64_t log_keep_bytes = 1'073'741'824;  // The WAL kept for a standby to catch up.
  std::uint64_t full_sync_bytes_per_s = 0;       // 0 means no limit.
};

// A follower is a node at another site. It receives committed records, and becomes a primary only
// when an operator promotes it.
struct FollowerConfig {
  std::string listen;  // The HOST:PORT on which the primary accepts followers; may be empty.
  std::vector<std::string> of;  // On a follower, the `listen` addresses of the pair.
  std::string key_file;         // If empty, the key is derived from replication.secret_file.
};

}  // namespace tandemq
