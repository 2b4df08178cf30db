#include "failover/vip/tickler.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

struct Bed {
  asio::io_context io;
  std::vector<std::string> said;

  // Until nothing is left to do; how many segments have left.
  std::uint64_t tickle(const std::string& vip, const FourTuple& client) {
    Tickler tickler(io, vip, [this](const std::string& text) { said.push_back(text); });
    tickler.tickle({client});
    io.run();
    return tickler.sent();
  }
};

// Both addresses are documentation's (RFC 5737), and on no machine.
FourTuple stranger() {
  FourTuple client;
  client.ours = {{false, {192, 0, 2, 10}}, 1'883};
  client.theirs = {{false, {198, 51, 100, 3}}, 40'001};
  return client;
}

}  // namespace

TEST_CASE("nobody is woken in the name of an address that is not on this machine") {
  Bed bed;
  CHECK(bed.tickle("", stranger()) == 0);
  CHECK(bed.said.empty());
}

TEST_CASE("with a virtual address nobody else's clients are woken") {
  Bed bed;
  FourTuple client = stranger();
  client.ours.address.bytes = {127, 0, 0, 1};
  CHECK(bed.tickle("192.0.2.11/24", client) == 0);
  CHECK(bed.said.empty());
}

TEST_CASE("an address that is always on this machine counts only once it is routed here") {
  asio::io_context io;
  std::vector<std::string> said;
  bool is_routed = false;
  Tickler tickler(
      io, "127.0.0.1", [&said](const std::string& text) { said.push_back(text); },
      [&is_routed] { return is_routed; });
  FourTuple client = stranger();
  client.ours.address.bytes = {127, 0, 0, 1};
  tickler.tickle({client});
  io.run_one();
  CHECK(said.empty());
  is_routed = true;
  io.run_one();
  CHECK(said == std::vector<std::string>{"failover: 1 idle clients of the old primary are woken"});
}

TEST_CASE("who is told to stop while he waits for the address wakes nobody") {
  asio::io_context io;
  std::vector<std::string> said;
  Tickler tickler(io, "192.0.2.10", [&said](const std::string& text) { said.push_back(text); });
  tickler.tickle({stranger()});
  tickler.stop();
  io.run();
  CHECK(tickler.sent() == 0);
  CHECK(said.empty());
}

}  // namespace tandemq::failover
