#include "server/core/commit_timings.hpp"

#include "base/time.hpp"

#include <span>
#include <vector>

namespace tandemq {
namespace {

// Bucket bounds, from the fastest commit to one that outlasts most clients' timeouts.
constexpr std::uint64_t kDurations_us[] = {
    50,     100,    250,     500,     1'000,   2'500,     5'000,     10'000,
    25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 10'000'000};
constexpr std::uint64_t kLongSteps_us[] = {3'000,  5'000,   7'000,   10'000,  15'000,    25'000,
                                           50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000};

std::vector<std::uint64_t> in_ns(std::span<const std::uint64_t> bounds_us) {
  std::vector<std::uint64_t> bounds;
  for (const std::uint64_t us : bounds_us) bounds.push_back(us * 1'000);
  return bounds;
}

}  // namespace

CommitTimings::CommitTimings()
    : commit_ns(in_ns(kDurations_us)),
      fsync_ns(in_ns(kDurations_us)),
      group_records({1, 2, 4, 8, 16, 32, 64, 128, 256, 1'024, 4'096}),
      long_step_ns(in_ns(kLongSteps_us)) {}

std::uint64_t ns_since(std::chrono::steady_clock::time_point began) {
  const auto passed = std::chrono::steady_clock::now() - began;
  return static_cast<std::uint64_t>(std::chrono::duration_cast<Nanoseconds>(passed).count());
}

void CommitTimer::held(Lsn lsn) {
  held_.push_back({lsn, std::chrono::steady_clock::now()});
}

void CommitTimer::released(Lsn first_held) {
  if (held_.empty() || held_.front().lsn >= first_held) return;
  const auto now = std::chrono::steady_clock::now();
  while (!held_.empty() && held_.front().lsn < first_held) {
    const auto waited = std::chrono::duration_cast<Nanoseconds>(now - held_.front().since);
    commit_ns_.observe(static_cast<std::uint64_t>(waited.count()));
    held_.pop_front();
  }
}

}  // namespace tandemq
