#include "storage/store/wal.hpp"

#include "storage/store/wal_segment.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using tests::files_in;
using tests::LogContent;
using tests::noise;
using tests::record_of;
using tests::TempDirectory;

constexpr std::uint64_t kSegmentBytes = 20'000;

// Keeps in `told` what is skipped.
Wal::Options options_of(const std::string& directory, std::vector<std::string>* told = nullptr) {
  Wal::Options options{directory, nullptr, kSegmentBytes};
  if (told != nullptr)
    options.skipped = [told](const std::string& sentence) { told->push_back(sentence); };
  return options;
}

std::unique_ptr<Wal> opened(const std::string& directory,
                            std::vector<std::string>* told = nullptr) {
  auto log = Wal::open(options_of(directory, told));
  REQUIRE_MESSAGE(log.has_value(), (log ? "" : log.error().text));
  return std::move(*log);
}

std::string bytes_of(Lsn lsn) {
  return noise(lsn, lsn * 37 % 2'000);
}

void write(Wal& log, Lsn first, Lsn last, bool synced = true) {
  for (Lsn lsn = first; lsn <= last; lsn += 2) {
    std::vector<Record> records{record_of(lsn, bytes_of(lsn))};
    if (lsn < last) records.push_back(record_of(lsn + 1, bytes_of(lsn + 1)));
    log.append(records);
    if (synced) log.sync();
  }
}

LogContent content_of(const Wal& log) {
  LogContent content;
  const auto read = log.read(log.first_lsn(), [&](Lsn lsn, ByteView bytes) {
    content.emplace_back(lsn, bytes);
    return true;
  });
  CHECK_MESSAGE(read.has_value(), (read ? "" : read.error().text));
  return content;
}

// Whether it has these records, and each is as it was written.
bool holds(const Wal& log, Lsn first, Lsn last) {
  const LogContent content = content_of(log);
  for (const auto& [lsn, bytes] : content)
    if (bytes != bytes_of(lsn)) return false;
  return content.size() == last + 1 - first && (content.empty() || content.front().first == first);
}

// Returns for each page of the file whether the page cache has it.
std::vector<bool> cached_pages(const fs::path& path) {
  const std::size_t size = fs::file_size(path);
  const Descriptor file = Descriptor::open(path, O_RDONLY);
  void* const mapped = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, file.number(), 0);
  REQUIRE(mapped != MAP_FAILED);
  std::vector<unsigned char> pages((size - 1) / static_cast<std::size_t>(::getpagesize()) + 1);
  CHECK(::mincore(mapped, size, pages.data()) == 0);
  ::munmap(mapped, size);
  return {pages.begin(), pages.end()};
}

std::vector<fs::path> files_of(const std::string& directory) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename().string().starts_with("records-")) files.push_back(entry.path());
  std::sort(files.begin(), files.end());
  return files;
}

void flip_byte(const fs::path& path, std::uintmax_t at) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekg(static_cast<std::streamoff>(at));
  const int byte = file.get();
  file.seekp(static_cast<std::streamoff>(at));
  file.put(static_cast<char>(byte ^ 0x55));
  REQUIRE(file.good());
}

bool says(const std::string& text, const std::string& words) {
  return text.find(words) != std::string::npos;
}

// Leaves log-end as a power loss does if none of its updates has reached the disk.
void forget_end(const std::string& directory) {
  std::ofstream(directory + "/" + kWalEndFile, std::ios::binary) << encode_wal_end({});
}

void overwrite(const fs::path& path, std::uintmax_t at, const std::string& bytes) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(static_cast<std::streamoff>(at));
  REQUIRE((file << bytes).good());
}

// Returns the error of an open() that must fail and change no file.
std::string refusal(const Wal::Options& options, Error::Cause cause = Error::Cause::damage) {
  const auto before = files_in(options.directory);
  const auto log = Wal::open(options);
  REQUIRE_FALSE(log.has_value());
  CHECK((files_in(options.directory) == before));
  CHECK(log.error().cause == cause);
  return log.error().text;
}

// Returns a group as a payload would imitate it.
std::string unsalted_group(Lsn lsn, const std::string& bytes) {
  std::string group;
  put_group_header(group, kNoSalt, 0, lsn, lsn - 1);
  put_record_header(group, kNoSalt, 0, lsn, bytes);
  return group + bytes;
}

