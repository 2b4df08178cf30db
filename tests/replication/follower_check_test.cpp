#include "replication/follower_check.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a primary and an older program cannot follow, and learn why") {
  Hello hello;
  hello.feature_level = kFeatureLevel;
  CHECK_FALSE(follower_refusal(hello));
  hello.feature_level = kFeatureLevel - 1;
  const auto older = follower_refusal(hello);
  REQUIRE(older);
  CHECK(older->why == Refused::Why::feature_level);
  CHECK(older->text.ends_with("upgrade that node"));
  hello.is_primary = true;
  CHECK(follower_refusal(hello)->why == Refused::Why::superseded);
}

TEST_CASE("a follower gets records, a cut or a snapshot, as its log and ours say") {
  using Way = Welcome::Way;
  constexpr Term kOld{1, 1};
  constexpr Term kNew{2, 1};
  const TermHistory ours = {{kOld, 1}, {kNew, 8}};
  const Position end{kNew, 10, 0};
  struct Row {
    const char* what;
    Lsn its_end;    // In the old term.
    Lsn tables_at;  // Its tables hold the log up to here.
    Lsn first_lsn;
    Way way;
    Lsn lsn;
  };
  const Row rows[] = {
      {"it is behind", 5, 5, 1, Way::stream, 6},
      {"our log begins right behind its end", 5, 5, 6, Way::stream, 6},
      {"our log begins later", 5, 5, 7, Way::snapshot, 5},
      {"it has records that we lack", 9, 7, 1, Way::cut, 7},
      {"its tables hold them already", 9, 8, 1, Way::snapshot, 7},
      {"our log does not reach back to the fork", 9, 7, 9, Way::snapshot, 7},
  };
  for (const Row& row : rows) {
    INFO(row.what);
    Hello hello;
    hello.end = {kOld, row.its_end, 0};
    hello.tables_at = row.tables_at;
    hello.history = {{kOld, 1}};
    const CatchUp catch_up = catch_up_of(hello, ours, end, row.first_lsn);
    CHECK(catch_up.way == row.way);
    CHECK(catch_up.lsn == row.lsn);
    hello.wants_snapshot = true;
    CHECK(catch_up_of(hello, ours, end, row.first_lsn).way == Way::snapshot);
  }
}
