// metrics: what a node knows of itself as the text that Prometheus reads. docs/METRICS.md says what
// each of them means. Pure: plain values in, text out; any thread.
#pragma once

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
  std::optional<Milliseconds> second_path_age{};  // None: nothing has come on it.
  std::optional<bool> witness_up{};               // None: there is no witness.
  std::optional<bool> witness_writable{};         // The same.
  std::optional<Milliseconds> witness_age{};      // None: it has never answered.
  std::optional<bool> gateway_up{};               // None: no policy asks for gateways.
  bool would_serve = false;                       // If the other node died now.
  std::uint64_t different_settings = 0;
  bool has_second_path = false;
  bool standby_ready = false;  // See failover::Verdict::is_standby_fit().
};

// Of all followers at other sites the one that lacks most.
struct FollowersStats {
  std::uint64_t connected = 0;
  std::uint64_t lag_records = 0;
  std::uint64_t lag_bytes = 0;
  Milliseconds lag_time{};
};

// A bridge, and what waits for its other site.
struct BridgeReport {
  BridgeStatus status;
  std::uint64_t queued = 0;
  std::uint64_t queued_bytes = 0;
  std::uint64_t refused_kept = 0;  // By the other site, until an operator decides.
  std::uint64_t duplicates = 0;    // That it has brought, and this broker had already.
};

// Values that only the core thread has.
struct CoreStats {
  bool leads = false;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;
  std::uint64_t role_changes = 0;             // Of this process,
  std::uint64_t failovers = 0;                // and those by which it came to lead.
  std::optional<PeerStats> peer{};            // None: the node is alone by its settings.
  std::optional<FollowersStats> followers{};  // Of a node that leads, with follower.listen.
  std::optional<StatusReport> broker{};       // Of a node that leads.
  NetStats net{};
  std::uint64_t near_misses = 0;  // See failover::RoleCounts.
  bool store_damaged = false;
  std::optional<Milliseconds> scrubbed_ago{};  // None: no scrub has completed yet.
  Milliseconds disk_stalled_for{};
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
  std::optional<CoreStats> core{};             // None: the core thread does not answer.
  std::optional<std::uint64_t> audit_lines{};  // None: there is no audit trail.
  std::uint64_t audit_lost = 0;
  std::vector<BridgeReport> bridges{};
};

// Those that the status of the node has.
CoreStats core_stats(const NodeStatus& status);

std::string metrics_text(const NodeStats& node, const CommitTimings& timings);

}  // namespace tandemq
