#include "storage/recovery/timeline.hpp"

#include "storage/recovery/archive.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
namespace fs = std::filesystem;

namespace {

using Records = std::vector<Record>;

// An archive that several runs of a node write to. Each record is sealed 10 ms after the last one.
struct Timelines {
  // Returns the log of a node that starts with `log` and seals `count` records. The node holds only
  // the records from `first` on.
  Records run(Records log, std::size_t count, Lsn first = 1) {
    for (std::size_t i = 0; i < count; ++i) {
      RecordDraft draft;
      draft.add(SessionEnded{static_cast<SessionId>(1)});
      now += 10ms;
      log.push_back(draft.seal(log.empty() ? Position{} : log.back().position, {1, 1}, now));
    }
    MemoryStore store;
    store.append(log);
    store.trim(first);
    Archive archive(directory.path(), store, log.back().position,
                    {[](const std::string&) {}, [](const std::string& text) { FAIL(text); }},
                    segment_bytes);
    while (archive.advance()) continue;
    return log;
  }

  // Returns the position that a restore reaches. If it fails, `error` has the reason.
  Position reach(const Record& backup, std::optional<Instant> until = {},
                 std::uint32_t timeline = 0) {
    const auto history =
        find_history(directory.path(), {backup.position, time_of(backup), until, timeline});
    error = history ? "" : history.error().text;
    if (!history) return {};
    Position at = backup.position;
    if (at == history->last) return at;
    const auto read =
        read_history(history->segments, at, [&](const OpenedRecord& record, ByteView) {
          at = record.position;
          return at.lsn < history->last.lsn;
        });
    if (!read) error = read.error().text;
    return read ? at : Position{};
  }

  [[nodiscard]] bool fails_with(const char* text) const {
    return error.find(text) != std::string::npos;
  }
  static Instant time_of(const Record& record) { return open_record(record.bytes.joined())->at; }

  TempDirectory directory;
  std::uint64_t segment_bytes = 1;  // One record in each segment.
  Instant now{1'000};
  std::string error;
};

Records prefix(Records log, std::size_t size) {
  log.resize(size);
  return log;
}

}  // namespace

TEST_CASE("every moment of every history stays restorable after any sequence of restores") {
  for (unsigned seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    Timelines fixture;
    fixture.segment_bytes = seed % 2 == 0 ? 200 : Archive::kSegmentBytes;
    std::vector<Records> logs{fixture.run({}, 5)};
    for (int i = 0; i < 6; ++i) {
      if (random() % 4 == 0) fixture.run({}, 1 + random() % 8);  // An empty start.
      const Records& old = logs[random() % logs.size()];
      const std::size_t size = 2 + random() % (old.size() - 1);
      logs.push_back(fixture.run(prefix(old, size), 1 + random() % 4, 1 + random() % size));
      CHECK(fixture.reach(logs[0][1]) == logs.back().back().position);
    }
    for (const Records& log : logs)
      for (std::size_t i = 1; i < log.size(); ++i)
        CHECK(fixture.reach(log[1], Timelines::time_of(log[i])) == log[i].position);
  }
}

TEST_CASE("a time between two records is restored, and a time after the last one is refused") {
  Timelines fixture;
  const Records first = fixture.run({}, 4);
  const Records second = fixture.run(prefix(first, 2), 2);
  CHECK(fixture.reach(first[1], Instant{1'025}) == first[1].position);
  CHECK(fixture.reach(first[1], Instant{1'035}) == first[2].position);
  CHECK(fixture.reach(first[1], Instant{1'055}) == second[2].position);
  CHECK(fixture.reach(first[1], Instant{1'035}, 2) == first[1].position);
  CHECK(fixture.reach(first[1], {}, 1) == first[3].position);
  fixture.reach(first[1], Instant{1'045});
  CHECK(fixture.fails_with("use --until=1970-01-01T00:00:01.040Z --timeline=1"));
  fixture.reach(first[2], Instant{1'055});  // This backup is not part of the second history.
  CHECK(fixture.fails_with("timeline 1 ends before --until"));
  fixture.reach(first[1], {}, 3);
  CHECK(fixture.fails_with("has no timeline 3"));
}

TEST_CASE("an empty start does not hide the archive, and another history is refused") {
  Timelines fixture;
  const Records log = fixture.run({}, 4);
  fixture.run({}, 1);
  fixture.run({}, 6);
  CHECK(fixture.reach(log[1]) == log[3].position);
  Timelines other;
  other.now = Instant{5'000};
  other.reach(log[1]);
  CHECK(other.fails_with("holds no archive"));
  for (const std::size_t count : {1U, 5U}) {
    other.run({}, count);
    other.reach(log[1]);
    CHECK(other.fails_with("no timeline continues this backup"));
  }
}

TEST_CASE("a restore does not cross or ignore the gap that a full sync leaves") {
  Timelines fixture;
  Timelines peer;
  const Records log = peer.run({}, 8);
  fixture.run(prefix(log, 3), 0);
  fixture.run(log, 0, 6);
  CHECK(fixture.reach(log[1], Instant{1'025}) == log[1].position);
  CHECK(fixture.reach(log[4]) == log[7].position);
  fixture.reach(log[1]);
  CHECK(fixture.fails_with("lacks the records before 6"));
  fixture.reach(log[1], Instant{1'045});
  CHECK(fixture.fails_with("timeline 1 ends before --until"));
}

TEST_CASE("a missing, damaged or unreadable segment fails only the restores that need it") {
  for (const char* harm : {"lacks the records 4 to 4", "is damaged", "cannot be read"}) {
    CAPTURE(harm);
    Timelines fixture;
    const Records first = fixture.run({}, 5);
    const Records second = fixture.run(prefix(first, 3), 2);
    const std::string path = segment_path(fixture.directory.path(), 4);
    if (harm[0] == 'i') {
      std::fstream(path).seekp(40).put('\xff');
    } else {
      fs::remove(path);
      if (harm[0] == 'c') fs::create_directory(path);
    }
    fixture.reach(first[0], Instant{1'045});
    CHECK(fixture.fails_with(harm));
    fixture.reach(first[0], {}, 1);
    CHECK(fixture.fails_with("use --until=1970-01-01T00:00:01.030Z"));
    CHECK(fixture.reach(first[0], Instant{1'030}, 1) == first[2].position);
    CHECK(fixture.reach(first[0]) == second[4].position);
  }
}

TEST_CASE("a later restore of the same backup does not hide that old segments were deleted") {
  Timelines fixture;
  const Records log = fixture.run({}, 6);
  fixture.run(prefix(log, 2), 2);
  for (Lsn lsn = 1; lsn <= 4; ++lsn) fs::remove(segment_path(fixture.directory.path(), lsn));
  for (const std::int64_t ms : {1'035, 1'055}) {
    fixture.reach(log[1], Instant{ms});
    CHECK(fixture.fails_with("lacks the records before 5"));
  }
}

TEST_CASE("damage in the newest segment is not taken for the end of the archive") {
  Timelines fixture;
  fixture.segment_bytes = Archive::kSegmentBytes;
  const Records log = fixture.run({}, 4);
  const std::string path = segment_path(fixture.directory.path(), 1);
  std::fstream(path).seekp(-3, std::ios::end).write("bad", 3);
  fixture.reach(log[0]);
  CHECK(fixture.fails_with("is damaged or incomplete at record 4"));
}
