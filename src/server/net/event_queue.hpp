// EventQueue holds a hub's events for the core. It gathers those of one turn, and counts those that
// the core has not processed yet, so that the hub can stop reading while the core is behind. Events
// are numbered from 1. Owned by a Hub; its thread, except for awaited().
#pragma once

#include "base/ensure.hpp"
#include "broker/event.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace tandemq {

class EventQueue {
 public:
  // The number of unprocessed events at which the queue is congested.
  static constexpr std::size_t kEventsMax = 16'384;
  // The size of a window of input. The queue is also congested while two windows are unprocessed.
  static constexpr std::size_t kWindowBytes = 2U << 20U;

  // Returns the events of this turn, which have not been handed over yet.
  [[nodiscard]] std::vector<Event>& pending() { return pending_; }
  void count_input(std::size_t bytes) { window_bytes_ += bytes; }
  // Starts a new window of input bytes once the current one has `bytes_max`, or kWindowBytes if
  // that is less. The queue is congested while the core has not processed two full windows.
  void end_window_if_full(std::uint64_t bytes_max) {
    if (window_bytes_ < std::min<std::uint64_t>(kWindowBytes, bytes_max)) return;
    window_bytes_ = 0;
    window_ends_ = {window_ends_[1], await_all()};
  }
  // Passes the pending events to `put_events`, which may add new ones meanwhile.
  void hand_over(const std::function<void(std::vector<Event>&)>& put_events) {
    if (pending_.empty()) return;
    batch_.swap(pending_);
    handed_over_ += batch_.size();
    put_events(batch_);
    batch_.clear();
  }
  void on_processed(std::size_t count) {
    processed_ += count;
    ENSURE(processed_ <= handed_over_, "the core cannot take more events than it was given");
  }

  // Asks the core to report as soon as it has processed all events so far. Returns the number of
  // the last one.
  std::uint64_t await_all() { return awaited_ = last(); }
  // Returns the number of the last event whose processing the core must report at once. Any thread.
  [[nodiscard]] std::uint64_t awaited() const { return awaited_; }
  [[nodiscard]] bool is_processed(std::uint64_t event) const { return event <= processed_; }
  [[nodiscard]] bool congested() const {
    return last() - processed_ >= kEventsMax || !is_processed(window_ends_[0]);
  }

 private:
  [[nodiscard]] std::uint64_t last() const { return handed_over_ + pending_.size(); }

  std::vector<Event> pending_;
  std::vector<Event> batch_;  // The events being handed over; kept for its capacity.
  std::uint64_t handed_over_ = 0;
  std::uint64_t processed_ = 0;
  std::atomic<std::uint64_t> awaited_{0};
  std::size_t window_bytes_ = 0;                // The input since the last window ended.
  std::array<std::uint64_t, 2> window_ends_{};  // The last events of two windows, the older first.
};

}  // namespace tandemq
