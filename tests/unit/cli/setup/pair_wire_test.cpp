#include "cli/setup/pair_wire.hpp"

#include "cli/setup/invitation.hpp"

#include <csignal>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

constexpr const char* kRightCode = "K7QF2-MXP94-TAH3Z";
constexpr Minutes kWireTimeout = 2min;

std::uint16_t port_of(const Descriptor& listener) {
  sockaddr_in6 address{};
  socklen_t size = sizeof address;
  REQUIRE(::getsockname(listener.number(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  return ntohs(address.sin6_port);
}

Result<PairWire> join_at(std::uint16_t port, const std::string& code) {
  auto socket = connect_to_inviter("127.0.0.1", port);
  if (!socket) return tl::unexpected(socket.error());
  return PairWire::open(std::move(*socket), code);
}

// The listening end, which waits for kRightCode in a thread.
struct Inviter {
  Inviter() {
    std::signal(SIGPIPE, SIG_IGN);  // As catch_interruptions() does.
    accepted = std::async(std::launch::async, [this] {
      return PairWire::accept(listener, kRightCode, std::chrono::steady_clock::now() + kWireTimeout,
                              [this](const std::string& address) { refused.push_back(address); });
    });
  }

  Descriptor listener = listen_for_join(0).value();
  std::uint16_t port = port_of(listener);
  std::vector<std::string> refused;
  std::future<Result<PairWire>> accepted;
};

// Both ends of a connection whose operators have typed the same code.
std::pair<PairWire, PairWire> joined_wires() {
  Inviter inviter;
  PairWire joined = join_at(inviter.port, kRightCode).value();
  return {inviter.accepted.get().value(), std::move(joined)};
}

// Returns the first error of check_waiting(). TCP may deliver a message after send() has returned.
Result<void> poll_until_error(PairWire& wire) {
  const auto deadline = std::chrono::steady_clock::now() + kWireTimeout;
  Result<void> checked;
  while (checked && std::chrono::steady_clock::now() < deadline) checked = wire.check_waiting();
  return checked;
}

}  // namespace

TEST_CASE("empty connections, silent ones and wrong codes neither end nor block an invitation") {
  Inviter inviter;
  for (int i = 0; i < 10; ++i) REQUIRE(connect_to_inviter("127.0.0.1", inviter.port));
  std::vector<Descriptor> silent;  // More than there is room for.
  for (int i = 0; i < 200; ++i)
    silent.push_back(connect_to_inviter("127.0.0.1", inviter.port).value());
  for (int i = 0; i < 5; ++i)
    CHECK(join_at(inviter.port, "00000-00000-00000").error().text.starts_with("The code is wrong"));
  const auto joined = join_at(inviter.port, kRightCode);
  CHECK(joined);
  CHECK(inviter.accepted.get());
  CHECK(inviter.refused == std::vector<std::string>(5, "127.0.0.1"));
}

TEST_CASE("a code stays valid after a refusal, and is replaced once it has fetched the secrets") {
  std::signal(SIGPIPE, SIG_IGN);
  const std::uint16_t port = port_of(listen_for_join(0).value());
  // Joins as the machine `node`, and returns the first response.
  const auto ask = [port](const std::string& code, const std::string& node) -> Result<Json> {
    const auto deadline = std::chrono::steady_clock::now() + kWireTimeout;
    auto socket = connect_to_inviter("127.0.0.1", port);
    while (!socket && std::chrono::steady_clock::now() < deadline)  // The port is opened again.
      socket = connect_to_inviter("127.0.0.1", port);
    auto wire = PairWire::open(std::move(socket.value()), code);
    if (!wire) return tl::unexpected(wire.error());
    MachineFacts facts;
    facts.node = node;
    REQUIRE(wire->send({{"facts", to_json(facts)}}));
    return wire->receive(kWireTimeout);
  };
  std::vector<std::promise<std::string>> codes(2);
  auto first_code = codes[0].get_future();
  auto second_code = codes[1].get_future();
  std::size_t shown = 0;
  Invitation invitation;
  invitation.host = "127.0.0.1";
  invitation.port = port;
  invitation.check = [](const JoiningMachine& machine) {
    return std::vector<std::string>(machine.facts.node == "unfit" ? 1U : 0U, "It does not fit.");
  };
  invitation.add = [](PairWire& wire, const JoiningMachine& machine) -> Result<std::string> {
    static_cast<void>(wire.send({{"files", "secret"}}));
    if (machine.facts.node == "leaves") return failure("It has left.");
    return "It has joined.";
  };
  invitation.print = [&](const std::string& line) {
    if (line.starts_with("On the other machine"))
      codes.at(shown++).set_value(line.substr(line.rfind(' ') + 1));
  };
  auto status = std::async(std::launch::async, [&] { return invite(invitation); });

  const std::string code = first_code.get();
  CHECK(ask(code, "unfit").value().contains("blockers"));
  CHECK(ask(code, "leaves").value().contains("files"));
  const std::string next = second_code.get();
  REQUIRE_FALSE(ask(code, "b"));
  CHECK(ask(next, "b").value().contains("files"));
  CHECK(status.get() == kExitOk);
}

TEST_CASE("the joining side decides whether both sides keep their changes") {
  auto [create, join] = joined_wires();
  bool keeps = true;
  SUBCASE("it has kept them") {
    REQUIRE(join.send({{"kept", true}}));
  }
  SUBCASE("it was interrupted just before 'done'") {
    REQUIRE(join.send({{"failed", "Interrupted."}}));
    keeps = false;
  }
  CHECK(create.finish("The pair serves.").has_value() == keeps);
  CHECK(text_of(join.receive(kWireTimeout).value(), "done") == "The pair serves.");
}

TEST_CASE("'pair create' notices at once that 'pair join' was interrupted") {
  auto [create, join] = joined_wires();
  CHECK(create.check_waiting());
  REQUIRE(join.send({{"failed", "Interrupted."}}));
  const auto interrupted = poll_until_error(create);
  REQUIRE_FALSE(interrupted);
  CHECK(interrupted.error().text == "Interrupted.");
}

TEST_CASE("'pair create' notices at once that 'pair join' was killed") {
  auto [create, join] = joined_wires();
  { const PairWire killed = std::move(join); }
  const auto gone = poll_until_error(create);
  REQUIRE_FALSE(gone);
  CHECK(gone.error().text == "The other machine has stopped responding.");
}

}  // namespace tandemq
