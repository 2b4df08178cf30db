// PublishGate limits the PUBLISH packets of one connection to limits.message_rate and
// limits.byte_rate. It drops nothing: a packet that may not pass waits, and so do all later
// packets, to keep their order. Pure: the caller supplies the time. Owned by a ClientSocket; its
// hub's thread.
#pragma once

#include "base/rate_budget.hpp"
#include "config/limits_config.hpp"

#include <cstddef>

namespace tandemq {

class PublishGate {
 public:
  explicit PublishGate(const LimitsConfig& limits)
      : messages_(limits.message_rate), bytes_(limits.byte_rate) {}

  static bool is_needed(const LimitsConfig& limits) {
    return limits.message_rate > 0 || limits.byte_rate > 0;
  }

  // Refills the budgets up to `now`, and opens the gate.
  void open(Instant now);
  // Charges a packet to the budgets. Returns false, and closes the gate, if the packet must wait.
  bool pass(std::size_t packet_bytes);
  // Returns whether a packet has been held back since open().
  [[nodiscard]] bool is_closed() const { return closed_; }
  // Returns the time at which the next packet may pass.
  [[nodiscard]] Instant opens_at() const;
  // Returns whether the byte rate, as opposed to only the message rate, is exhausted.
  [[nodiscard]] bool lacks_bytes() const { return !bytes_.has_any(); }

 private:
  RateBudget messages_;
  RateBudget bytes_;
  bool closed_ = false;
};

}  // namespace tandemq
