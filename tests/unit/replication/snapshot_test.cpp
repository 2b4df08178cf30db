#include "replication/snapshot.hpp"

#include "storage/recovery/recover.hpp"
#include "tests/unit/storage/state/mutations.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::table_of;

constexpr std::uint64_t kSnapshot = 77;

// A store whose tables hold a life of sessions, messages, retained messages and wills.
struct Original {
  MemoryStore store;
  State state;
  Position at{{3, 9}, 4'711, 0xABCD};

  Original() {
    tests::RandomSteps steps(5, /*volatile_too=*/false);
    for (int i = 0; i < 3'000; ++i)
      for (const Mutation& mutation : steps.next(state)) state.apply(mutation);
    store.write_tables(state.collect_changes(at));
    store.sync();
    state.tables_written();
    for (std::size_t i = 0; i < kTableCount; ++i)
      REQUIRE_FALSE(table_of(store, static_cast<Table>(i)).empty());
  }

  [[nodiscard]] SnapshotSource source() const {
    auto source = SnapshotSource::open(kSnapshot, store.snapshot());
    REQUIRE(source.has_value());
    return std::move(*source);
  }
};

std::optional<SnapshotRows> next(SnapshotSource& source, std::uint64_t bytes_max) {
  auto piece = source.next(bytes_max);
  REQUIRE(piece.has_value());
  return std::move(*piece);
}

std::vector<SnapshotRows> all_pieces(SnapshotSource& source, std::uint64_t bytes_max) {
  std::vector<SnapshotRows> pieces;
  while (auto piece = next(source, bytes_max)) pieces.push_back(std::move(*piece));
  return pieces;
}

std::uint64_t rows_of(const std::vector<SnapshotRows>& pieces) {
  std::uint64_t rows = 0;
  for (const SnapshotRows& piece : pieces) rows += piece.rows.size();
  return rows;
}

std::string error_of(const Result<void>& result) {
  return result ? std::string() : result.error().text;
}

void check_same_tables(const Store& target, const Store& original) {
  for (std::size_t i = 0; i < kTableCount; ++i) {
    CAPTURE(i);
    CHECK(table_of(target, static_cast<Table>(i)) == table_of(original, static_cast<Table>(i)));
  }
}

void check_recovers(const Store& target, const State& expected, Lsn end) {
  State state;
  const Recovery recovery = recover(target, state, {});
  CHECK(recovery.damage.empty());
  CHECK(recovery.broken.empty());
  CHECK(recovery.position.lsn == end);
  CHECK(state.digest() == expected.digest());
}

}  // namespace

TEST_CASE(
    "the tables that a snapshot brings are the tables it was made of, in pieces of any size") {
  const Original original;
  for (const std::uint64_t bytes_max : {1ULL, 100ULL, 1'000ULL, 65'536ULL, 1ULL << 40U}) {
    CAPTURE(bytes_max);
    SnapshotSource source = original.source();
    CHECK(source.at() == original.at);
    CHECK_FALSE(source.begin().resumed);
    CHECK(source.begin().at == original.at);
    CHECK(source.begin().rows > 30);
    MemoryStore store;
    SnapshotTarget target(store, source.begin());
    const std::vector<SnapshotRows> pieces = all_pieces(source, bytes_max);
    for (const SnapshotRows& piece : pieces) CHECK(error_of(target.write(piece)).empty());
    CHECK(source.end().rows == rows_of(pieces));
    CHECK(table_of(store, Table::meta).empty());  // It is not whole yet.
    CHECK(error_of(target.finish(source.end())).empty());
    CHECK(store.unsynced() == 0);
    check_same_tables(store, original.store);
    check_recovers(store, original.state, original.at.lsn);
  }
}

TEST_CASE("a piece holds rows of one table, at least one and not many more bytes than asked for") {
  const Original original;
  SnapshotSource one_each = original.source();
  for (const SnapshotRows& piece : all_pieces(one_each, 1)) CHECK(piece.rows.size() == 1);
  SnapshotSource source = original.source();
  for (const SnapshotRows& piece : all_pieces(source, 1'000)) {
    std::uint64_t bytes = 0;
    for (const auto& [key, value] : piece.rows) bytes += key.size() + value.size();
    CHECK(bytes - piece.rows.back().first.size() - piece.rows.back().second.size() < 1'000);
  }
  CHECK_FALSE(next(source, 1).has_value());  // And nothing behind the end.
}

TEST_CASE("a snapshot of its moment and the log behind it lead to the State of the primary") {
  Original primary;
  SnapshotSource source = primary.source();
  Position end = primary.at;
  std::vector<Record> records;
  for (const char* client : {"late", "later"}) {
    RecordDraft draft;
    const Mutation opened = tests::opened(primary.state.free_session_id(), client);
    primary.state.apply(opened);
    draft.add(opened);
    records.push_back(draft.seal(end, end.term, Instant{1'000}));
    end = records.back().position;
    primary.store.write_tables(primary.state.collect_changes(end));
    primary.state.tables_written();
  }
  MemoryStore standby;
  SnapshotTarget target(standby, source.begin());
  for (const SnapshotRows& piece : all_pieces(source, 2'000))
    CHECK(error_of(target.write(piece)).empty());
  CHECK(error_of(target.finish(source.end())).empty());
  standby.append(records);
  check_recovers(standby, primary.state, end.lsn);
}

TEST_CASE("after any piece another target over the same store goes on where the last one was") {
  const Original original;
  SnapshotSource whole = original.source();
  const std::size_t count = all_pieces(whole, 2'000).size();
  REQUIRE(count > 5);
  for (std::size_t taken = 0; taken <= count; ++taken) {
    CAPTURE(taken);
    SnapshotSource source = original.source();
    MemoryStore store;
    SnapshotTarget first(store, source.begin());
    for (std::size_t i = 0; i < taken; ++i)
      CHECK(error_of(first.write(*next(source, 2'000))).empty());
    if (taken < count) next(source, 2'000);  // Sent, and lost with the link.
    REQUIRE(source.resume(first.progress()));
    CHECK(source.begin().resumed);
    SnapshotTarget second(store, source.begin());
    CHECK(second.progress() == first.progress());
    for (const SnapshotRows& piece : all_pieces(source, 700))
      CHECK(error_of(second.write(piece)).empty());
    CHECK(source.end().rows == whole.end().rows);
    CHECK(source.end().checksum == whole.end().checksum);
    CHECK(error_of(second.finish(source.end())).empty());
    check_same_tables(store, original.store);
  }
}

TEST_CASE("the same target goes on too, also when it had the last row already") {
  const Original original;
  SnapshotSource source = original.source();
  MemoryStore store;
  SnapshotTarget target(store, source.begin());
  for (const SnapshotRows& piece : all_pieces(source, 5'000))
    CHECK(error_of(target.write(piece)).empty());
  REQUIRE(source.resume(target.progress()));
  const std::vector<SnapshotRows> again = all_pieces(source, 5'000);
  REQUIRE(again.size() == 1);
  CHECK(again[0].table == Table::meta);
  CHECK(error_of(target.write(again[0])).empty());
  CHECK(error_of(target.finish(source.end())).empty());
  check_same_tables(store, original.store);
}

TEST_CASE("a source does not go on behind what it has not sent") {
  const Original original;
  SnapshotSource source = original.source();
  MemoryStore store;
  SnapshotTarget target(store, source.begin());
  const SnapshotProgress nothing = target.progress();
  CHECK(error_of(target.write(*next(source, 500))).empty());
  SnapshotProgress progress = target.progress();
  progress.snapshot = kSnapshot + 1;
  CHECK_FALSE(source.resume(progress));
  progress = target.progress();
  progress.last_key += 'x';
  CHECK_FALSE(source.resume(progress));
  progress = target.progress();
  ++progress.rows;
  CHECK_FALSE(source.resume(progress));
  progress = target.progress();
  progress.table = Table::wills;
  CHECK_FALSE(source.resume(progress));
  CHECK_FALSE(source.begin().resumed);
  SnapshotSource fresh = original.source();
  CHECK_FALSE(fresh.resume(target.progress()));  // It has not sent that much.
  CHECK(fresh.resume(nothing));
  CHECK(source.resume(target.progress()));
}

TEST_CASE("rows that are out of order are refused, and nothing of them is written") {
  const Original original;
  SnapshotSource source = original.source();
  MemoryStore store;
  SnapshotTarget target(store, source.begin());
  std::vector<SnapshotRows> pieces = all_pieces(source, 200);
  CHECK(error_of(target.write(pieces[0])).empty());
  const SnapshotProgress before = target.progress();
  CHECK(error_of(target.write(pieces[0])) ==
        "the snapshot cannot be stored: rows of table sessions out of order");
  SnapshotRows swapped = pieces[1];
  REQUIRE(swapped.rows.size() > 1);
  std::swap(swapped.rows[0], swapped.rows[1]);
  CHECK(error_of(target.write(swapped)).ends_with("out of order"));
  SnapshotRows twice = pieces[1];
  twice.rows.push_back(twice.rows.back());
  CHECK(error_of(target.write(twice)).ends_with("out of order"));
  CHECK(error_of(target.write({Table::sessions, {}})).ends_with("a piece has no rows"));
  CHECK(
      error_of(target.write({Table::count, pieces[1].rows})).ends_with("tables are not in order"));
  CHECK(target.progress() == before);
  CHECK(rows_of({pieces[0]}) == table_of(store, Table::sessions).size());
  const auto later = std::find_if(pieces.begin(), pieces.end(), [](const SnapshotRows& piece) {
    return piece.table == Table::messages;
  });
  CHECK(error_of(target.write(*later)).empty());
  CHECK(error_of(target.write(pieces[1])).ends_with("tables are not in order"));
  CHECK(error_of(target.write(pieces.back())).empty());  // The row of meta.
  CHECK(error_of(target.write(*later)).ends_with("rows follow the last one"));
}

TEST_CASE("a snapshot that lacks a piece, or its end, is not whole") {
  const Original original;
  SnapshotSource source = original.source();
  const std::vector<SnapshotRows> pieces = all_pieces(source, 20'000);
  for (std::size_t missing = 0; missing < pieces.size(); ++missing) {
    CAPTURE(missing);
    MemoryStore store;
    SnapshotTarget target(store, source.begin());
    for (std::size_t i = 0; i < pieces.size(); ++i)
      if (i != missing) CHECK(error_of(target.write(pieces[i])).empty());
    CHECK(
        error_of(target.finish(source.end())).starts_with("the snapshot is incomplete: expected "));
    CHECK(table_of(store, Table::meta).empty());
  }
  MemoryStore store;
  SnapshotTarget empty(store, source.begin());
  CHECK(error_of(empty.finish(source.end())).ends_with(" rows, received 0, without the last one"));
}

TEST_CASE("an altered row is refused, and a row that was made up is found at the end") {
  const Original original;
  SnapshotSource source = original.source();
  std::vector<SnapshotRows> pieces = all_pieces(source, 20'000);
  MemoryStore store;
  SnapshotTarget target(store, source.begin());
  SnapshotRows damaged = pieces[0];
  damaged.rows[0].second[3] = static_cast<char>(damaged.rows[0].second[3] ^ 1);
  CHECK(error_of(target.write(damaged)) ==
        "the snapshot cannot be stored: a row of table sessions: checksum does not match");
  CHECK(target.progress().rows == 0);
  auto& [key, value] = pieces[1].rows.front();
  value = seal_row(pieces[1].table, key, "something else");
  for (const SnapshotRows& piece : pieces) CHECK(error_of(target.write(piece)).empty());
  CHECK(error_of(target.finish(source.end())) ==
        "the snapshot is not the one that was sent: its checksum differs");
  CHECK(table_of(store, Table::meta).empty());
}

TEST_CASE("the last row has to say the position that the snapshot began with") {
  const Original original;
  SnapshotSource source = original.source();
  SnapshotBegin begin = source.begin();
  ++begin.at.lsn;
  MemoryStore store;
  SnapshotTarget target(store, begin);
  const std::vector<SnapshotRows> pieces = all_pieces(source, 20'000);
  CHECK(
      error_of(target.write(pieces.back())).ends_with("its last row does not match its position"));
  SnapshotTarget other(store, source.begin());
  SnapshotRows two = pieces.back();
  two.rows.emplace_back("stateless", seal_row(Table::meta, "stateless", "x"));
  CHECK(error_of(other.write(two)).ends_with("its last row does not match its position"));
}

TEST_CASE("there is no snapshot of a store without tables, nor of damaged ones") {
  MemoryStore store;
  const auto empty = SnapshotSource::open(kSnapshot, store.snapshot());
  REQUIRE_FALSE(empty.has_value());
  CHECK(empty.error().text == "there is no snapshot of a store whose tables were never written");
  store.write_tables(tests::put(Table::meta, "state", "nonsense"));
  const auto damaged = SnapshotSource::open(kSnapshot, store.snapshot());
  REQUIRE_FALSE(damaged.has_value());
  CHECK(damaged.error().text == "the meta row cannot be read: checksum does not match");
}

TEST_CASE("a snapshot of a broker that holds nothing has one row") {
  MemoryStore store;
  State state;
  store.write_tables(state.collect_changes({{1, 1}, 1, 1}));
  auto source = SnapshotSource::open(kSnapshot, store.snapshot());
  REQUIRE(source.has_value());
  MemoryStore copy;
  SnapshotTarget target(copy, source->begin());
  const std::vector<SnapshotRows> pieces = all_pieces(*source, 1);
  REQUIRE(pieces.size() == 1);
  CHECK(error_of(target.write(pieces[0])).empty());
  CHECK(error_of(target.finish(source->end())).empty());
  check_recovers(copy, state, 1);
}

}  // namespace tandemq
