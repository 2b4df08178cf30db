// The statistics of a run, and their output. Also reads what the kernel counts for a
// process: CPU time of all its threads, and its memory. Owner: a scenario; one thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "tests/bench/settings.hpp"

namespace tandemq {

struct CpuTime {
  double user_s = 0;
  double system_s = 0;
};

struct Memory {
  std::int64_t rss_bytes = 0;
  std::int64_t pss_bytes = 0;
  std::int64_t private_dirty_bytes = 0;
};

struct DiskUse {
  std::uint64_t syncs = 0;          // The broker's calls of fsync and fdatasync.
  std::uint64_t written_bytes = 0;  // The writes of all processes to the block device.
};

struct TrafficStats {
  std::uint64_t sent_count = 0;  // While measured; so are delivered_count and the CPU times.
  std::uint64_t delivered_count = 0;
  double elapsed_s = 0;
  CpuTime broker;
  CpuTime load;
  DiskUse disk;
  std::vector<std::int64_t>
      pubacks_ns;  // From PUBLISH to PUBACK, at a fixed rate or of one client.
  std::vector<std::int64_t> latencies_ns;  // One for each measured delivery of `latency`.
  // Counts for the whole run, including the warm-up.
  std::uint64_t lost_count = 0;
  std::uint64_t repeated_count = 0;
  std::uint64_t unacknowledged_count = 0;
};

struct CommitStats {
  std::vector<std::int64_t> sync_ns;    // The time for a small write and its fdatasync.
  std::vector<std::int64_t> puback_ns;  // From PUBLISH to PUBACK.
};

struct BacklogStats {
  double publish_s = 0;
  double fetch_s = 0;
  std::int64_t rss_queued_max = 0;   // The broker's peak RSS in bytes while publishing.
  std::int64_t rss_drained_max = 0;  // The same while fetching.
  std::uint64_t received = 0;
  std::uint64_t lost = 0;
  std::uint64_t repeated = 0;  // Duplicate or out-of-order messages.
};

struct CrowdStats {
  std::uint32_t clients = 0;
  std::uint32_t lost = 0;      // Clients that were disconnected and should reconnect.
  std::uint32_t not_back = 0;  // Clients that had not reconnected by the deadline.
  double first_back_s = 0;     // The time from the fault to the first reconnection.
  double half_back_s = 0;
  double back_s = 0;                 // The last one.
  double dashboards_s = 0;           // The last dashboard.
  std::uint64_t tries = 0;           // Connection attempts after the fault.
  std::uint64_t thrown_out = 0;      // Connections that were served and closed by the broker.
  std::uint32_t wills = 0;           // Wills of clients that are gone.
  std::uint32_t wills_false = 0;     // Wills of clients that have reconnected.
  std::uint32_t wills_repeated = 0;  // Duplicate wills.
};

struct RecoveryStats {
  double make_s = 0;
  double open_s = 0;     // RocksDB.
  double recover_s = 0;  // Tables, log, State::check().
  std::uint64_t disk_bytes = 0;
  std::uint64_t memory_bytes = 0;  // Memory used by the recovered State and the store.
  std::uint64_t rows = 0;
  std::uint64_t records = 0;
};

struct IdleStats {
  std::uint32_t connections = 0;
  double elapsed_s = 0;  // To connect them all, one after the other.
  Memory before;
  Memory after;
};

std::int64_t monotonic_ns();
Result<CpuTime> cpu_time_of(std::uint32_t pid);  // No pid: zero.
CpuTime cpu_time_of_load();
Result<DiskUse> disk_use(const Settings& settings);  // Zero without --syncs.
Result<Memory> memory_of(std::uint32_t pid);
CpuTime operator-(const CpuTime& after, const CpuTime& before);

std::string report(const Settings& settings, TrafficStats stats);
std::string report(const Settings& settings, const IdleStats& stats);
std::string report(const Settings& settings, const RecoveryStats& stats);
std::string report(const Settings& settings, const BacklogStats& stats);
std::string report(const Settings& settings, CommitStats stats);
std::string report(const Settings& settings, const CrowdStats& stats);

}  // namespace tandemq
