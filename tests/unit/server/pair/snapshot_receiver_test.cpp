#include "server/pair/snapshot_receiver.hpp"

#include "storage/store/rocks_store.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <future>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a snapshot that is whole stays when the primary goes on with it over a new link") {
  const tests::TempDirectory directory;
  const std::string path = directory.path() + "/store.image";
  MemoryStore original;
  tests::RecordedHistory history(original);
  history.begin();
  auto source = SnapshotSource::open(1, original.snapshot());
  REQUIRE(source.has_value());

  std::promise<Position> installed;
  {
    SnapshotReceiver receiver(
        path, buffer_sizes({}),
        {[](const SnapshotProgress&) {}, [&](const Position& end) { installed.set_value(end); },
         [](const std::string& why) { FAIL_CHECK(why); }});
    receiver.begin(source->begin());
    while (auto piece = *source->next(1'000)) receiver.write(std::move(*piece));
    receiver.finish(source->end(), nullptr);
    SnapshotBegin again = source->begin();
    again.resumed = true;
    receiver.begin(again);
    CHECK(installed.get_future().get() == history.position);
  }
  auto store = RocksStore::open({.directory = path, .skipped = {}});
  REQUIRE(store.has_value());
  CHECK(tests::table_of(**store, Table::sessions) == tests::table_of(original, Table::sessions));
}
