// Histogram: counts integer values in buckets that are fixed at construction. The owner chooses the
// unit. It is lock-free, and any thread may call observe() and snapshot(). A snapshot may therefore
// count a value that is not yet included in its sum.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

namespace tandemq {

class Histogram {
 public:
  struct Snapshot {
    std::vector<std::uint64_t> bounds;
    std::vector<std::uint64_t> counts;  // The count of each bucket; one more than `bounds`.
    std::uint64_t count = 0;            // The total number of values.
    std::uint64_t sum = 0;
  };

  // Creates a bucket for each of `bounds`, which must be strictly ascending. A value is counted in
  // the first bucket whose bound it does not exceed. An extra bucket counts the values above the
  // last bound.
  explicit Histogram(std::vector<std::uint64_t> bounds);

  void observe(std::uint64_t value);
  [[nodiscard]] Snapshot snapshot() const;

 private:
  const std::vector<std::uint64_t> bounds_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<std::uint64_t> sum_{0};
};

}  // namespace tandemq