// Such a file still takes disk space.
bool has_deleted_file_open(const std::string& directory) {
  for (const auto& descriptor : fs::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::string target = fs::read_symlink(descriptor.path(), closed);
    if (target.starts_with(directory) && target.ends_with(" (deleted)")) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("a log goes on after a reopen, over many files") {
  const TempDirectory directory;
  for (Lsn first = 1; first < 200; first += 50) {
    const auto log = opened(directory.path());
    CHECK(log->last_lsn() == first - 1);
    write(*log, first, first + 49);
  }
  const auto log = opened(directory.path());
  CHECK(holds(*log, 1, 200));
  CHECK(files_of(directory.path()).size() > 8);
  CHECK(log->synced_lsn() == 200);
  std::uint64_t bytes = 0;
  for (Lsn lsn = 1; lsn <= 200; ++lsn) bytes += bytes_of(lsn).size();
  CHECK(static_cast<double>(log->bytes()) ==
        doctest::Approx(static_cast<double>(bytes)).epsilon(0.05));
}

TEST_CASE("a trimmed log gives its disk space back, file by file, unless a copy is being made") {
  const TempDirectory directory;
  const auto log = opened(directory.path());
  write(*log, 1, 200);
  const std::size_t before = files_of(directory.path()).size();
  {
    const auto held = log->hold();
    log->trim(100);
    CHECK(files_of(directory.path()).size() == before);
    CHECK(holds(*log, 100, 200));
  }
  log->trim(101);
  CHECK(files_of(directory.path()).size() < before * 3 / 4);
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (has_deleted_file_open(directory.path()))
    REQUIRE(std::chrono::steady_clock::now() < deadline);
  const auto again = opened(directory.path());
  CHECK(again->first_lsn() <= 101);
  CHECK(again->first_lsn() > 80);
  CHECK(holds(*again, again->first_lsn(), 200));
}

TEST_CASE("what was cut is gone after a reopen, and a copy that shares files keeps it") {
  const TempDirectory directory;
  for (const Lsn from : {199U, 120U, 55U, 2U, 1U}) {
    CAPTURE(from);
    const std::string path = directory.path() + "/" + std::to_string(from);
    const std::string copy = path + "-copy";
    fs::create_directory(path);
    fs::create_directory(copy);
    {
      const auto log = opened(path);
      write(*log, 1, 200);
      REQUIRE(log->copy_to(copy));
      REQUIRE(log->cut(from));
      CHECK(holds(*log, 1, from - 1));
    }
    {
      const auto log = opened(path);
      CHECK(log->last_lsn() == from - 1);
      write(*log, from, from + 30);
    }
    CHECK(holds(*opened(path), 1, from + 30));
    CHECK(holds(*opened(copy), 1, 200));
  }
}

TEST_CASE("a log that is torn anywhere keeps a prefix, and goes on behind it") {
  const TempDirectory directory;
  const std::string whole = directory.path() + "/whole";
  fs::create_directory(whole);
  write(*opened(whole), 1, 20, false);
  forget_end(whole);
  const fs::path file = files_of(whole).back();
  const Lsn first = std::stoull(file.filename().string().substr(8));
  const std::uintmax_t size = fs::file_size(file);
  Lsn last = 0;
  for (std::uintmax_t at = kWalHeaderBytes; at < size; at += 97) {
    CAPTURE(at);
    const std::string torn = directory.path() + "/torn";
    fs::copy(whole, torn);
    const fs::path end = torn / file.filename();
    fs::resize_file(end, at);
    if (at % 2 == 0) fs::resize_file(end, size);  // Zeros, as file systems leave them.
    {
      const auto log = opened(torn);
      CHECK(log->last_lsn() >= std::max(last, first - 1));
      last = log->last_lsn();
      CHECK(holds(*log, 1, last));
      write(*log, last + 1, last + 4);
    }
    CHECK(holds(*opened(torn), 1, last + 4));
    fs::remove_all(torn);
  }
  CHECK(last >= 18);
}

TEST_CASE("small groups do not change the size of the file, and a crash among them loses none") {
  const TempDirectory directory;
  const std::string live = directory.path() + "/live";
  const std::string crashed = directory.path() + "/crashed";
  const std::string copy = directory.path() + "/copy";
  for (const std::string& folder : {live, copy}) fs::create_directory(folder);
  auto log = opened(live);
  write(*log, 1, 2);
  const fs::path file = files_of(live).back();
  const std::uintmax_t size = fs::file_size(file);
  write(*log, 3, 20);
  CHECK(fs::file_size(file) == size);
  fs::copy(live, crashed);
  REQUIRE(log->copy_to(copy));
  log.reset();
  CHECK(fs::file_size(file) < size);
  CHECK(fs::file_size(files_of(copy).back()) == fs::file_size(file));

  std::vector<std::string> skipped;
  std::size_t lost = 0;
  SUBCASE("without damage") {}
  SUBCASE("in a repair") {
    flip_byte(files_of(crashed).back(), 2'000);
    lost = 1;
  }
  log = opened(crashed, &skipped);
  CHECK(skipped.size() == lost);
  CHECK(log->torn_bytes() == 0);
  CHECK(fs::file_size(files_of(crashed).back()) == (lost == 0 ? fs::file_size(file) : size));
  write(*log, 21, 60);
  CHECK(content_of(*log).size() == 60 - lost);
}

TEST_CASE("a record in pieces is read back whole, even with more pieces than one write takes") {
  const TempDirectory directory;
  LogContent expected;
  {
    const auto log = opened(directory.path());
    for (Lsn lsn = 1; lsn <= 12; ++lsn) {
      const std::string& bytes = expected.emplace_back(lsn, noise(lsn, lsn * 5'000)).second;
      Record record = record_of(lsn, "");
      record.bytes = tests::cut_at_random(lsn, bytes, lsn % 2 == 0 ? 20 : 20'000);
      log->append({&record, 1});
    }
  }
  CHECK((content_of(*opened(directory.path())) == expected));
}

TEST_CASE("large groups allocate space for 32 more, but at most 8 MB or the rest of the segment") {
  constexpr std::int64_t kSlackBytes = 70'000;  // For the headers and the rounding to blocks.
  constexpr std::int64_t kGroups = 40;          // In each segment.
  for (const std::int64_t group_bytes : {100'000, 300'000}) {
    const std::int64_t ahead = std::min<std::int64_t>(32 * group_bytes, 8 << 20);
    const auto size = static_cast<std::size_t>(group_bytes);
    const TempDirectory directory("/dev/shm");  // XFS would allocate more, and ZFS nothing.
    const auto log = Wal::open({directory.path(), nullptr, kGroups * size}).value();
    for (Lsn lsn = 1; lsn <= kGroups + 1; ++lsn) {
      log->append(std::vector{record_of(lsn, noise(lsn, size))});
      struct stat file = {};
      REQUIRE(::stat(files_of(directory.path()).back().c_str(), &file) == 0);
      const auto groups = static_cast<std::int64_t>((lsn - 1) % kGroups + 1);
      CHECK(file.st_size / group_bytes == groups);
      const std::int64_t unused = file.st_blocks * 512 - file.st_size;
      CHECK(unused < (groups < kGroups ? ahead : 0) + kSlackBytes);
      if (groups == 1) CHECK(unused >= ahead);
    }
    CHECK(content_of(*log).size() == kGroups + 1);
  }
}

TEST_CASE("after a power loss, an unwritten sector in unsynced records is the end of the log") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 12, false);
  const fs::path file = files_of(directory.path()).back();
  const std::uintmax_t size = fs::file_size(file);
  Wal::Options options = options_of(directory.path());
  options.boot = this_boot() + 1;
  SUBCASE("a flipped bit is damage") {
    flip_byte(file, size - 20);
    CHECK(says(refusal(options), "is damaged after record 11"));
  }
  SUBCASE("a sector of zeros is not") {
    overwrite(file, 512, std::string(512, '\0'));
    CHECK(says(refusal(options_of(directory.path())), "is damaged after record 4"));  // Same boot.
    const auto log = Wal::open(options);
    REQUIRE(log.has_value());
    CHECK(holds(**log, 1, 4));
    CHECK((*log)->torn_bytes() == size - fs::file_size(file));
  }
}

TEST_CASE("a partial group header near the end of a page is not padding in a new segment") {
  constexpr std::uint64_t kBeforeRecord = kWalHeaderBytes + 24 + 8;  // Segment, group and record.
  for (std::uint64_t room = 0; room <= 25; ++room) {
    CAPTURE(room);
    const TempDirectory directory;
    const std::uint64_t size = kWalPageBytes - room;
    opened(directory.path())->append(std::vector{record_of(1, noise(1, size - kBeforeRecord))});
    const fs::path file = files_of(directory.path()).back();
    REQUIRE(fs::file_size(file) == size);
    std::ofstream(file, std::ios::binary | std::ios::app) << "\xff\xff\xff\xff";
    CHECK(opened(directory.path())->torn_bytes() == 4);
  }
}

TEST_CASE("the loss of the last records is damage, which a repair reports and leaves in place") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 100);
  const std::vector<fs::path> files = files_of(directory.path());
  const std::uintmax_t size = fs::file_size(files.back());
  std::string expected = "the log is missing records ";
  SUBCASE("a flipped bit") {
    flip_byte(files.back(), size - 1);
    expected = "is damaged after record 99";
  }
  SUBCASE("a lost write") {
    overwrite(files.back(), size - 600, std::string(600, '\0'));
    expected = "is damaged after record 99";
  }
  SUBCASE("a missing newest file") {
    fs::remove(files.back());
  }
  SUBCASE("a missing file in the middle") {
    fs::remove(files[1]);
    expected = "a WAL segment is missing after " + files[0].string();
  }
  SUBCASE("no files") {
    for (const fs::path& file : files) fs::remove(file);
    expected = "its last record was 100";
  }
  SUBCASE("no log-end") {
    fs::remove(directory.path() + "/" + kWalEndFile);
    expected = "log-end is missing";
  }
  for (const std::uint64_t boot : {this_boot(), this_boot() + 1}) {
    Wal::Options options = options_of(directory.path());
    options.boot = boot;
    CHECK(says(refusal(options), expected));
    std::vector<std::string> skipped;
    opened(directory.path(), &skipped);
    REQUIRE_FALSE(skipped.empty());
    CHECK(says(skipped.front(), expected));
  }
}

TEST_CASE("a damaged header is reported, and a repair loses no record through it") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 60);
  for (const fs::path& file :
       {files_of(directory.path()).front(), files_of(directory.path()).back()}) {
    for (const std::uintmax_t at : {0U, 5U, 13U, 20U, 37U}) {
      flip_byte(file, at);
      CHECK(says(refusal(options_of(directory.path())), "the header of " + file.string()));
      std::vector<std::string> skipped;
      CHECK(holds(*opened(directory.path(), &skipped), 1, 60));
      CHECK(skipped.size() == 1);
      flip_byte(file, at);
    }
  }
}

