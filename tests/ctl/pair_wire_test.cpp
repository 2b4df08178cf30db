#include "ctl/pair_wire.hpp"

#include <array>
#include <csignal>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

// Both ends of a connection whose operators have typed the same code.
std::pair<PairWire, PairWire> joined_wires() {
  std::signal(SIGPIPE, SIG_IGN);  // As catch_interruptions() does.
  const std::string code = "K7QF2MXP94TAH3Z";
  std::array<int, 2> sockets{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()) == 0);
  auto accepted = std::async(std::launch::async, [&] {
    return PairWire::open(Descriptor(sockets[0]), PairWire::Side::create, code);
  });
  auto joined = PairWire::open(Descriptor(sockets[1]), PairWire::Side::join, code);
  auto created = accepted.get();
  REQUIRE(joined);
  REQUIRE(created);
  return {std::move(*created), std::move(*joined)};
}

}  // namespace

TEST_CASE("'pair create' notices at once that 'pair join' was interrupted") {
  auto [create, join] = joined_wires();
  CHECK(create.check_waiting());
  REQUIRE(join.send({{"failed", "Interrupted."}}));
  const auto interrupted = create.check_waiting();
  REQUIRE_FALSE(interrupted);
  CHECK(interrupted.error().text == "Interrupted.");
}

TEST_CASE("'pair create' notices at once that 'pair join' was killed") {
  auto [create, join] = joined_wires();
  { const PairWire killed = std::move(join); }
  const auto gone = create.check_waiting();
  REQUIRE_FALSE(gone);
  CHECK(gone.error().text == "The other machine does not answer any more.");
}

}  // namespace tandemq
