// ListenerLimits holds the effective limits of each listener: the node's limits with the listener's
// overrides applied. They are indexed by listener number, so a lookup needs no search. A plain
// value; any thread.
#pragma once

#include "config/buffer_sizes.hpp"
#include "config/limits_config.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace tandemq {

struct Config;

class ListenerLimits {
 public:
  // Uses the same limits for all listeners.
  ListenerLimits(const LimitsConfig& limits) : limits_{limits} {}
  explicit ListenerLimits(const Config& config);

  // Returns the limits for a ListenerConfig::number, or the node's limits for 0 or an unknown one.
  [[nodiscard]] const LimitsConfig& of(std::uint16_t listener) const {
    return limits_[listener < limits_.size() ? listener : 0];
  }
  // Returns the number of listeners, plus one for the node's own limits.
  [[nodiscard]] std::size_t size() const { return limits_.size(); }
  [[nodiscard]] const BufferSizes& buffers() const { return buffers_; }

 private:
  std::vector<LimitsConfig> limits_;
  BufferSizes buffers_ = buffer_sizes({});
};

}  // namespace tandemq