TEST_CASE("a read error is not the end of the log") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 20);
  std::vector<std::string> skipped;
  Wal::Options options = options_of(directory.path());
  int error = EIO;
  int failures = 1;
  options.read_at = [&](int file, void* to, std::size_t size, off_t at) -> ssize_t {
    if (size < 1'000 || failures-- <= 0) return ::pread(file, to, size, at);
    errno = error;
    return -1;
  };
  CHECK(says(refusal(options),
             files_of(directory.path()).back().string() + " cannot be read: Input/output error"));
  options.skipped = options_of(directory.path(), &skipped).skipped;
  error = ENOMEM;  // The data are intact, so there is nothing to repair.
  failures = 1;
  CHECK(says(refusal(options, Error::Cause::other), "Cannot allocate memory"));
  CHECK(skipped.empty());
  CHECK(holds(*opened(directory.path()), 1, 20));
}

TEST_CASE("a file of a newer or older format stops a start and a repair, and stays as it is") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 60);
  const std::vector<fs::path> files = files_of(directory.path());
  for (const auto& [file, format] : {std::pair{files.front(), "\3"}, {files.back(), "\1"}}) {
    const std::string name = file.string();
    overwrite(file, 5, format + noise(1, 40));
    std::vector<std::string> skipped;
    for (const auto& options :
         {options_of(directory.path()), options_of(directory.path(), &skipped)}) {
      CHECK(says(refusal(options, Error::Cause::other), name + " was written by another version"));
    }
    CHECK(skipped.empty());
  }
}

