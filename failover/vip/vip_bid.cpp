#include "failover/vip/vip_bid.hpp"

namespace tandemq::failover {

void VipBid::begin(bool held, Instant now) {
  yields_ = held;
  began_at_ = now;
}

// A new primary claims until the other node follows it: that one may hang and keep the address, and
// with equal bids one late advertisement would give it back.
void VipBid::on_role_changed(Role role) {
  const bool serves = traits_of(role).may_hold_vip;
  const bool begins = role == Role::promoting || (serves && !serves_);
  claims_ = (begins || (claims_ && serves)) && role != Role::paired;
  serves_ = serves;
  if (serves) yields_ = false;
}

void VipBid::stop(bool heir) {
  yields_ = yields_ || (serves_ && heir);
  serves_ = claims_ = false;
}

// One that is about to lead keeps the address.
void VipBid::on_presence(std::optional<bool> here, Instant now) {
  if (!claims_ && (here == false || now - began_at_ >= kYieldTime)) yields_ = false;
}

}  // namespace tandemq::failover
