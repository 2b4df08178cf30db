#include "cli/setup/follower_wait.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

Json status_with(int full_syncs, int rows, int lsn = 0, bool in_sync = false) {
  const Json far{{"node", "far"}, {"connected", true},        {"in_sync", in_sync},
                 {"lsn", lsn},    {"full_syncs", full_syncs}, {"full_sync_rows", rows}};
  const Json other{{"node", "other"}, {"connected", true}, {"in_sync", true}};
  return {{"followers", Json::array({other, far})}};
}

std::string outcome(FollowerWait& wait, const Json& status, int minute) {
  const Result<bool> done = wait.poll(status, Minutes(minute));
  if (!done) return done.error().text.substr(0, done.error().text.find(':'));
  return *done ? "in sync" : "waits";
}

}  // namespace

TEST_CASE("a follower that makes progress may take hours") {
  FollowerWait wait("far", Json::object());
  for (int step = 1; step <= 20; ++step)
    CHECK(outcome(wait, status_with(1, step), 9 * step) == "waits");
  for (int step = 21; step <= 40; ++step)
    CHECK(outcome(wait, status_with(1, 0, step), 9 * step) == "waits");
  CHECK(outcome(wait, status_with(1, 0, 40, true), 361) == "in sync");
}

TEST_CASE("the wait for a connected follower ends after ten minutes without progress") {
  FollowerWait wait("far", Json::object());
  CHECK(outcome(wait, status_with(1, 7), 1) == "waits");
  CHECK(outcome(wait, status_with(1, 7), 11) == "waits");
  CHECK(outcome(wait, status_with(1, 7), 12) == "far has made no progress for 10 minutes");
}

TEST_CASE("the wait for a follower ends after five full syncs, not counting earlier ones") {
  FollowerWait wait("far", status_with(6, 0));
  CHECK(outcome(wait, status_with(11, 1), 1) == "waits");
  CHECK(outcome(wait, status_with(12, 0), 2) == "far is not in sync after 5 full syncs");
}

TEST_CASE("the wait for a follower ends after a minute without a connection") {
  FollowerWait wait("far", Json::object());
  CHECK(outcome(wait, status_with(1, 1), 5) == "waits");
  CHECK(outcome(wait, Json::object(), 6) == "waits");
  CHECK(outcome(wait, Json::object(), 7) == "far does not connect to this pair");
}

}  // namespace tandemq
