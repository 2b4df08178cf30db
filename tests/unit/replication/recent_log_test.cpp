#include "replication/recent_log.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr std::size_t kMegabyte = 1U << 20U;

void append(RecentLog& log, std::size_t size, std::int64_t at_ms = 0) {
  log.append({{{1, 1}, log.end().lsn + 1, 0}, std::string(size, 'r')}, Instant{at_ms});
}

// Returns a log of records 5 to 8, with 10, 20, 30 and 40 bytes.
RecentLog four() {
  RecentLog log({{1, 1}, 4, 0}, true);
  for (const std::size_t size : {10U, 20U, 30U, 40U})
    append(log, size, static_cast<std::int64_t>(size));
  return log;
}

}  // namespace

TEST_CASE("recent records are read from any of them on, about as many bytes as wanted") {
  const RecentLog log = four();
  CHECK(log.first() == 5);
  CHECK(log.end().lsn == 8);
  CHECK(log.read(6, 50).size() == 2);
  CHECK(log.read(6, 51).size() == 3);
  CHECK(log.read(6, 1) == std::vector<RecordBytes>{std::string(20, 'r')});
  CHECK(log.read(4, 100).empty());
  CHECK(log.read(9, 100).empty());
  CHECK(log.appended_at(7) == Instant{30});
}

TEST_CASE("the bytes of recent records count from any of them on") {
  const RecentLog log = four();
  CHECK(log.bytes_from(1) == 100);
  CHECK(log.bytes_from(7) == 70);
  CHECK(log.bytes_from(9) == 0);
  CHECK(log.last_within(6, 49) == 6);
  CHECK(log.last_within(6, 50) == 7);
  CHECK(log.last_within(6, 19) == 5);
  CHECK(log.last_within(1, 1'000) == 8);
  CHECK(log.last_within(9, 0) == 8);
}

TEST_CASE("the oldest records leave the memory, but never the last one") {
  RecentLog log({}, true);
  for (int i = 0; i < 40; ++i) append(log, kMegabyte);
  CHECK(log.first() == 9);
  append(log, 40 * kMegabyte);
  CHECK(log.first() == 41);
  CHECK(log.read(41, 1).size() == 1);
}

TEST_CASE("a node without a peer keeps no records in memory") {
  RecentLog log({{1, 1}, 4, 0}, false);
  append(log, 10);
  CHECK(log.end().lsn == 5);
  CHECK(log.first() == 6);
  CHECK(log.read(5, 1).empty());
  CHECK(log.bytes_from(1) == 0);
}

TEST_CASE("shrinking keeps the records that are needed, and always the last one") {
  RecentLog log = four();
  const Lsn first = log.first();
  log.shrink(UINT64_MAX, UINT64_MAX);
  CHECK(log.first() == first);
  log.shrink(0, first + 1);
  CHECK(log.first() == first + 1);
  log.shrink(0, UINT64_MAX);
  CHECK(log.first() == log.end().lsn);
}
