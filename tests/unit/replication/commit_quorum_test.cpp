#include "replication/commit_quorum.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Phase = CommitPoint::Phase;

namespace {

// A primary whose log ends at record 4, with a standby that follows.
struct QuorumFixture {
  void append() {
    log.append({{{1, 1}, log.end().lsn + 1, 0}, "record"}, now);
    quorum.local(log.end().lsn, log.end().lsn);
  }
  void acknowledge() {
    const Lsn lsn = log.end().lsn;
    quorum.standby({lsn, lsn, lsn});
    quorum.admit({lsn, lsn, lsn}, true, now);
  }
  void lose_and_go_alone() {
    REQUIRE(quorum.lose_standby(now));
    REQUIRE_FALSE(quorum.confirm_change(now));
    REQUIRE(quorum.phase() == Phase::solo);
  }
  // Until a standby that stays near is admitted and in sync, ms.
  Milliseconds pair() {
    const Instant begin = now;
    acknowledge();
    if (quorum.phase() == Phase::solo) {
      now = quorum.admission_at() - 1ms;
      acknowledge();
      REQUIRE(quorum.phase() == Phase::solo);
      now += 1ms;
      acknowledge();
    }
    REQUIRE(quorum.confirm_change(now));
    return now - begin;
  }

  Instant now{1'000'000};
  ReplicationConfig config;
  RecentLog log{{{1, 1}, 4, 0}, true};
  CommitQuorum quorum{config, false, log};
};

}  // namespace

TEST_CASE("a standby is admitted later each time, until one has stayed for ten minutes") {
  QuorumFixture fixture;
  CHECK(fixture.pair() == 0ms);
  for (const Milliseconds wait : {2'000ms, 4'000ms, 8'000ms}) {
    fixture.lose_and_go_alone();
    CHECK(fixture.pair() == wait);
  }
  fixture.now += 600s;
  fixture.lose_and_go_alone();
  CHECK(fixture.pair() == 0ms);
}

TEST_CASE("commits need a standby that was lost until the change is confirmed") {
  QuorumFixture fixture;
  fixture.pair();
  fixture.append();
  CHECK(fixture.quorum.committed() == 4);
  CHECK(fixture.quorum.waiting_since() == fixture.now);
  CHECK(fixture.quorum.lose_standby(fixture.now));
  CHECK_FALSE(fixture.quorum.lose_standby(fixture.now));
  CHECK_FALSE(fixture.quorum.in_sync());
  CHECK(fixture.quorum.waiting_since().is_never());
  CHECK(fixture.quorum.committed() == 4);
  CHECK(fixture.quorum.wanted_change() == QuorumChange::alone);
  CHECK_FALSE(fixture.quorum.confirm_change(fixture.now));
  CHECK(fixture.quorum.committed() == 5);
  CHECK(fixture.quorum.is_settled());
}

TEST_CASE("a node whose term is over commits nothing more, and wants no change") {
  QuorumFixture fixture;
  fixture.pair();
  REQUIRE(fixture.quorum.lose_standby(fixture.now));
  fixture.quorum.supersede();
  CHECK(fixture.quorum.wanted_change() == QuorumChange::none);
  fixture.append();
  CHECK(fixture.quorum.committed() == 4);
  CHECK_FALSE(fixture.quorum.is_settled());
}
