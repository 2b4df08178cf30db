#include "replication/feed.hpp"

#include "tests/unit/replication/feed_fixture.hpp"
#include "tests/unit/storage/state/mutations.hpp"

#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using Phase = Comparison::Phase;

namespace {

constexpr std::uint32_t kSessions = 600;
constexpr std::size_t kMegabyte = 1U << 20U;

// With a standby that has everything.
struct CompareFixture : FeedFixture {
  CompareFixture() {
    std::vector<Mutation> many;
    for (std::uint32_t i = 1; i <= kSessions; ++i)
      many.emplace_back(opened(static_cast<SessionId>(i), "c" + std::to_string(i)));
    append(log.add(many));
    connect();
    append();
    acknowledge();
    frames();
  }

  // The digest that is sent now; it is answered with `wrong` added.
  StateDigest answer(std::uint64_t wrong = 0) {
    feed.send_comparison();
    const auto digests = frames<StateDigest>();
    REQUIRE(digests.size() == 1);
    StateDigest theirs = digests[0];
    theirs.digest += wrong;
    feed.receive(theirs, now);
    return digests[0];
  }
};

}  // namespace

TEST_CASE("all sessions are compared when somebody asks, a part at a time, without a record") {
  CompareFixture fixture;
  fixture.feed.send_comparison();
  CHECK(fixture.frames<StateDigest>().empty());
  REQUIRE(fixture.feed.begin_comparison(Instant{}).has_value());
  std::uint32_t next = 0;
  while (fixture.feed.comparison().wants_part()) {
    const StateDigest part = fixture.answer();
    CHECK(part.first_session == next);
    CHECK(part.lsn == fixture.log.end().lsn);
    next = part.last_session;
  }
  CHECK(next > kSessions);
  CHECK(fixture.feed.comparison().phase() == Phase::equal);
  CHECK(fixture.feed.comparison().parts() == 3);
}

TEST_CASE("a second request joins the comparison that is running") {
  CompareFixture fixture;
  REQUIRE(fixture.feed.begin_comparison(Instant{}).has_value());
  const StateDigest first = fixture.answer();
  REQUIRE(fixture.feed.begin_comparison(Instant{}).has_value());
  CHECK(fixture.answer().first_session == first.last_session);
}

TEST_CASE("a digest that differs ends the comparison and not the link") {
  CompareFixture fixture;
  REQUIRE(fixture.feed.begin_comparison(Instant{}).has_value());
  fixture.answer(1);
  CHECK(fixture.feed.comparison().phase() == Phase::differs);
  CHECK_FALSE(fixture.feed.take_hang_up().has_value());
}

TEST_CASE("a comparison waits for records that are to be sent first, and ends with the link") {
  CompareFixture fixture;
  REQUIRE(fixture.feed.begin_comparison(Instant{}).has_value());
  for (int i = 0; i < 10; ++i) fixture.append(kMegabyte);
  fixture.feed.send_comparison();
  CHECK(fixture.frames<StateDigest>().empty());
  fixture.feed.disconnected(fixture.now);
  CHECK(fixture.feed.comparison().phase() == Phase::broken);
  CHECK_FALSE(fixture.feed.begin_comparison(Instant{}).has_value());  // Nobody is there.
}
