#include "replication/commit_quorum.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Phase = CommitPoint::Phase;

namespace {

// A primary whose log ends at record 4, with a standby that follows.
struct QuorumLab {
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
  QuorumLab lab;
  CHECK(lab.pair() == 0ms);
  for (const Milliseconds wait : {2'000ms, 4'000ms, 8'000ms}) {
    lab.lose_and_go_alone();
    CHECK(lab.pair() == wait);
  }
  lab.now += 600s;
  lab.lose_and_go_alone();
  CHECK(lab.pair() == 0ms);
}

TEST_CASE("commits need a standby that was lost until the change is confirmed") {
  QuorumLab lab;
  lab.pair();
  lab.append();
  CHECK(lab.quorum.committed() == 4);
  CHECK(lab.quorum.waiting_since() == lab.now);
  CHECK(lab.quorum.lose_standby(lab.now));
  CHECK_FALSE(lab.quorum.lose_standby(lab.now));
  CHECK_FALSE(lab.quorum.in_sync());
  CHECK(lab.quorum.waiting_since().is_never());
  CHECK(lab.quorum.committed() == 4);
  CHECK(lab.quorum.wanted_change() == QuorumChange::alone);
  CHECK_FALSE(lab.quorum.confirm_change(lab.now));
  CHECK(lab.quorum.committed() == 5);
  CHECK(lab.quorum.is_settled());
}

TEST_CASE("a node whose term is over commits nothing more, and wants no change") {
  QuorumLab lab;
  lab.pair();
  REQUIRE(lab.quorum.lose_standby(lab.now));
  lab.quorum.supersede();
  CHECK(lab.quorum.wanted_change() == QuorumChange::none);
  lab.append();
  CHECK(lab.quorum.committed() == 4);
  CHECK_FALSE(lab.quorum.is_settled());
}
