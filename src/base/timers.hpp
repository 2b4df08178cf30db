// Timers: a heap of values, each of which is due at some time. A timer cannot be cancelled.
// Instead, its handler checks whether it still applies, and sets it again if the deadline has
// moved. The heap therefore has one entry for each subject however often a deadline moves, and
// sweep() removes the entries whose subject is gone. Timers with the same time fire in the order in
// which they were set. Pure: the owner passes in the time. Not thread-safe.
#pragma once

#include "base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace tandemq {

template <class T>
class Timers {
 public:
  // Adds a timer, unless `at` is never().
  void set(Instant at, T what) {
    if (at.is_never()) return;
    heap_.push_back({at, next_order_++, std::move(what)});
    std::push_heap(heap_.begin(), heap_.end(), later);
    if (heap_.size() > kUnsweptMax) checks_owed_ = std::min(checks_owed_ + kChecksPerSet, kOwedMax);
  }

  // Checks the next few timers, and removes those for which `is_obsolete(at, what)` is true. If the
  // owner calls this as often as set(), obsolete timers stay a minority of a growing heap.
  template <class IsObsolete>
  void sweep(IsObsolete is_obsolete) {
    for (std::size_t i = 0; i < kChecksPerSweep && checks_owed_ > 0; ++i, --checks_owed_) {
      if (heap_.empty()) continue;
      if (++swept_ >= heap_.size()) swept_ = 0;
      Entry& entry = heap_[swept_];
      if (!is_obsolete(entry.at, entry.what)) continue;
      entry.at.ms = INT64_MIN;  // Moves it to the top, where the heap can remove it.
      std::push_heap(heap_.begin(), heap_.begin() + static_cast<std::ptrdiff_t>(swept_ + 1), later);
      std::pop_heap(heap_.begin(), heap_.end(), later);
      heap_.pop_back();
    }
  }
  [[nodiscard]] bool needs_sweep() const { return checks_owed_ > 0; }

  // Removes and returns the earliest timer that is due at `now`, if there is one.
  std::optional<T> take_due(Instant now) {
    if (heap_.empty() || heap_.front().at > now) return std::nullopt;
    std::pop_heap(heap_.begin(), heap_.end(), later);
    std::optional<T> what(std::move(heap_.back().what));
    heap_.pop_back();
    return what;
  }

  [[nodiscard]] Instant next() const { return heap_.empty() ? Instant::never() : heap_.front().at; }
  [[nodiscard]] std::size_t size() const { return heap_.size(); }

 private:
  static constexpr std::size_t kUnsweptMax = 64;  // A smaller heap is not worth a sweep.
  static constexpr std::size_t kChecksPerSet = 4;
  static constexpr std::size_t kChecksPerSweep = 6;
  static constexpr std::size_t kOwedMax = 16'384;

  struct Entry {
    Instant at;
    std::uint64_t order;
    T what;
  };
  static bool later(const Entry& a, const Entry& b) {
    return a.at != b.at ? a.at > b.at : a.order > b.order;
  }

  std::vector<Entry> heap_;
  std::uint64_t next_order_ = 0;
  std::size_t checks_owed_ = 0;
  std::size_t swept_ = 0;  // Index of the timer that was checked last.
};

}  // namespace tandemq
