#include "failover/vip/vip_bid.hpp"

namespace tandemq::failover {

void VipBid::begin(bool held, Instant now) {
  yields_ = held;
  began_at_ = now;
}

// A new primary outbids the other node until that one follows it. The other node may hang and keep
// the address, and with equal bids one late advertisement would move the address back.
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

// A node that is about to lead keeps the address.
void VipBid::on_presence(std::optional<bool> here, Instant now) {
  if (!claims_ && (here == false || now - began_at_ >= kYieldTime)) yields_ = false;
}

}  // namespace tandemq::failover
