// Tests a start that reads the summaries of a RocksStore in place of its rows of messages.
#include "storage/recovery/recover.hpp"
#include "storage/store/rocks_store.hpp"
#include "storage/store/rocks_store_options.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <rocksdb/db.h>

using namespace tandemq;
using namespace tandemq::tests;

namespace {

std::unique_ptr<RocksStore> open_summarised(const TempDirectory& directory) {
  RocksOptions options;
  options.directory = directory.path() + "/store";
  auto store = RocksStore::open(options);
  REQUIRE(store);
  return std::move(*store);
}

// Returns the name of the only file of the default column family in a closed store.
std::string file_of_summaries(const TempDirectory& directory) {
  std::unique_ptr<rocksdb::DB> db;
  RocksOptions options;
  options.directory = directory.path() + "/store";
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  REQUIRE(open_rocksdb(database_options(options), options.directory, column_families(options),
                       families, db)
              .ok());
  rocksdb::ColumnFamilyMetaData summaries;
  db->GetColumnFamilyMetaData(&summaries);
  for (rocksdb::ColumnFamilyHandle* family : families)
    REQUIRE(db->DestroyColumnFamilyHandle(family).ok());
  REQUIRE(summaries.file_count == 1);
  return summaries.levels.at(0).files.at(0).relative_filename;
}

// Replaces the default column family of a closed store, and returns its former rows.
TableContent exchange_summaries(const TempDirectory& directory, const TableContent& rows) {
  RocksOptions options;
  options.directory = directory.path() + "/store";
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  std::unique_ptr<rocksdb::DB> db;
  REQUIRE(open_rocksdb(database_options(options), options.directory, column_families(options),
                       families, db)
              .ok());
  TableContent former;
  std::unique_ptr<rocksdb::Iterator> row(db->NewIterator({}));
  for (row->SeekToFirst(); row->Valid(); row->Next())
    former.emplace_back(row->key().ToString(), row->value().ToString());
  row.reset();
  for (const auto& old : former) REQUIRE(db->Delete({}, old.first).ok());
  for (const auto& next : rows) REQUIRE(db->Put({}, next.first, next.second).ok());
  for (rocksdb::ColumnFamilyHandle* family : families) db->DestroyColumnFamilyHandle(family);
  return former;
}

// Queues and retains messages, and discards enough of them to empty some rows and thin out others.
void change_queues(RecordedHistory& history, std::mt19937& random) {
  const State& state = history.state;
  const auto any_session = [&] { return random() % 2 == 0 ? in_history::kAnn : in_history::kBob; };
  for (auto count = 1 + random() % 600; count > 0; --count) {
    const std::uint64_t id = number(state.next_message_id()) + (random() % 9 == 0 ? 200 : 0);
    const SessionId session = any_session();
    Message message = *in_history::stored(id, std::to_string(id % 3), noise(id, id % 300)).message;
    if (random() % 4 == 0) message.expires_at = Instant{static_cast<std::int64_t>(1 + random())};
    std::vector<Mutation> mutations = {
        MessageStored{std::make_shared<const Message>(message)},
        in_history::queued(session, state.session(session)->outgoing.next_sequence(), id)};
    if (random() % 300 == 0) mutations.emplace_back(RetainedSet{message.id});
    history.record(mutations);
  }
  for (auto count = random() % 500; count > 0; --count) {
    const Session& session = *state.session(any_session());
    const std::size_t size = std::min<std::size_t>(session.outgoing.size(), 30);
    if (size > 0)
      history.record({Discarded{session.id, session.outgoing[random() % size].sequence}});
  }
}

Recovery start_quickly(const Store& store, State& state) {
  return recover(store, state, {.message_cache_bytes = 0, .progress = {}, .verified_bytes = 0});
}

}  // namespace

TEST_CASE("a start from summaries gives the same State, also after a version that ignores them") {
  for (std::uint32_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const TempDirectory directory;
    MemoryStore log;
    RecordedHistory history(log);
    history.record({TermStart{{1, 0}, 1},
                    SessionOpened{in_history::kAnn, "ann", "", 60, Instant{1}, true},
                    SessionOpened{in_history::kBob, "bob", "", 60, Instant{1}, true}});
    TableContent summaries;
    for (int round = 0; round < 8; ++round) {
      CAPTURE(round);
      change_queues(history, random);
      auto store = open_summarised(directory);
      store->write_tables(history.state.collect_changes(history.position));
      store->flush_tables();
      history.state.tables_written();
      store.reset();
      const bool is_downgraded = random() % 4 == 0;
      const TableContent current = exchange_summaries(directory, summaries);
      if (!is_downgraded) exchange_summaries(directory, summaries = current);

      store = open_summarised(directory);
      CHECK(store->summarised_from().has_value() == !is_downgraded);
      State state;
      CHECK(report_of(start_quickly(*store, state)) == "");
      CHECK(state.digest() == history.state.digest());
      if (is_downgraded) continue;
      const TableContent rows = table_of(*store, Table::messages);
      for (const auto& summary : summaries)  // A deleted row leaves no summary behind.
        CHECK((summary.first.empty() ||
               std::ranges::count(rows, summary.first, &TableContent::value_type::first) == 1));
    }
  }
}

TEST_CASE("a start reads a row of messages only if it has to, and a damaged summary is harmless") {
  const TempDirectory directory;
  auto store = open_summarised(directory);
  RecordedHistory history(*store);
  history.begin();
  history.go_on();
  history.write_tables();
  store.reset();
  TableContent summaries = exchange_summaries(directory, {});
  REQUIRE(summaries.size() == 3);  // The mark, the row with the retained message, and another.

  SUBCASE("the row is damaged") {
    store = open_summarised(directory);
    TableChanges damage = put(Table::messages, summaries.back().first, "damaged");
    damage.at = history.position;
    store->write_tables(damage);
    store.reset();
    exchange_summaries(directory, summaries);
    State thorough;
    CHECK(report_of(recover(*open_summarised(directory), thorough, {})) != "");
  }
  SUBCASE("the summary is damaged") {
    summaries.back().second[3] ^= 1;
    exchange_summaries(directory, summaries);
  }
  SUBCASE("the summaries have another format") {
    summaries.front().second.back() ^= 1;
    exchange_summaries(directory, summaries);
    CHECK_FALSE(open_summarised(directory)->summarised_from().has_value());
  }
  State state;
  CHECK(report_of(start_quickly(*open_summarised(directory), state)) == "");
  CHECK(state.digest() == history.state.digest());
}

TEST_CASE("an unreadable block of summaries loses nothing, and is reported") {
  const TempDirectory directory;
  auto store = open_summarised(directory);
  RecordedHistory history(*store);
  history.begin();
  std::vector<Mutation> backlog;
  for (std::uint64_t id = 5; id < 20'000; ++id) {
    backlog.emplace_back(in_history::stored(id, "t", noise(id, 20)));
    backlog.emplace_back(in_history::queued(in_history::kAnn, id, id));
  }
  history.record(backlog);
  history.write_tables();
  store->flush_tables();
  store.reset();
  const std::string name = file_of_summaries(directory);
  std::string bytes = files_in(directory.path() + "/store").at(name);
  bytes[bytes.size() / 2] ^= 1;
  std::ofstream(directory.path() + "/store/" + name, std::ios::binary) << bytes;

  store = open_summarised(directory);
  State state;
  CHECK(report_of(start_quickly(*store, state)) == "");
  CHECK(state.digest() == history.state.digest());
  CHECK(store->damage().found());
  State thorough;
  CHECK(report_of(recover(*store, thorough, {})).find("summaries") != std::string::npos);
}