TEST_CASE("the groups in a payload are never taken for records") {
  const TempDirectory directory;
  const std::string forged = std::string(2'000, 'x') + unsalted_group(5, "forged") +
                             unsalted_group(6, "forged") + std::string(500, 'x');
  SUBCASE("from another log") {
    const auto log = opened(directory.path());
    write(*log, 1, 4);
    log->append(std::vector{record_of(5, forged)});
  }
  SUBCASE("from an earlier state of the same file") {
    const auto log = opened(directory.path());
    write(*log, 1, 8);
    const std::string copy = files_in(directory.path()).rbegin()->second.substr(0, 3'000);
    REQUIRE(log->cut(5));
    log->append(std::vector{record_of(5, copy)});
  }
  const fs::path file = files_of(directory.path()).back();
  fs::resize_file(file, fs::file_size(file) - 100);
  std::vector<std::string> skipped;
  CHECK(holds(*opened(directory.path(), &skipped), 1, 4));
}

TEST_CASE("a cut through an unreadable file removes the records and reports the damage") {
  const TempDirectory directory;
  const auto log = opened(directory.path());
  write(*log, 1, 20);
  flip_byte(files_of(directory.path()).back(), 100);
  const Result<void> cut = log->cut(15);
  REQUIRE_FALSE(cut.has_value());
  CHECK(says(cut.error().text, "record 1 of the log cannot be read"));
  log->append(std::vector{record_of(15, "new")});
  std::vector<std::string> skipped;
  const LogContent rest = content_of(*opened(directory.path(), &skipped));
  CHECK(rest.size() == 14);
  CHECK(rest.back() == LogContent::value_type{15, "new"});
}

TEST_CASE("a check of a damaged log changes no file, so the next start still finds the damage") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 5);
  const fs::path file = files_of(directory.path()).back();
  const std::uintmax_t size = fs::file_size(file);
  flip_byte(file, size - 1);    // Record 5. Its group says that record 4 was on the disk.
  flip_byte(file, size - 250);  // Record 4.
  std::vector<std::string> skipped;
  Wal::Options options = options_of(directory.path(), &skipped);
  options.read_only = true;
  CHECK(Wal::open(options).has_value());
  CHECK_FALSE(skipped.empty());
  CHECK(fs::file_size(file) == size);
  CHECK_FALSE(Wal::open(options_of(directory.path())).has_value());
}

