#include "server/core/archiver.hpp"

#include "config/config.hpp"
#include "server/core/committer.hpp"
#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <semaphore>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;

TEST_CASE("what the log holds when an archiver is stopped is archived") {
  const TempDirectory directory;
  MemoryStore store;
  tests::RecordedHistory history(store);
  history.begin();
  Archiver archiver(directory.path() + "/archive", store, history.position,
                    {[](const std::string&) {}, [](const std::string& text) { FAIL(text); }});
  history.go_on();
  archiver.stop();
  CHECK(archiver.archived() == 6);
  Lsn last = 0;
  const auto segments = list_segments(directory.path() + "/archive");
  CHECK(read_history(segments.value(), {}, [&](const OpenedRecord& record, ByteView) {
    last = record.position.lsn;
    return true;
  }));
  CHECK(last == 6);
}

TEST_CASE("the log keeps what is not archived, however long it gets") {
  MemoryStore store;
  Config config;
  config.store.log_keep_bytes = 1'000;
  const Lsn archived = 40;
  std::counting_semaphore<> written(0);
  Committer committer(
      store, config,
      {[](Lsn, Lsn) {}, [&written] { written.release(); }, [] { return archived; }, nullptr});
  for (Lsn lsn = 1; lsn <= 100; ++lsn) committer.append(record_of(lsn, std::string(90, 'x')), true);
  TableChanges changes;
  changes.at.lsn = 100;
  committer.write_tables(TableChanges(changes));
  written.acquire();
  store.flush_tables();  // Now a crash leaves the tables whole, and the log before them may go.
  committer.write_tables(TableChanges(changes));
  committer.stop();
  CHECK(store.last_lsn() == 100);
  CHECK(store.first_lsn() > 1);
  CHECK(store.first_lsn() <= archived + 1);
}
