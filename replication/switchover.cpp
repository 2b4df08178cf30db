#include "replication/switchover.hpp"

#include "base/fmt.hpp"

namespace tandemq {

void Switchover::begin(Instant now) {
  phase_ = Phase::draining;
  began_at_ = now;
  failure_.reset();
}

bool Switchover::receive(const HandOver& message) {
  if (message.kind == HandOver::Kind::asked) {
    is_requested_ = true;
    return true;
  }
  if (phase_ != Phase::offered) return false;
  if (message.kind == HandOver::Kind::taken) {
    phase_ = Phase::accepted;
    successor_begin_ = message.end;
    return true;
  }
  if (message.kind != HandOver::Kind::declined) return false;
  phase_ = Phase::none;
  failure_ = "The standby did not take over: " + message.text;
  return true;
}

void Switchover::fail(const std::string& why) {
  if (phase_ == Phase::draining) {
    phase_ = Phase::none;
    failure_ = fmt::format("This node remains the primary: {}.", why);
  } else if (phase_ == Phase::offered) {
    failure_ = fmt::format(
        "It is not known whether the standby is the primary now, so this node asks it: {}.", why);
  }
}

}  // namespace tandemq
