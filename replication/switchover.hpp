// Switchover: the state of a planned handover from the primary to its standby. New work waits,
// pending work is acknowledged, and then the standby is offered the lead. From the offer on, this
// node seals no record, because the new primary continues the log after the last one. Pure; owned
// by Feed, core thread.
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
    drained,   // The standby has every record. Only Feed::switchover_phase() returns this.
    offered,   // The standby may lead from now on. Only its response shows whether it does.
    accepted,  // The standby leads.
  };

  void begin(Instant now);
  void offer() { phase_ = Phase::offered; }
  // Records the standby's request for the lead, or its response to the offer. Returns false if the
  // message is not valid in this phase.
  [[nodiscard]] bool receive(const HandOver& message);
  // Records for take_failure() that the standby is lost or too slow. Cancels the switchover unless
  // the lead was offered already, because the standby may have accepted.
  void fail(const std::string& why);

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool is_under_way() const { return phase_ != Phase::none; }
  // Returns whether this node may no longer be the primary, so that all work must wait.
  [[nodiscard]] bool has_offered_lead() const {
    return phase_ == Phase::offered || phase_ == Phase::accepted;
  }
  [[nodiscard]] Instant began_at() const { return began_at_; }
  // Returns the position of the new primary's first record. Valid only in the phase `accepted`.
  [[nodiscard]] const Position& successor_begin() const { return successor_begin_; }

  // Returns true once for each time that the standby has asked for the lead.
  [[nodiscard]] bool take_request() { return std::exchange(is_requested_, false); }
  // Returns, once, the message that says why the switchover has failed or may have failed.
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
