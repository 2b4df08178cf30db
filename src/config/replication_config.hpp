// The settings replication.* and follower.*: the links to other nodes.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

// What an acknowledgement waits for. See etc/tandemq.conf.
enum class ReplicationMode : std::uint8_t { async, received, written, flushed };

struct ReplicationConfig {
  std::string listen;  // host:port; empty: no standby can connect.
  std::string peer;    // host:port of the other node; empty: this node is alone, and primary.
  std::vector<std::string> fallback_listen;  // Further addresses of this node,
  std::vector<std::string> fallback_peer;    // and of the other one.
  ReplicationMode mode = ReplicationMode::written;
  std::string secret_file;  // Its first line; both nodes have the same.
  bool encrypt = true;      // With a key that follows from the secret, or with certificates:
  std::string tls_cert;     // PEM, all three or none.
  std::string tls_key;
  std::string tls_ca;
  Milliseconds timeout = 2s;                 // Without an answer the peer is lost.
  Milliseconds heartbeat_interval = 100ms;   // A primary that has nothing else to say says this.
  std::uint64_t max_lag_bytes = 16'777'216;  // Of a standby in async; then publishers are slowed.
  std::uint64_t log_keep_bytes = 1'073'741'824;  // Kept for a standby that catches up.
  std::uint64_t full_sync_bytes_per_s = 0;       // Of a full sync; 0: no limit.
};

// Followers at other sites get what is committed, and lead only when an operator promotes them.
struct FollowerConfig {
  std::string listen;           // host:port, while this node leads; empty: there are none.
  std::vector<std::string> of;  // This node is one: the `listen` of both nodes that it follows.
  std::string key_file;         // Empty: the key is derived from replication.secret_file.
};

}  // namespace tandemq
