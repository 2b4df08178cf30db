#include "storage/recovery/archive.hpp"

#include "tests/unit/storage/recovery/history.hpp"
#include "tests/unit/storage/store/memory_store.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::tests;
using namespace tandemq::tests::in_history;
namespace fs = std::filesystem;

namespace {

struct Fixture {
  TempDirectory directory;
  MemoryStore store;
  RecordedHistory history{store};
  std::vector<std::string> news;
  std::vector<std::string> troubles;
  std::string path = directory.path() + "/archive";

  // Appends a record with a payload of `size` bytes.
  void record(std::size_t size = 10, std::int64_t at_ms = 1'000) {
    history.record({stored(history.position.lsn + 1, "t", std::string(size, 'x')),
                    RetainedSet{static_cast<MessageId>(history.position.lsn + 1)}},
                   at_ms);
  }
  Archive archive(std::uint64_t segment_bytes = Archive::kSegmentBytes) {
    return Archive(path, store, history.position,
                   {[this](const std::string& text) { news.push_back(text); },
                    [this](const std::string& text) { troubles.push_back(text); }},
                   segment_bytes);
  }
  void archive_all(std::uint64_t segment_bytes = Archive::kSegmentBytes) {
    Archive opened = archive(segment_bytes);
    while (opened.advance()) continue;
    CHECK(opened.synced_lsn() == store.last_lsn());
  }
  // The lsns behind `after`; what went wrong goes to `error`.
  std::vector<Lsn> read(const Position& after = {}) {
    std::vector<Lsn> lsns;
    const auto done =
        read_history(list_segments(path).value(), after, [&](const OpenedRecord& record, ByteView) {
          lsns.push_back(record.position.lsn);
          return true;
        });
    error = !done ? done.error().text : *done ? "" : "another history";
    return lsns;
  }
  [[nodiscard]] std::vector<std::string> files() const {
    std::vector<std::string> names;
    const auto segments = list_segments(path);
    for (const Segment& segment : segments.value())
      names.push_back(fs::path(segment.path).filename());
    return names;
  }
  std::string error;
};

using Lsns = std::vector<Lsn>;
constexpr const char* kFirst = "log-00000000000000000001.tqlog";

void append_to(const std::string& path, const std::string& bytes) {
  GrowingFile file;
  REQUIRE(file.open(path, fs::file_size(path)));
  REQUIRE(file.append(bytes));
}

}  // namespace

TEST_CASE("what the log holds is archived, and the next archive goes on in the same segment") {
  Fixture fixture;
  for (int i = 0; i < 3; ++i) fixture.record();
  fixture.archive_all();
  CHECK(fixture.read() == Lsns{1, 2, 3});
  Archive archive = fixture.archive();
  fixture.record();
  CHECK_FALSE(archive.advance());
  CHECK(archive.synced_lsn() == 4);
  fixture.record();
  CHECK_FALSE(archive.advance());
  CHECK(fixture.read() == Lsns{1, 2, 3, 4, 5});
  CHECK(fixture.files() == std::vector<std::string>{kFirst});
  CHECK(fixture.news.empty());
  CHECK(fixture.troubles.empty());
}

TEST_CASE("archived records are the bytes of the log, read from any position on") {
  Fixture fixture;
  fixture.record();
  const Position first = fixture.history.position;
  fixture.record();
  fixture.archive_all();
  CHECK(fixture.read(first) == Lsns{2});
  CHECK(fixture.read(fixture.history.position).empty());
  std::string bytes;
  CHECK(read_history(list_segments(fixture.path).value(), first,
                     [&](const OpenedRecord&, ByteView record) {
                       bytes = record;
                       return false;
                     }));
  CHECK(bytes == tests::log_of(fixture.store)[1].second);
  Position other = first;
  other.chain ^= 1U;
  CHECK(fixture.read(other).empty());
  CHECK(fixture.error == "another history");
}

