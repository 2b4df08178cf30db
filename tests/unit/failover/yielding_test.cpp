// The rule alone. tests/sim/pair_scenarios_yielding.cpp plays the steps that follow from it.
#include "failover/yielding.hpp"

#include "failover/machine.hpp"

#include <functional>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

constexpr std::uint64_t kOlder = 1;
constexpr std::uint64_t kNewer = 2;
constexpr Lsn kFork = 100;

Hello hello_of(TermHistory history, Lsn end, std::optional<Lsn> acknowledged) {
  Hello hello;
  hello.term_seen = history.back().term;
  hello.end = {hello.term_seen, end, 0};
  hello.history = std::move(history);
  hello.acknowledged = acknowledged;
  return hello;
}

}  // namespace

TEST_CASE("a node yields only if its peer alone has acknowledged something since the fork") {
  const std::vector<std::optional<Lsn>> choices = {std::nullopt, 0, kFork, kFork + 1, 120};
  for (const auto ours : choices) {
    for (const auto theirs : choices) {
      const Hello newer = hello_of({{{5, kOlder}, 1}, {{6, kNewer}, kFork + 1}}, 120, ours);
      const Hello older = hello_of({{{5, kOlder}, 1}}, 150, theirs);
      CHECK(must_yield(newer, kNewer, older) == (ours && theirs > kFork && *ours <= kFork));
      CHECK_FALSE(must_yield(older, kOlder, newer));
    }
  }
}

TEST_CASE("a node yields again if the winner has died before the first record of its term") {
  for (const bool has_yielded : {false, true})
    for (const Lsn acknowledged : {kFork, kFork + 1}) {
      Hello newer = hello_of({{{5, kOlder}, 1}, {{6, kNewer}, kFork + 1}}, 120, acknowledged);
      newer.outdated = has_yielded;
      Hello winner = hello_of({{{5, kOlder}, 1}}, 150, 150);
      winner.term_seen = {7, kOlder};
      CHECK(must_yield(newer, kNewer, winner) == (has_yielded && acknowledged == kFork));
      CHECK_FALSE(must_yield(winner, kOlder, newer));
    }
}

TEST_CASE("a node that has led alone yields to a longer log of its own term") {
  Hello reverted = hello_of({{{5, kOlder}, 1}}, kFork, kFork);
  const Hello standby = hello_of({{{5, kOlder}, 1}}, 150, 150);
  CHECK(must_yield(reverted, kOlder, standby));
  CHECK_FALSE(must_yield(standby, kNewer, reverted));
  reverted.led_paired = true;
  CHECK_FALSE(must_yield(reverted, kOlder, standby));
}

TEST_CASE("a node starts alone only by choice, and never if it knows that it lacks messages") {
  constexpr Instant kSince{1'000'000};
  using Change = std::function<void(Facts&, Settings&)>;
  const auto start_at = [&](const Change& change) {
    Settings settings;
    settings.start_alone_after = 60s;
    Facts facts;
    facts.alone_since = kSince;
    facts.eligibility.end = {{5, kOlder}, kFork, 0};
    facts.eligibility.term_seen = {5, kOlder};
    change(facts, settings);
    return lone_start_at(facts, settings, kSince);
  };
  CHECK(start_at([](Facts&, Settings&) {}) == kSince + 60s);
  for (const Change& change : std::vector<Change>{
           [](Facts&, Settings&settings) { settings.start_alone_after = 0s; },
           [](Facts&, Settings&settings) { settings.witness = true; },
           [](Facts&, Settings&settings) { settings.policy = FailoverPolicy::manual; },
           [](Facts&, Settings&settings) { settings.policy = FailoverPolicy::fence; },
           [](Facts&facts, Settings&) { facts.alone_since = Instant::never(); },
           [](Facts&facts, Settings&) { facts.disk = Disk::damaged; },
           [](Facts&facts, Settings&) { facts.eligibility.outdated = true; },
           [](Facts&facts, Settings&) { facts.eligibility.damaged = true; },
           [](Facts&facts, Settings&) { facts.eligibility.refilled = true; },
           [](Facts&facts, Settings&) { facts.eligibility.restored = true; },
           [](Facts&facts, Settings&) { facts.eligibility.complete = false; },
           [](Facts&facts, Settings&) { facts.eligibility.end = {}; },
           [](Facts&facts, Settings&) {
             facts.eligibility.term_seen = {6, kNewer};
           },
           [](Facts&facts, Settings&) {
             facts.eligibility.peer_end = {{5, kOlder}, 150, 0};
           }})
    CHECK(start_at(change).is_never());
}

}  // namespace tandemq::failover
