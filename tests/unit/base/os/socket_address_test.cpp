#include "base/os/socket_address.hpp"

#include <algorithm>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("an endpoint survives the way through the kernel's form") {
  for (const char* text : {"192.0.2.7", "2001:db8::7"}) {
    const IpEndpoint endpoint{parse_ip_address(text).value(), 1'883};
    CHECK(endpoint_of(SocketAddress(endpoint).get()) == endpoint);
  }
  CHECK_FALSE(endpoint_of(nullptr).has_value());
  CHECK_FALSE(local_endpoint(-1).has_value());
  CHECK_FALSE(peer_endpoint(-1).has_value());
}

TEST_CASE("the loopback address is listed with its prefix") {
  const auto all = interface_addresses();
  REQUIRE(all.has_value());
  CHECK(std::ranges::any_of(*all, [](const InterfaceAddress& address) {
    return address.address == parse_ip_address("127.0.0.1") && address.prefix_bits == 8;
  }));
}
