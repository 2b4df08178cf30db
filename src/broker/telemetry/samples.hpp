// Samples: the figures of a node every ten seconds for 24 hours, for the chart of the web console
// and `tandemqctl history`. The primary takes them; its standby gets them over the link, so the
// chart goes on after a failover. At most 0.5 MB. Pure: the figures come in. Owned by the broker's
// BrokerContext, before that by the node; core thread.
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
  static constexpr std::size_t kKept = 8'640;  // Of 24 hours.

  // What each figure is called in an answer; their order is that of the values.
  static constexpr std::array<std::string_view, 12> kNames = {
      "connections",  "connects_per_s", "received_per_s",  "sent_per_s",
      "queued",       "deepest_queue",  "dropped_per_s",   "commit_p99_ms",
      "fsync_p99_ms", "memory_bytes",   "disk_free_bytes", "lag_records"};
  struct Sample {
    Instant at;
    std::array<float, kNames.size()> values{};
    bool operator==(const Sample&) const = default;
  };

  // As they are at one moment. Of counts since the start the sample has the rate, of times what 99
  // of 100 stayed below.
  struct Stats {
    std::uint64_t connections = 0;
    std::uint64_t connects = 0;  // Since the start, as the next two and `dropped`.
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
  // The first ones give no sample: they are what the next ones are compared with.
  void record(Stats stats, Instant now);

  // Those from `since` on, the oldest first. Neighbours are put together until there are
  // `count_max` or less: their average, and of times and the deepest queue the highest.
  [[nodiscard]] std::vector<Sample> since(Instant since, std::size_t count_max) const;

  // ---- For the standby.
  void share_all() { shared_ = Instant{}; }
  // The next ones that it has not got, as many as fit.
  std::string take_unshared(std::size_t bytes_max);
  void apply_shared(ByteView samples);

 private:
  void put(const Sample& sample);

  std::deque<Sample> samples_;
  std::optional<Stats> before_;
  Instant taken_at_;
  Instant shared_;
};

}  // namespace tandemq
