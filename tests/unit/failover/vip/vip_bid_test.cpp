#include "failover/vip/vip_bid.hpp"

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

constexpr Instant kStart{1'000'000};

VipBid led() {
  VipBid bid;
  for (const Role role : {Role::promoting, Role::solo, Role::paired}) bid.on_role_changed(role);
  return bid;
}

}  // namespace

TEST_CASE(
    "a node may hold the address while it serves, and claims it until the other one follows") {
  VipBid bid;
  bid.begin(false, kStart);
  CHECK_FALSE(bid.may_hold());
  bid.on_role_changed(Role::promoting);
  CHECK((!bid.may_hold() && bid.claim() == 50));
  bid.on_role_changed(Role::solo);
  CHECK((bid.may_hold() && bid.claim() == 50));
  bid.on_role_changed(Role::paired);
  CHECK((bid.may_hold() && bid.claim() == 0));
  bid.on_role_changed(Role::stalled);
  CHECK((bid.may_hold() && bid.claim() == 0));
}

TEST_CASE("a node that stops keeps the address only for a node that takes it") {
  VipBid bid = led();
  bid.stop(false);
  CHECK_FALSE(bid.may_hold());
  bid = led();
  bid.stop(true);
  CHECK((bid.may_hold() && bid.claim() == -50 && !bid.serves()));
}

TEST_CASE("an address that an earlier run held is kept until it is gone, or for a second") {
  VipBid bid;
  bid.begin(true, kStart);
  bid.on_role_changed(Role::reconciling);
  bid.on_presence(true, kStart + (VipBid::kYieldTime - 1ms));
  CHECK(bid.may_hold());
  VipBid other = bid;
  bid.on_presence(false, kStart + 10ms);
  CHECK_FALSE(bid.may_hold());
  other.on_presence(std::nullopt, kStart + 10ms);
  CHECK(other.may_hold());
  other.on_presence(true, kStart + VipBid::kYieldTime);
  CHECK_FALSE(other.may_hold());
}

TEST_CASE("a node that restarts and leads again never lets the address go") {
  VipBid bid;
  bid.begin(true, kStart);
  bid.on_role_changed(Role::promoting);
  bid.on_presence(true, kStart + 10 * VipBid::kYieldTime);
  CHECK((bid.may_hold() && bid.claim() == 50));
  bid.on_role_changed(Role::solo);
  CHECK((bid.may_hold() && !bid.yields()));
}

}  // namespace tandemq::failover
