#include "failover/probes/heartbeat.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Term kTerm{1, 1};
constexpr Beat kStandby{kTerm, false, true, false, 0};
constexpr Beat kPrimary{kTerm, true, true, false, 0};

Beat asking(std::uint64_t loss) {
  Beat beat = kPrimary;
  beat.outdate_request = loss;
  return beat;
}

Heartbeat node(std::uint64_t number, std::uint64_t incarnation, const char* secret = "secret") {
  return {secret, {7, number, incarnation}};
}

bool counts(Heartbeat& heartbeat, const std::string& bytes, std::int64_t ms) {
  const auto taken = heartbeat.on_datagram(bytes, Instant{ms});
  return taken && taken->counts;
}

void beat_unanswered(Heartbeat& heartbeat) {
  for (std::uint64_t i = 0; i < Heartbeat::kBeatsToReplace; ++i)
    heartbeat.beat(kStandby, Instant{25});
}

// Both have heard each other by the time 20.
struct Two {
  Two() {
    counts(b, a.beat(kPrimary, Instant{10}), 11);
    counts(a, b.beat(kStandby, Instant{12}), 13);
    counts(b, a.beat(kPrimary, Instant{20}), 20);
  }
  Heartbeat a = node(1, 100);
  Heartbeat b = node(2, 200);
};

}  // namespace

TEST_CASE("a datagram is a sign of life when it answers one of this very process") {
  Heartbeat a = node(1, 100);
  Heartbeat b = node(2, 200);
  const auto first = b.on_datagram(a.beat(kPrimary, Instant{10}), Instant{11});
  REQUIRE(first);
  CHECK_FALSE(first->counts);
  CHECK(first->needs_reply);
  CHECK(b.peer() == nullptr);
  CHECK(counts(a, b.beat(kStandby, Instant{12}), 13));
  CHECK(a.received_at() == Instant{13});
  CHECK(a.round_trip_at() == Instant{10});
  CHECK(counts(b, a.beat(kPrimary, Instant{20}), 22));
  REQUIRE(b.peer() != nullptr);
  CHECK(b.peer()->leads);
  CHECK(b.peer()->term == kTerm);
  CHECK(b.received_at() == Instant{22});
  CHECK(b.round_trip_at() == Instant{12});
}

TEST_CASE("what comes again, or late, is no sign of life") {
  Two two;
  const std::string early = two.a.beat(kPrimary, Instant{30});
  const std::string late = two.a.beat(kPrimary, Instant{40});
  CHECK(counts(two.b, late, 41));
  CHECK_FALSE(counts(two.b, early, 42));
  CHECK_FALSE(counts(two.b, late, 43));
  CHECK(two.b.received_at() == Instant{41});
}

TEST_CASE("nothing that was said to a process before this one counts") {
  Two two;
  const std::string before = two.a.beat(kPrimary, Instant{30});
  Heartbeat again = node(2, 201);
  CHECK_FALSE(counts(again, before, 40));
  again.beat(kStandby, Instant{41});
  CHECK_FALSE(counts(again, before, 42));
}

TEST_CASE("a process that begins anew is believed when it has answered") {
  Two two;
  Heartbeat again = node(1, 101);
  beat_unanswered(two.b);
  CHECK_FALSE(counts(two.b, again.beat(kPrimary, Instant{30}), 30));
  CHECK(counts(again, two.b.beat(kStandby, Instant{31}), 31));
  CHECK(counts(two.b, again.beat(kPrimary, Instant{32}), 32));
  // And the one before it, played back, is not.
  beat_unanswered(two.b);
  CHECK_FALSE(counts(two.b, two.a.beat(kPrimary, Instant{33}), 33));
  CHECK(two.b.peer()->number.incarnation == 101);
}

TEST_CASE("the time at which both heard each other is when the answered one was sent") {
  Two two;
  const std::string slow = two.b.beat(kStandby, Instant{30});
  two.b.beat(kStandby, Instant{40});
  CHECK(counts(two.a, slow, 90));
  CHECK(two.a.received_at() == Instant{90});
  CHECK(two.a.round_trip_at() == Instant{20});
  // One-way: it is heard, and does not hear.
  for (int i = 0; i < 10; ++i) CHECK(counts(two.a, two.b.beat(kStandby, Instant{100 + i}), 110));
  CHECK(two.a.round_trip_at() == Instant{20});
}

TEST_CASE("who answers what was sent long ago is alive, and that is all") {
  Two two;
  const std::string slow = two.b.beat(kStandby, Instant{30});
  for (std::size_t i = 0; i <= Heartbeat::kSentKept; ++i) two.a.beat(kPrimary, Instant{40});
  CHECK(counts(two.a, slow, 50));
  CHECK(two.a.received_at() == Instant{50});
  CHECK(two.a.round_trip_at() == Instant{10});
}

