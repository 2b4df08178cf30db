// Which records the nodes of a pair flush at once.
#include "tests/unit/replication/feed_fixture.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace tandemq::tests {

TEST_CASE("a pair flushes at once only while an output waits") {
  FeedFixture fixture(feed_config(ReplicationMode::flushed));
  fixture.pair();
  const Lsn end = fixture.log.end().lsn;
  fixture.feed.await({.last = end});
  fixture.append();
  CHECK_FALSE(fixture.frames<Records>().at(0).flush);
  fixture.acknowledge(end + 1, end + 1, end);
  CHECK(fixture.feed.committed() == end);

  std::size_t records = 0;
  SUBCASE("for a new record") {
    fixture.feed.await({.last = end + 2});
    CHECK(fixture.feed.quorum().needs_flush());
    fixture.append();
    records = 1;
  }
  SUBCASE("for a record that has been sent") {
    for (int batch = 0; batch < 2; ++batch) fixture.feed.await({.last = end + 1});
  }
  const std::vector<Records> frames = fixture.frames<Records>();
  REQUIRE(frames.size() == 1);
  CHECK(frames[0].first == end + 2);
  CHECK(frames[0].flush);
  CHECK(frames[0].records.size() == records);

  // A later frame must not withdraw the request before the standby has flushed.
  fixture.append();
  CHECK(fixture.frames<Records>().at(0).flush);
  fixture.acknowledge();
  CHECK(fixture.feed.committed() == fixture.log.end().lsn);
  fixture.append();
  CHECK_FALSE(fixture.frames<Records>().at(0).flush);

  for (int i = 0; i < 20; ++i) fixture.append(60'000);  // Too much to leave to the periodic sync.
  CHECK(fixture.frames<Records>().back().flush);
}

TEST_CASE("the wait for a standby's flush begins with its record, however large later ones are") {
  FeedFixture fixture;
  fixture.pair();
  fixture.pass(1s);
  const Lsn first = fixture.log.end().lsn + 1;
  fixture.feed.await({.flushed = first});
  for (Lsn lsn = first; lsn < first + 5; ++lsn) {
    fixture.append(60'000);
    fixture.acknowledge(lsn, lsn, first);
  }
  fixture.feed.await({.flushed = first + 1});
  CHECK(fixture.feed.quorum().waiting_since() == fixture.now);
}

}  // namespace tandemq::tests