TEST_CASE("damage in what was on the disk is an error, and in repair skipped and told") {
  const TempDirectory directory;
  write(*opened(directory.path()), 1, 100);
  const std::vector<fs::path> files = files_of(directory.path());
  SUBCASE("of the newest file") {
    flip_byte(files.back(), 2'000);
    const auto log = Wal::open(options_of(directory.path()));
    REQUIRE_FALSE(log.has_value());
    CHECK(says(log.error().text, "is damaged after record "));
    CHECK(log.error().cause == Error::Cause::damage);
  }
  SUBCASE("of an older one") {
    flip_byte(files[1], 10'000);
    const auto log = opened(directory.path());
    CHECK(log->last_lsn() == 100);
    const auto read = log->read(1, [](Lsn, ByteView) { return true; });
    REQUIRE_FALSE(read.has_value());
    CHECK(says(read.error().text, "of the log cannot be read (its checksum does not match)"));
  }
  std::vector<std::string> told;
  const auto log = opened(directory.path(), &told);
  told.clear();
  const LogContent rest = content_of(*log);
  REQUIRE(told.size() == 1);
  CHECK(says(told[0], "the log is missing records "));
  CHECK(rest.size() >= 98);
  CHECK(rest.size() < 100);
  for (const auto& [lsn, bytes] : rest) CHECK(bytes == bytes_of(lsn));
}

TEST_CASE("a segment is synced before the next one begins") {
  const TempDirectory directory;
  const auto log = opened(directory.path());
  for (Lsn lsn = 1; lsn <= 4; ++lsn) {
    log->append(std::vector{record_of(lsn, noise(lsn, kSegmentBytes))});  // Fills a segment.
    CHECK(log->synced_lsn() == lsn - 1);
  }
}

TEST_CASE("large syncs drop the log from the page cache, unless it has readers") {
  const auto pages_after = [](std::size_t record_bytes, bool has_readers) {
    const TempDirectory directory("/var/tmp");  // /tmp may be a tmpfs, whose pages always stay.
    const auto log = Wal::open({directory.path(), nullptr}).value();
    log->set_has_readers(has_readers);
    LogContent written;
    for (Lsn lsn = 1; log->bytes() < 9'000'000; ++lsn) {
      written.emplace_back(lsn, noise(lsn, record_bytes));
      log->append(std::vector{record_of(lsn, written.back().second)});
      log->sync();
    }
    std::vector<bool> pages = cached_pages(files_of(directory.path()).back());
    CHECK((content_of(*log) == written));
    return pages;
  };
  const auto mostly_cached = [](const std::vector<bool>& pages) {
    return std::ranges::count(pages, true) > std::ssize(pages) / 2;
  };
  const std::vector<bool> evicted = pages_after(300'000, false);
  CHECK_FALSE(mostly_cached(evicted));
  CHECK(evicted.back());  // The next record continues this page.
  CHECK(mostly_cached(pages_after(300'000, true)));
  CHECK(mostly_cached(pages_after(100'000, false)));
}

}  // namespace tandemq
