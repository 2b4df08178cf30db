#include "replication/snapshot_sender.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kNow{1'000'000};

SnapshotBegin begin_of(const OpenSnapshot& open, bool resumed = false) {
  return {open.snapshot, {{1, 1}, 3, 0}, 1'000, 100'000, resumed};
}

SnapshotRows rows_of(std::size_t bytes) {
  return {Table::sessions, {{"key", std::string(bytes - 3, 'r')}}};
}

// The first snapshot has the number 500.
SnapshotSender opened(std::uint64_t bytes_per_s = 0) {
  SnapshotSender sender(500, bytes_per_s);
  sender.opened(begin_of(sender.begin(std::nullopt, kNow)), 0);
  return sender;
}

SnapshotProgress progress_of(std::uint64_t snapshot) {
  return {snapshot, Table::sessions, "key", 10};
}

}  // namespace

TEST_CASE("16 pieces of a snapshot are under way at the most") {
  SnapshotSender sender = opened();
  for (int i = 0; i < 16; ++i) {
    REQUIRE(sender.next_request(kNow));
    sender.sent(rows_of(100), kNow);
  }
  CHECK_FALSE(sender.next_request(kNow));
  sender.acknowledge({1});
  CHECK(sender.next_request(kNow));
  CHECK(sender.progress().rows == 16);
  CHECK(sender.progress().bytes == 1'600);
  sender.sent_all();
  CHECK_FALSE(sender.next_request(kNow));
}

TEST_CASE("the rows of a snapshot keep to their rate") {
  SnapshotSender sender = opened(1'000);
  sender.sent(rows_of(500), kNow);
  CHECK(sender.next_rows_at() == kNow + 500ms);
  CHECK_FALSE(sender.next_request(kNow + 499ms));
  CHECK(sender.next_request(kNow + 500ms));
}

TEST_CASE("a snapshot goes on only if it is held, and the standby has a part of it") {
  SnapshotSender sender = opened();
  SUBCASE("it is") {
    const OpenSnapshot open = sender.begin(progress_of(500), kNow);
    CHECK(open.snapshot == 500);
    CHECK(open.progress == progress_of(500));
    sender.opened(begin_of(open, true), 10);
    CHECK(sender.progress().rows == 10);
  }
  SUBCASE("of another one") {
    const OpenSnapshot open = sender.begin(progress_of(499), kNow);
    CHECK(open.snapshot == 501);
    CHECK_FALSE(open.progress);
  }
  SUBCASE("it was dropped") {
    CHECK(sender.release());
    CHECK_FALSE(sender.release());
    CHECK(sender.begin(progress_of(500), kNow).snapshot == 501);
  }
}

TEST_CASE("no extra log is kept for a snapshot that could not be opened") {
  SnapshotSender sender(500, 0);
  CHECK(sender.begin(std::nullopt, kNow).snapshot == 500);
  sender.disconnected(kNow);
  CHECK(sender.log_allowance() == 0);
}

TEST_CASE("after the connection is lost, the snapshot is held a minute and the log ten") {
  SnapshotSender sender = opened();
  CHECK(sender.log_needed_from() == 4);
  sender.sent_all();
  sender.disconnected(kNow);
  CHECK(sender.expires_at() == kNow + 60s);
  CHECK_FALSE(sender.expire(kNow + 59s));
  CHECK(sender.expire(kNow + 60s));
  CHECK(sender.keeps_log());
  CHECK(sender.log_allowance() == 100'000);
  CHECK(sender.expires_at() == kNow + 600s);
  CHECK_FALSE(sender.expire(kNow + 600s));
  CHECK_FALSE(sender.keeps_log());
  CHECK(sender.log_allowance() == 0);
  CHECK(sender.expires_at().is_never());
}
