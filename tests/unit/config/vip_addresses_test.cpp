#include "config/vip_addresses.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("vip.address holds one address or several, of which each can lose its prefix") {
  CHECK(vip_addresses("").empty());
  CHECK(vip_addresses("192.0.2.10/24") == std::vector<std::string>{"192.0.2.10/24"});
  CHECK(vip_addresses(" 192.0.2.10  2001:db8::10/64 ") ==
        std::vector<std::string>{"192.0.2.10", "2001:db8::10/64"});
  CHECK(without_prefix("192.0.2.10/24") == "192.0.2.10");
  CHECK(without_prefix("2001:db8::10") == "2001:db8::10");
}
