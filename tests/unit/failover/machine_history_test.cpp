// The changes and losses that a Machine remembers.
#include "failover/machine.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::failover;

namespace {

constexpr Instant kNow{1'000'000};
constexpr Settings kHeartbeat{FailoverPolicy::heartbeat, false, 500ms, 2s};

}  // namespace

TEST_CASE("each loss of a standby has a number of its own") {
  Machine machine(kHeartbeat);
  for (const Event event : {Event::promote, Event::serving}) machine.on_event(event, kNow);
  CHECK(machine.losses() == 0);
  for (std::uint64_t loss = 1; loss <= 3; ++loss) {
    machine.on_event(Event::standby_caught_up, kNow);
    machine.on_event(Event::standby_lost, kNow);
    machine.on_event(Event::standby_lost, kNow);
    CHECK(machine.losses() == loss);
    machine.on_event(Event::confirmed, kNow);
  }
}

TEST_CASE("a machine remembers its changes, and why") {
  Machine machine(kHeartbeat);
  CHECK(machine.role() == Role::reconciling);
  CHECK(machine.on_event(Event::following, kNow) == Action::none);
  CHECK(machine.on_event(Event::in_sync, kNow) == Action::none);
  CHECK(machine.on_event(Event::in_sync, kNow) == Action::none);
  CHECK(machine.on_event(Event::primary_gone, kNow) == Action::prove);
  CHECK(machine.on_event(Event::confirmed, kNow + 3ms) == Action::lead);
  REQUIRE(machine.changes().size() == 4);
  CHECK(machine.changes().back().from == Role::claiming);
  CHECK(machine.changes().back().to == Role::promoting);
  CHECK(machine.changes().back().at == kNow + 3ms);
  CHECK_FALSE(machine.changes().back().why.empty());
}

TEST_CASE("of many changes the last hundred are remembered") {
  Machine machine(kHeartbeat);
  for (int i = 0; i < 200; ++i) {
    machine.on_event(Event::following, kNow + Milliseconds(i));
    machine.on_event(Event::link_lost, kNow + Milliseconds(i));
  }
  CHECK(machine.changes().size() == Machine::kChangesKept);
  CHECK(machine.changes().back().at == kNow + 199ms);
}