TEST_CASE("a full segment is followed by another, and the log may forget what is archived") {
  Fixture fixture;
  Archive archive = fixture.archive(1'000);
  for (int i = 0; i < 6; ++i) {
    fixture.record(400);
    while (archive.advance()) continue;
    fixture.store.trim(archive.synced_lsn());
  }
  CHECK(fixture.read() == Lsns{1, 2, 3, 4, 5, 6});
  CHECK(fixture.files().size() == 2);
  fixture.record();
  fixture.archive_all(1'000);
  CHECK(fixture.files().size() == 3);
  CHECK(fixture.read().back() == 7);
}

TEST_CASE("much that is missing is copied in steps") {
  Fixture fixture;
  for (int i = 0; i < 10; ++i) fixture.record(1'000'000);
  Archive archive = fixture.archive();
  CHECK(archive.advance());
  CHECK(archive.synced_lsn() == 5);
  CHECK_FALSE(archive.advance());
  CHECK(archive.synced_lsn() == 10);
}

TEST_CASE("before it knows its end the archive says that nothing is archived") {
  Fixture fixture;
  fixture.record();
  fixture.archive_all();
  CHECK(fixture.archive().synced_lsn() == 0);
}

TEST_CASE("a torn tail is left behind: the next segment begins where it does") {
  Fixture fixture;
  fixture.record();
  fixture.record();
  fixture.archive_all();
  const std::string path = segment_path(fixture.path, 1);
  fs::resize_file(path, fs::file_size(path) - 3);
  CHECK(fixture.read() == Lsns{1});
  CHECK(fixture.error.ends_with("is damaged or incomplete at record 2"));
  fixture.archive_all();
  CHECK(fixture.files() == std::vector<std::string>{kFirst, "log-00000000000000000002.tqlog"});
  CHECK(fixture.read() == Lsns{1, 2});
  append_to(segment_path(fixture.path, 2), "half a header");
  fixture.record();
  fixture.archive_all();
  CHECK(fixture.read() == Lsns{1, 2, 3});
}

TEST_CASE("a segment without one whole record is moved aside") {
  Fixture fixture;
  fixture.record();
  fixture.archive_all();
  fs::resize_file(segment_path(fixture.path, 1), 10);
  fixture.archive_all();
  CHECK(fixture.read() == Lsns{1});
  CHECK(fixture.news.size() == 1);
}

TEST_CASE("what the log forgot before it was archived is a gap, which is told when it is read") {
  Fixture fixture;
  for (int i = 0; i < 3; ++i) fixture.record();
  fixture.archive_all();
  for (int i = 0; i < 3; ++i) fixture.record();
  fixture.store.trim(6);
  fixture.archive_all();
  REQUIRE(fixture.news.size() == 1);
  CHECK(fixture.news[0].find("lacks the records 4 to 5") != std::string::npos);
  CHECK(fixture.files().size() == 2);
  CHECK(fixture.read() == Lsns{1, 2, 3});
  CHECK(fixture.error == "the archive lacks the records 4 to 5");
}

TEST_CASE("an archive that was switched on late begins where the log does") {
  Fixture fixture;
  for (int i = 0; i < 3; ++i) fixture.record();
  fixture.store.trim(3);
  fixture.archive_all();
  CHECK(fixture.read().empty());
  CHECK(fixture.error == "the archive lacks the records 1 to 2");
  CHECK(fixture.files() == std::vector<std::string>{"log-00000000000000000003.tqlog"});
}

TEST_CASE("damage in the middle of the archive ends what can be read, with an error") {
  Fixture fixture;
  for (int i = 0; i < 4; ++i) {
    fixture.record(100);
    fixture.archive_all(100);
  }
  REQUIRE(fixture.files().size() == 4);
  fs::resize_file(segment_path(fixture.path, 2), 60);
  CHECK(fixture.read() == Lsns{1});
  CHECK(fixture.error.ends_with("is damaged or incomplete at record 2"));
}

TEST_CASE("a log that does not continue the archive begins a timeline where the two differ") {
  Fixture fixture;
  for (int i = 0; i < 4; ++i) fixture.record(10, i < 2 ? 1'000 : 1'111);
  fixture.archive_all();
  Fixture other;
  other.path = fixture.path;
  for (int i = 0; i < 6; ++i) other.record();
  other.archive_all();
  CHECK(fixture.read() == Lsns{1, 2, 3, 4, 5, 6});
  CHECK(fixture.error.empty());
  REQUIRE(other.news.size() == 1);
  CHECK(other.news[0].ends_with("timeline 2 begins with record 3"));
  fixture.record();
  fixture.archive_all();
  CHECK(fixture.files() == std::vector<std::string>{kFirst, "log-00000000000000000003-2.tqlog",
                                                    "log-00000000000000000005-3.tqlog"});
}

TEST_CASE("a directory that cannot be written is told once, and tried again") {
  Fixture fixture;
  fixture.record();
  REQUIRE(write_file(fixture.path, "a file stands in the way"));
  Archive archive = fixture.archive();
  CHECK_FALSE(archive.advance());
  CHECK_FALSE(archive.advance());
  CHECK(archive.synced_lsn() == 0);
  REQUIRE(fixture.troubles.size() == 1);
  CHECK(fixture.troubles[0].find(fixture.path) != std::string::npos);
  fs::remove(fixture.path);
  CHECK_FALSE(archive.advance());
  CHECK(archive.synced_lsn() == 1);
  CHECK(fixture.news == std::vector<std::string>{"the log is archived again"});
  // And in the middle of its life.
  fs::remove_all(fixture.path);
  fixture.archive_all();
}

TEST_CASE("a file of another format is not read as an archive") {
  Fixture fixture;
  fs::create_directories(fixture.path);
  REQUIRE(
      write_file(segment_path(fixture.path, 1), std::string("TQLOG\x09") + std::string(8, '\0')));
  CHECK(fixture.read().empty());
  CHECK(fixture.error.find("has format 9, but only format 1") != std::string::npos);
  Fixture stranger;
  fs::create_directories(stranger.path);
  REQUIRE(write_file(segment_path(stranger.path, 1), "something else altogether"));
  CHECK(stranger.read().empty());
  CHECK(stranger.error.ends_with("is not part of an archive"));
}
