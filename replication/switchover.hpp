// Switchover: the primary hands the lead to its standby because an operator wants it. No new work
// begins, what is under way is acknowledged, then the standby is offered the lead. From the offer
// on this node seals no record: the new primary continues the log behind the last one.
// Pure; owned by Feed, core thread.
#pragma once

#include "replication/protocol.hpp"

#include <optional>
#include <string>
#include <utility>

namespace tandemq {

class Switchover {
 public:
  enum class Phase : std::uint8_t {
    none,
    draining,  // New work waits; the standby gets the rest of the log.
    drained,   // It has every record. See Feed::switchover_phase().
    offered,   // It may lead from now on; whether it does is unknown until it answers.
    accepted,  // It leads.
  };

  void begin(Instant now);
  void offer() { phase_ = Phase::offered; }
  // False: it answers an offer that was not made.
  [[nodiscard]] bool receive(const HandOver& message);
  // The standby is lost, or too slow. An offer stands: the standby may have accepted it.
  void fail(const std::string& why);

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool is_under_way() const { return phase_ != Phase::none; }
  // This node may be the primary no more, so all work waits.
  [[nodiscard]] bool has_offered_lead() const {
    return phase_ == Phase::offered || phase_ == Phase::accepted;
  }
  [[nodiscard]] Instant began_at() const { return began_at_; }
  // Of `accepted`: the new primary's first record.
  [[nodiscard]] const Position& successor_begin() const { return successor_begin_; }

  // Whether the standby's operator has asked for a switchover.
  [[nodiscard]] bool take_request() { return std::exchange(is_requested_, false); }
  // A sentence: why the switchover has failed, or may have.
  [[nodiscard]] std::optional<std::string> take_failure() {
    return std::exchange(failure_, std::nullopt);
  }

 private:
  Phase phase_ = Phase::none;
  Instant began_at_;
  Position successor_begin_;
  bool is_requested_ = false;
  std::optional<std::string> failure_;
};

}  // namespace tandemq
