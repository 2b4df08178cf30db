#include "failover/vip/vip_bid.hpp"

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

constexpr Instant kStart{1'000'000};

VipBid led() {
  VipBid bid;
  for (const Role role : {Role::promoting, Role::solo, Role::paired}) bid.take(role);
  return bid;
}

}  // namespace

TEST_CASE(
    "a node may hold the address while it serves, and claims it until the other one follows") {
  VipBid bid;
  bid.begin(false, kStart);
  CHECK_FALSE(bid.may_hold());
  bid.take(Role::promoting);
  CHECK((!bid.may_hold() && bid.claim() == 50));
  bid.take(Role::solo);
  CHECK((bid.may_hold() && bid.claim() == 50));
  bid.take(Role::paired);
  CHECK((bid.may_hold() && bid.claim() == 0));
  bid.take(Role::stalled);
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
  bid.take(Role::reconciling);
  bid.look(true, kStart + (VipBid::kYieldTime - 1ms));
  CHECK(bid.may_hold());
  VipBid other = bid;
  bid.look(false, kStart + 10ms);
  CHECK_FALSE(bid.may_hold());
  other.look(std::nullopt, kStart + 10ms);
  CHECK(other.may_hold());
  other.look(true, kStart + VipBid::kYieldTime);
  CHECK_FALSE(other.may_hold());
}

TEST_CASE("a node that restarts and leads again never lets the address go") {
  VipBid bid;
  bid.begin(true, kStart);
  bid.take(Role::promoting);
  bid.look(true, kStart + 10 * VipBid::kYieldTime);
  CHECK((bid.may_hold() && bid.claim() == 50));
  bid.take(Role::solo);
  CHECK((bid.may_hold() && !bid.yields()));
}

}  // namespace tandemq::failover
