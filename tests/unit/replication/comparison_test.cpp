#include "replication/comparison.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Phase = Comparison::Phase;

namespace {

constexpr StateDigest kFirst{10, 0, 256, 0xA1};
constexpr StateDigest kSecond{12, 256, 300, 0xB2};

}  // namespace

TEST_CASE("parts go one after the other, and the last one that is equal ends it") {
  Comparison comparison;
  CHECK_FALSE(comparison.wants_part());
  comparison.request(Instant{});
  CHECK(comparison.wants_part());
  comparison.sent(kFirst, false);
  CHECK_FALSE(comparison.wants_part());
  comparison.receive(kFirst);
  CHECK(comparison.wants_part());
  CHECK(comparison.next_session() == 256);
  comparison.sent(kSecond, true);
  CHECK(comparison.phase() == Phase::under_way);
  comparison.receive(kSecond);
  CHECK(comparison.phase() == Phase::equal);
  CHECK(comparison.first_lsn() == 10);
  CHECK(comparison.last_lsn() == 12);
  CHECK(comparison.parts() == 2);
  CHECK(comparison.ours() == comparison.theirs());
  CHECK(comparison.ours() != 0);
}

TEST_CASE("a part that differs ends it, with both digests and a sentence") {
  Comparison comparison;
  comparison.request(Instant{});
  comparison.sent(kFirst, false);
  StateDigest other = kFirst;
  ++other.digest;
  comparison.receive(other);
  CHECK(comparison.phase() == Phase::differs);
  CHECK(comparison.ours() != comparison.theirs());
  CHECK(comparison.why().find("from 0 to 256") != std::string::npos);
  comparison.end("the link was lost", false);
  CHECK(comparison.phase() == Phase::differs);
}

TEST_CASE("what answers another question is no answer") {
  Comparison comparison;
  comparison.receive(kFirst);
  CHECK(comparison.phase() == Phase::none);
  comparison.request(Instant{});
  comparison.sent(kFirst, true);
  for (StateDigest other : {StateDigest{11, 0, 256, 0xA1}, StateDigest{10, 1, 256, 0xA1},
                            StateDigest{10, 0, 255, 0xA1}}) {
    comparison.receive(other);
    CHECK(comparison.phase() == Phase::under_way);
  }
}

TEST_CASE("a held result goes to the next request, but only once and only in time") {
  for (const Phase result : {Phase::equal, Phase::differs, Phase::broken}) {
    for (const std::int64_t repeated_at : {0, 99, 100, 1'000}) {
      CAPTURE(result);
      CAPTURE(repeated_at);
      Comparison comparison;
      comparison.request(Instant{});
      comparison.sent(kFirst, true);
      comparison.hold_result(Instant{100});
      if (result == Phase::equal) comparison.receive(kFirst);
      comparison.end("a reason", result == Phase::differs);
      comparison.request(Instant{repeated_at});
      CHECK(comparison.phase() == (repeated_at < 100 ? result : Phase::under_way));
      comparison.request(Instant{repeated_at});
      CHECK(comparison.phase() == Phase::under_way);
    }
  }
}

TEST_CASE("a request that joins a running comparison ends the hold") {
  Comparison comparison;
  comparison.request(Instant{});
  comparison.sent(kFirst, true);
  comparison.hold_result(Instant{100});
  comparison.request(Instant{1});
  comparison.receive(kFirst);
  CHECK(comparison.phase() == Phase::equal);
  comparison.request(Instant{2});
  CHECK(comparison.phase() == Phase::under_way);
}

TEST_CASE("a comparison that is broken off says why, and another one can begin") {
  Comparison comparison;
  comparison.request(Instant{});
  comparison.sent(kFirst, true);
  comparison.end("the link was lost", false);
  CHECK(comparison.phase() == Phase::broken);
  CHECK(comparison.why() == "the link was lost");
  comparison.request(Instant{});
  CHECK(comparison.wants_part());
  CHECK(comparison.next_session() == 0);
  CHECK(comparison.parts() == 0);
}
