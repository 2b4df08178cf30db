#include "replication/catch_up.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a primary and an older program cannot follow, and learn why") {
  Hello hello;
  hello.feature_level = kFeatureLevel;
  CHECK_FALSE(hello_refusal(hello));
  hello.feature_level = kFeatureLevel - 1;
  const auto older = hello_refusal(hello);
  REQUIRE(older);
  CHECK(older->why == Refused::Why::feature_level);
  CHECK(older->text.ends_with("upgrade that node"));
  hello.is_primary = true;
  CHECK(hello_refusal(hello)->why == Refused::Why::superseded);
}

TEST_CASE("a follower gets records, a cut or a snapshot, as its log and ours say") {
  using Method = Welcome::Method;
  constexpr Term kOld{1, 1};
  constexpr Term kNew{2, 1};
  const TermHistory ours = {{kOld, 1}, {kNew, 8}};
  const Position end{kNew, 10, 0};
  struct Row {
    const char* what;
    Lsn its_end;    // In the old term.
    Lsn tables_at;  // Its tables hold the log up to here.
    Lsn first_lsn;
    Method method;
    Lsn lsn;
  };
  const Row rows[] = {
      {"it is behind", 5, 5, 1, Method::stream, 6},
      {"our log begins right behind its end", 5, 5, 6, Method::stream, 6},
      {"our log begins later", 5, 5, 7, Method::snapshot, 5},
      {"it has records that we lack", 9, 7, 1, Method::cut, 7},
      {"its tables hold them already", 9, 8, 1, Method::snapshot, 7},
      {"our log does not reach back to the fork", 9, 7, 9, Method::snapshot, 7},
  };
  for (const Row& row : rows) {
    INFO(row.what);
    Hello hello;
    hello.end = {kOld, row.its_end, 0};
    hello.tables_at = row.tables_at;
    hello.history = {{kOld, 1}};
    const CatchUp catch_up = catch_up_of(hello, ours, end, row.first_lsn);
    CHECK(catch_up.method == row.method);
    CHECK(catch_up.lsn == row.lsn);
    hello.wants_snapshot = true;
    CHECK(catch_up_of(hello, ours, end, row.first_lsn).method == Method::snapshot);
  }
}
