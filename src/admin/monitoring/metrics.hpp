// src/admin/monitoring turns a node's state into output for other systems: metrics, health checks
// and the audit trail. It works on plain copies of that state, so the core
// thread does none of the slow formatting.
//
// metrics: formats the statistics for Prometheus; docs/reference/metrics.md explains each one.
// Pure; any thread.
#pragma once

#include "alert/alert.hpp"
#include "base/time.hpp"
#include "bridge/bridge_link.hpp"
#include "core/commit_timings.hpp"
#include "diagnostics/inspect.hpp"
#include "net/net_stats.hpp"
#include "pair/node_status.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct PeerStats {
  bool connected = false;
  bool in_sync = false;
  std::uint64_t lag_records = 0;
  std::optional<std::uint64_t> lag_bytes{};       // Only on a primary.
  std::optional<Milliseconds> lag_time{};         // Only on a primary.
  std::optional<Milliseconds> primary_silence{};  // Only on a standby that has had a primary.
  std::optional<Milliseconds> second_path_age{};  // Unset before the first heartbeat on it.
  std::optional<bool> witness_up{};               // Unset without a witness.
  std::optional<bool> witness_writable{};         // Unset without a witness.
  std::optional<Milliseconds> witness_age{};      // Unset before its first response.
  std::optional<bool> gateway_up{};               // Unset without failover.gateway.
  bool would_serve = false;                       // True if it would serve if the peer died now.
  std::uint64_t different_settings = 0;
  bool has_second_path = false;
  bool standby_ready = false;     // See failover::Verdict::is_standby_fit().
  bool primary_reachable = true;  // See failover::Verdict::unreachable.
};

// The number of connected followers, and the largest lag among all followers.
struct FollowersStats {
  std::uint64_t connected = 0;
  std::uint64_t lag_records = 0;
  std::uint64_t lag_bytes = 0;
  Milliseconds lag_time{};
};

// A bridge's status, and its queue for the other site.
struct BridgeReport {
  BridgeStatus status;
  std::uint64_t queued = 0;
  std::uint64_t queued_bytes = 0;
  std::uint64_t refused_kept = 0;  // Refused messages that are kept for an operator.
  std::uint64_t duplicates = 0;    // Received messages that this broker already had.
};

// Values that only the core thread has.
struct CoreStats {
  bool leads = false;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;
  std::uint64_t role_changes = 0;             // Role changes since the process started.
  std::uint64_t failovers = 0;                // Those of them that made it the primary.
  std::optional<PeerStats> peer{};            // Unset if no peer is configured.
  std::optional<FollowersStats> followers{};  // Only on a primary with follower.listen.
  std::optional<StatusReport> broker{};       // Only on a primary.
  NetStats net{};
  std::uint64_t near_misses = 0;  // See failover::RoleCounts.
  bool store_damaged = false;
  std::optional<Milliseconds> scrubbed_ago{};  // Unset before the first completed scrub.
  Milliseconds disk_stalled_for{};
  std::optional<RelayStats> relay{};  // See PairStatus::relay.
  std::vector<AlertChannelStatus> alert_channels{};
  std::uint64_t set_aside_messages = 0;      // See DivergedService::open_messages().
  std::vector<BridgeReport> idle_bridges{};  // On a standby, the bridges with only their names.
  Problems::Counts own_problems{};           // On a standby, the open problems of its machine.
};

struct NodeStats {
  std::string version;
  std::string node_id;
  std::string cluster_id;
  std::string mode;    // replication.mode
  std::string policy;  // failover.policy
  std::uint64_t resident_bytes = 0;
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_low_bytes = 0;
  std::optional<CoreStats> core{};  // Unset if the core thread does not respond.
  std::uint64_t audit_lines = 0;
  std::uint64_t audit_lost = 0;
  std::vector<BridgeReport> bridges{};
};

// Returns the statistics that NodeStatus contains. The caller fills in the rest.
CoreStats core_stats(const NodeStatus& status);

// Returns the body of /metrics, in the Prometheus text format.
std::string metrics_text(const NodeStats& node, const CommitTimings& timings);

}  // namespace tandemq
