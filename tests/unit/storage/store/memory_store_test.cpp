#include "tests/unit/storage/store/memory_store.hpp"

#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::append;
using tests::LogContent;
using tests::put;
using tests::table_of;
using tests::TableContent;

struct Content {
  Lsn first = 0;
  Lsn last = 0;
  std::uint64_t bytes = 0;
  LogContent log;
  bool operator==(const Content&) const = default;
};

Content content_of(const MemoryStore& store) {
  return {store.first_lsn(), store.last_lsn(), store.log_bytes(), tests::log_of(store)};
}

void write_something(MemoryStore& store, std::mt19937& random) {
  const Lsn last = store.last_lsn();
  switch (random() % 4) {
    case 0:
      store.trim(store.first_lsn() + random() % 3);
      break;
    case 1:
      store.cut(last + 2 - random() % std::min<Lsn>(last + 2, 4));
      break;
    default:
      append(store, last + 1, std::to_string(random()));
  }
}

}  // namespace

TEST_CASE("a loss of power leaves a prefix of the writes of the log") {
  for (std::uint32_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    MemoryStore store;
    for (std::size_t i = random() % 20; i > 0; --i) write_something(store, random);
    store.sync();
    std::vector<Content> after{content_of(store)};  // By the number of writes since the sync.
    for (std::size_t i = random() % 20; i > 0; --i) {
      write_something(store, random);
      if (store.unsynced() == after.size()) after.push_back(content_of(store));
    }
    REQUIRE(store.unsynced() + 1 == after.size());
    const std::size_t survivors = random() % after.size();
    store.lose_power(survivors);
    CHECK(content_of(store) == after[survivors]);
    CHECK(store.unsynced() == 0);
  }
}

TEST_CASE(
    "what was synced of the log survives every loss of power, and what was settled of the tables") {
  MemoryStore store;
  append(store, 1, "one");
  store.write_tables(put(Table::meta, "state", "1"));
  CHECK(store.unsynced() == 1);
  store.flush_tables();
  CHECK(store.unsynced() == 0);
  append(store, 2, "two");
  store.write_tables(put(Table::meta, "state", "2"));
  store.lose_power(0);
  CHECK(tests::log_of(store) == LogContent{{1, "one"}});
  CHECK(table_of(store, Table::meta) == TableContent{{"state", "1"}});
  append(store, 2, "another two");
  store.lose_power(9);  // More than there were: all survive.
  CHECK(tests::log_of(store) == LogContent{{1, "one"}, {2, "another two"}});
}

TEST_CASE("a crash takes the tables back to tables_flushed_lsn()") {
  MemoryStore store;
  for (Lsn lsn = 1; lsn <= 22; ++lsn) {
    append(store, lsn, "record");
    store.sync();
    TableChanges changes = put(Table::retained, std::to_string(lsn % 3), std::to_string(lsn));
    changes.deletes.push_back({Table::retained, std::to_string((lsn + 1) % 3)});
    changes.at.lsn = lsn;
    store.write_tables(changes);
  }
  const Lsn kept = store.tables_flushed_lsn();
  CHECK(kept > 10);
  CHECK(kept < 22);
  store.crash();
  CHECK(store.last_lsn() == 22);
  CHECK(table_of(store, Table::retained).size() == 2);
  for (const auto& [key, value] : table_of(store, Table::retained))
    CHECK(std::stoull(value) <= kept);
}

}  // namespace tandemq
