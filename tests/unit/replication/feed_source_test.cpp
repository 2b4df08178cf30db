#include "replication/feed_source.hpp"

#include "tests/unit/replication/sample_log.hpp"
#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

// A store with ten records and what is in them in its tables.
struct Fixture {
  Fixture() {
    log.begin_term({1, 1});
    std::vector<Mutation> many;
    for (std::uint32_t i = 1; i <= 50; ++i)
      many.emplace_back(opened(static_cast<SessionId>(i), "c" + std::to_string(i)));
    log.add(many);
    for (std::uint64_t id = 1; id <= 8; ++id) log.add({stored(id, "t"), queued(kAnn, id, id)});
    store.append(log.records);
    write_tables();
  }
  void write_tables() {
    store.write_tables(log.state.collect_changes(log.end()));
    store.sync();
    log.state.tables_written();
  }
  FeedResponse::What read(std::variant<ReadLog, OpenSnapshot, ReadSnapshot, DropSnapshot> what) {
    auto answer = source.read({7, std::move(what)});
    REQUIRE(answer.has_value());
    CHECK(answer->link == 7);
    return std::move(answer->what);
  }
  LogPiece read_log(Lsn from, std::uint64_t bytes_max) {
    return std::get<LogPiece>(read(ReadLog{from, bytes_max}));
  }
  SnapshotBegin open(std::uint64_t snapshot,
                     std::optional<SnapshotProgress> progress = std::nullopt) {
    return std::get<SnapshotBegin>(read(OpenSnapshot{snapshot, std::move(progress)}));
  }
  // Up to `pieces` of them; all if there are fewer.
  std::vector<SnapshotRows> pieces(std::size_t most) {
    std::vector<SnapshotRows> found;
    while (found.size() < most) {
      FeedResponse::What answer = read(ReadSnapshot{500});
      if (std::holds_alternative<SnapshotEnd>(answer)) break;
      found.push_back(std::get<SnapshotRows>(std::move(answer)));
    }
    return found;
  }

  SampleLog log;
  MemoryStore store;
  FeedSource source{store};
};

SnapshotProgress progress_of(std::uint64_t snapshot, const std::vector<SnapshotRows>& pieces) {
  SnapshotProgress progress{snapshot, pieces.back().table, pieces.back().rows.back().first, 0};
  for (const SnapshotRows& piece : pieces) progress.rows += piece.rows.size();
  return progress;
}

}  // namespace

TEST_CASE("a piece of the log begins where it was asked for and is about as large as asked") {
  Fixture fixture;
  const LogPiece all = fixture.read_log(4, 1'000'000);
  CHECK(all.from == 4);
  CHECK(all.records == fixture.log.bytes(4, 10));
  CHECK(fixture.read_log(4, 1).records == fixture.log.bytes(4, 4));
  const std::uint64_t two = fixture.log.records[3].bytes.size() + 1;
  CHECK(fixture.read_log(4, two).records == fixture.log.bytes(4, 5));
  CHECK(fixture.read_log(10, 1'000).records == fixture.log.bytes(10, 10));
}

TEST_CASE("a piece has no records where the log holds none") {
  Fixture fixture;
  CHECK(fixture.read_log(11, 1'000).records.empty());
  fixture.store.trim(5);
  CHECK(fixture.read_log(4, 1'000).records.empty());
  CHECK(fixture.read_log(5, 1).records == fixture.log.bytes(5, 5));
}

TEST_CASE("a snapshot is the tables as they stood when it was opened") {
  Fixture fixture;
  const SnapshotBegin begin = fixture.open(3);
  CHECK(begin.snapshot == 3);
  CHECK(begin.at == fixture.log.end());
  CHECK_FALSE(begin.resumed);
  fixture.log.add({opened(static_cast<SessionId>(60), "late")});
  fixture.write_tables();
  MemoryStore copy;
  SnapshotTarget target(copy, begin);
  for (const SnapshotRows& piece : fixture.pieces(1'000)) CHECK(target.write(piece).has_value());
  const auto end = std::get<SnapshotEnd>(fixture.read(ReadSnapshot{500}));
  CHECK(target.finish(end).has_value());
  std::size_t sessions = 0;
  REQUIRE(copy.read_table(Table::sessions, [&](ByteView, ByteView) { return ++sessions > 0; })
              .has_value());
  CHECK(sessions == 50);
}

TEST_CASE("a snapshot goes on behind what was taken of it") {
  Fixture fixture;
  const SnapshotBegin begin = fixture.open(3);
  auto taken = fixture.pieces(2);
  (void)fixture.pieces(3);  // On their way when the link was lost.
  const SnapshotBegin again = fixture.open(3, progress_of(3, taken));
  CHECK(again.resumed);
  CHECK(again.at == begin.at);
  MemoryStore copy;
  SnapshotTarget target(copy, begin);
  for (const SnapshotRows& piece : taken) REQUIRE(target.write(piece).has_value());
  for (const SnapshotRows& piece : fixture.pieces(1'000)) CHECK(target.write(piece).has_value());
  CHECK(target.finish(std::get<SnapshotEnd>(fixture.read(ReadSnapshot{500}))).has_value());
}

TEST_CASE("a snapshot begins anew when what was taken is not of it") {
  Fixture fixture;
  (void)fixture.open(3);
  SnapshotProgress progress = progress_of(3, fixture.pieces(2));
  SUBCASE("another number") {
    progress.snapshot = 2;
  }
  SUBCASE("rows that it does not have there") {
    ++progress.rows;
  }
  SUBCASE("the snapshot was let go") {
    CHECK_FALSE(fixture.source.read({7, DropSnapshot{}}).has_value());
  }
  SUBCASE("another one was opened") {
    (void)fixture.open(4);
  }
  const SnapshotBegin begin = fixture.open(5, progress);
  CHECK(begin.snapshot == 5);
  CHECK_FALSE(begin.resumed);
}

TEST_CASE("without a snapshot there is nothing to read of it") {
  Fixture fixture;
  CHECK(std::holds_alternative<ReadFailed>(fixture.read(ReadSnapshot{500})));
  (void)fixture.open(3);
  CHECK_FALSE(fixture.source.read({7, DropSnapshot{}}).has_value());
  CHECK(std::holds_alternative<ReadFailed>(fixture.read(ReadSnapshot{500})));
}

TEST_CASE("a store whose tables were never written has no snapshot") {
  MemoryStore store;
  FeedSource source(store);
  const auto answer = source.read({7, OpenSnapshot{1, {}}});
  REQUIRE(answer.has_value());
  CHECK_FALSE(std::get<ReadFailed>(answer->what).why.empty());
}