TEST_CASE("strangers are refused, and told apart") {
  Two two;
  const auto why = [&](Heartbeat other) {
    return two.a.on_datagram(other.beat(kStandby, Instant{30}), Instant{30}).error().text;
  };
  CHECK(why(node(2, 300, "another")).find("secret") != std::string::npos);
  CHECK(why({"secret", {8, 2, 300}}).find("cluster.id") != std::string::npos);
  CHECK(why(node(1, 300)).find("node.id") != std::string::npos);
  CHECK(two.a.received_at() == Instant{13});
}

TEST_CASE("a standby that is asked notes once that it is outdated, and the primary hears it") {
  Two two;
  CHECK_FALSE(two.b.is_outdate_requested(kTerm));
  counts(two.b, two.a.beat(asking(1), Instant{30}), 30);
  CHECK(two.b.is_outdate_requested(kTerm));
  CHECK_FALSE(two.b.is_outdate_requested(Term{2, 1}));
  CHECK_FALSE(two.a.has_confirmed_outdated(1));
  two.b.confirm_outdated();
  CHECK_FALSE(two.b.is_outdate_requested(kTerm));
  counts(two.a, two.b.beat(kStandby, Instant{31}), 31);
  CHECK(two.a.has_confirmed_outdated(1));
  CHECK_FALSE(two.a.has_confirmed_outdated(0));
}

TEST_CASE("what was noted after one loss is no answer after the next") {
  Two two;
  counts(two.b, two.a.beat(asking(1), Instant{30}), 30);
  two.b.confirm_outdated();
  const std::string old = two.b.beat(kStandby, Instant{31});
  counts(two.b, two.a.beat(asking(2), Instant{32}), 32);
  CHECK(two.b.is_outdate_requested(kTerm));
  CHECK(counts(two.a, old, 33));
  CHECK_FALSE(two.a.has_confirmed_outdated(2));
  // Nor to another life of the primary that counts from 1 again.
  Heartbeat again = node(1, 101);
  beat_unanswered(two.b);
  counts(two.b, again.beat(asking(1), Instant{40}), 40);
  CHECK(counts(again, two.b.beat(kStandby, Instant{41}), 41));
  CHECK_FALSE(again.has_confirmed_outdated(1));
  CHECK(counts(two.b, again.beat(asking(1), Instant{42}), 42));
  CHECK(two.b.is_outdate_requested(kTerm));
}

TEST_CASE("nobody is asked by who does not lead") {
  Two two;
  Beat former = asking(1);
  former.leads = false;
  CHECK(counts(two.b, two.a.beat(former, Instant{30}), 30));
  CHECK_FALSE(two.b.is_outdate_requested(kTerm));
}

TEST_CASE("while the secret is changed, the nodes hear each other whichever has the new one") {
  Two two;
  const auto hear_each_other = [&](std::int64_t ms) {
    counts(two.b, two.a.beat(kPrimary, Instant{ms}), ms);  // May still be signed with the old one.
    const bool a_hears = counts(two.a, two.b.beat(kStandby, Instant{ms + 1}), ms + 1);
    return a_hears && counts(two.b, two.a.beat(kPrimary, Instant{ms + 2}), ms + 2);
  };
  two.a.set_secrets({"new", "secret"});
  CHECK(hear_each_other(30));
  two.b.set_secrets({"new", "secret"});
  CHECK(hear_each_other(40));
  two.a.set_secrets({"new"});
  CHECK(hear_each_other(50));
  two.b.set_secrets({"new"});
  CHECK(hear_each_other(60));
}

TEST_CASE("a clone that gets the primary's datagrams neither counts nor confirms for the standby") {
  Two two;
  Heartbeat clone = node(2, 201);
  for (std::int64_t ms = 30; ms < 60; ++ms) {
    counts(clone, two.a.beat(asking(1), Instant{ms}), ms);
    clone.confirm_outdated();
    CHECK_FALSE(counts(two.a, clone.beat(kStandby, Instant{ms}), ms));
    CHECK_FALSE(two.a.has_confirmed_outdated(1));
    CHECK(counts(two.a, two.b.beat(kStandby, Instant{ms}), ms));
  }
}

TEST_CASE("a clone of the running standby does not displace it by counting faster") {
  Two two;
  Two copy;
  for (int i = 0; i < 100; ++i) counts(two.a, copy.b.beat(kStandby, Instant{25}), 25);
  for (std::int64_t ms = 30; ms < 60; ++ms) {
    counts(two.b, two.a.beat(kPrimary, Instant{ms}), ms);
    CHECK(counts(two.a, two.b.beat(kStandby, Instant{ms}), ms));
    CHECK_FALSE(counts(two.a, copy.b.beat(kStandby, Instant{ms}), ms));
    CHECK(two.a.round_trip_at() == Instant{ms});
  }
}
