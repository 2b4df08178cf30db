// The values for the charts of the web console and for `tandemqctl history`. The primary takes a
// Sample every ten seconds, and the timeline stores three samples in one Entry. Pure.
#pragma once

#include "base/histogram.hpp"
#include "base/time.hpp"
#include "storage/timeline/entry.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

namespace tandemq::timeline {

struct Sample {
  // The JSON key of each value. The order is stored, so new values go at the end.
  static constexpr std::array<std::string_view, 12> kNames = {
      "connections",  "connects_per_s", "received_per_s",  "sent_per_s",
      "queued",       "deepest_queue",  "dropped_per_s",   "commit_p99_ms",
      "fsync_p99_ms", "memory_bytes",   "disk_free_bytes", "lag_records"};

  Instant at{};            // The wall time at the end of the measurement.
  Milliseconds covered{};  // The length of the measurement.
  std::array<float, kNames.size()> values{};

  [[nodiscard]] std::uint64_t dropped() const;  // Returns the number of dropped messages.
};

// Computes samples from a node's stats, and measures nothing itself. Owned by Node; core thread.
class Sampler {
 public:
  static constexpr Milliseconds kInterval = 10s;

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

  [[nodiscard]] bool is_due(Instant now) const { return now - taken_at_ >= kInterval; }
  // Returns the sample between the previous stats and these, or nothing at the first call. `now` is
  // log time, and `wall` is the same moment in wall time.
  std::optional<Sample> take(Stats stats, Instant now, Instant wall);

 private:
  std::optional<Stats> before_;
  Instant taken_at_;
};

// Adds a sample to an entry that is new or has earlier samples. The values keep three decimals.
void append_sample(Entry& entry, const Sample& sample);
// Returns the samples of an entry, up to the first malformed one.
std::vector<Sample> samples_of(const Entry& entry);

struct ChartRow {
  Sample sample;  // The merged samples, with the time of the first one.
  Milliseconds
      gap{};  // The time without samples between the ends of the previous row and this one.
};

// Sorts the samples, removes repeats, and merges those of equally long periods if there are more
// than `rows_max`. A row has the maximum of the latencies and of the deepest queue, the minimum of
// the free disk space, and otherwise averages. A period without samples has no row.
std::vector<ChartRow> chart_of(std::deque<Sample> samples, std::size_t rows_max);

}  // namespace tandemq::timeline
