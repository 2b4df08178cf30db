// Scrubber: reads the store and node.state from the disk in repeated passes, at the rate of
// store.scrub_bytes_per_day, so that damage is found while the other node still has a sound copy.
// Each pass has a thread of its own, and there is no thread between passes. Damage goes to
// Store::damage(). Owned by Node; core thread.
#pragma once

#include "base/time.hpp"
#include "server/core/log.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <future>
#include <mutex>
#include <optional>
#include <string>

namespace tandemq {

struct Config;
class RocksStore;

class Scrubber {
 public:
  // Passes begin no more often than if the store had this size.
  static constexpr std::uint64_t kPassBytesMin = 16U << 20U;

  Scrubber(const RocksStore& store, const Config& config, Logger& log, Instant now);
  ~Scrubber();  // Cancels the pass, and waits for at most one read.
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  // Collects the result of a pass, and begins the next one if it is due. Never blocks. Call it
  // about twice a second.
  void poll(Instant now);
  // Returns the end of the last pass that read everything without an error, if there was one.
  [[nodiscard]] std::optional<Instant> completed_at() const { return completed_at_; }

 private:
  using Time = std::chrono::steady_clock::time_point;

  [[nodiscard]] Microseconds time_for(std::uint64_t bytes) const;
  [[nodiscard]] bool is_due(Instant now) const;
  // The thread of the pass calls these three.
  bool run_pass();
  [[nodiscard]] bool verify_node_state() const;
  bool pace(std::uint64_t bytes);

  const RocksStore& store_;
  Logger& log_;
  const std::string data_dir_;
  const std::uint64_t bytes_per_day_;
  // A single node withdraws its damage report after a clean pass. In a pair only a full sync does.
  const bool clears_damage_;

  Instant began_at_;  // The start of the last pass, or the time of construction.
  std::optional<Instant> completed_at_;

  std::uint64_t unpaced_bytes_ = 0;  // Only the pass's thread uses these two.
  Time next_read_at_;

  std::mutex mutex_;  // Guards `stopping_`.
  std::condition_variable stop_;
  bool stopping_ = false;
  std::future<bool> pass_;  // Declared last: its destructor waits for the thread.
};

}  // namespace tandemq
