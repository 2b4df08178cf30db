// Samples keeps a node's stats at ten-second intervals for 24 hours, for the chart in the web
// console and `tandemqctl history`. The primary records them and sends them to its standby, so the
// chart continues after a failover. It takes at most 0.5 MB, and measures nothing itself. Part of
// ClientNotes; core thread.
#pragma once

#include "base/histogram.hpp"
#include "base/time.hpp"
#include "base/wire.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

class Samples {
 public:
  static constexpr Milliseconds kInterval = 10s;
  static constexpr std::size_t kKept = 8'640;  // The samples of 24 hours.

  // The JSON key of each value, in the order of Sample::values.
  static constexpr std::array<std::string_view, 12> kNames = {
      "connections",  "connects_per_s", "received_per_s",  "sent_per_s",
      "queued",       "deepest_queue",  "dropped_per_s",   "commit_p99_ms",
      "fsync_p99_ms", "memory_bytes",   "disk_free_bytes", "lag_records"};
  struct Sample {
    Instant at;
    std::array<float, kNames.size()> values{};
    bool operator==(const Sample&) const = default;
  };

  // The raw values at one moment. A sample has the rate of each total, and the 99th percentile of
  // each histogram.
  struct Stats {
    std::uint64_t connections = 0;
    std::uint64_t connects = 0;  // A total since the start, as are the next two and `dropped`.
    std::uint64_t received = 0;
    std::uint64_t sent = 0;
    std::uint64_t queued = 0;
    std::uint64_t deepest_queue = 0;
    std::uint64_t dropped = 0;
    Histogram::Snapshot commit_ns;
    Histogram::Snapshot fsync_ns;
    std::uint64_t memory_bytes = 0;
    std::uint64_t disk_free_bytes = 0;
    std::uint64_t lag_records = 0;
  };

  [[nodiscard]] bool is_due(Instant now) const;
  // Adds a sample computed from these and the previous stats. The first call adds none.
  void record(Stats stats, Instant now);

  // Returns the samples from `since` on, oldest first. Merges neighbours until at most `count_max`
  // remain, using the maximum for latencies and the deepest queue, and otherwise the average.
  [[nodiscard]] std::vector<Sample> since(Instant since, std::size_t count_max) const;

  // Marks all samples as unsent, so that a new standby gets them.
  void share_all() { shared_ = Instant{}; }
  // Returns the next samples that the standby lacks, serialized in at most `bytes_max` bytes, and
  // marks them as sent. The result is empty if there are none.
  std::string take_unshared(std::size_t bytes_max);
  // Appends the result of the primary's take_unshared(). Skips samples that are not newer.
  void apply_shared(ByteView samples);

 private:
  void put(const Sample& sample);

  std::deque<Sample> samples_;
  std::optional<Stats> before_;
  Instant taken_at_;
  Instant shared_;
};

}  // namespace tandemq
