// DiskGuard: watches the free space on the disk of data.dir, because RocksDB ends the process when
// the disk is full. Below store.low_bytes, nothing new is accepted. Essential records still grow
// the log, so a reserve file can be released as a last resort.
// Owned by node; core thread.
#pragma once

#include "base/result.hpp"
#include "config/store_config.hpp"

#include <cstdint>
#include <functional>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

struct Config;

// Free for this process on the disk that holds `folder`, bytes; 0 if unknown.
std::uint64_t free_disk_bytes(const std::string& folder);

// The error says that there is not enough room to start.
Result<void> check_disk_floor(const Config& config);

class DiskGuard {
 public:
  // `low` is called when space becomes low or recovers, `reclaim` periodically while it is low.
  DiskGuard(asio::io_context& io, const Config& config, std::function<void(bool)> low,
            std::function<void()> reclaim);

  void start();
  [[nodiscard]] bool is_low() const { return low_; }

 private:
  void look();
  void keep_reserve(std::uint64_t free_bytes);

  const std::string folder_;
  const StoreConfig config_;
  std::function<void(bool)> tell_;
  std::function<void()> reclaim_;
  asio::steady_timer timer_;
  bool low_ = false;
  int looks_ = 0;
};

}  // namespace tandemq
