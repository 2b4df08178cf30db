#include "store/log_files.hpp"

#include "store/log_file.hpp"
#include "tests/store/samples.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

using tests::LogContent;
using tests::noise;
using tests::record_of;
using tests::TempFolder;

constexpr std::uint64_t kFileBytes = 20'000;

// Keeps in `told` what is skipped.
LogFiles::Options options_of(const std::string& folder, std::vector<std::string>* told = nullptr) {
  LogFiles::Options options{folder, nullptr, kFileBytes};
  if (told != nullptr)
    options.skipped = [told](const std::string& sentence) { told->push_back(sentence); };
  return options;
}

std::unique_ptr<LogFiles> opened(const std::string& folder,
                                 std::vector<std::string>* told = nullptr) {
  auto log = LogFiles::open(options_of(folder, told));
  REQUIRE_MESSAGE(log.has_value(), (log ? "" : log.error().text));
  return std::move(*log);
}

std::string bytes_of(Lsn lsn) {
  return noise(lsn, lsn * 37 % 2'000);
}

void write(LogFiles& log, Lsn first, Lsn last, bool synced = true) {
  for (Lsn lsn = first; lsn <= last; lsn += 2) {
    std::vector<Record> records{record_of(lsn, bytes_of(lsn))};
    if (lsn < last) records.push_back(record_of(lsn + 1, bytes_of(lsn + 1)));
    log.append(records);
    if (synced) log.sync();
  }
}

LogContent content_of(const LogFiles& log) {
  LogContent content;
  const auto read = log.read(log.first_lsn(), [&](Lsn lsn, ByteView bytes) {
    content.emplace_back(lsn, bytes);
    return true;
  });
  CHECK_MESSAGE(read.has_value(), (read ? "" : read.error().text));
  return content;
}

// Whether it has these records, and each is as it was written.
bool holds(const LogFiles& log, Lsn first, Lsn last) {
  const LogContent content = content_of(log);
  for (const auto& [lsn, bytes] : content)
    if (bytes != bytes_of(lsn)) return false;
  return content.size() == last + 1 - first && (content.empty() || content.front().first == first);
}

std::vector<fs::path> files_of(const std::string& folder) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(folder)) files.push_back(entry.path());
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

// Such a file still takes disk space.
bool has_deleted_file_open(const std::string& folder) {
  for (const auto& descriptor : fs::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::string target = fs::read_symlink(descriptor.path(), closed);
    if (target.starts_with(folder) && target.ends_with(" (deleted)")) return true;
  }
  return false;
}

}  // namespace

TEST_CASE("a log goes on after a reopen, over many files") {
  const TempFolder folder;
  for (Lsn first = 1; first < 200; first += 50) {
    const auto log = opened(folder.path());
    CHECK(log->last_lsn() == first - 1);
    write(*log, first, first + 49);
  }
  const auto log = opened(folder.path());
  CHECK(holds(*log, 1, 200));
  CHECK(files_of(folder.path()).size() > 8);
  CHECK(log->synced_lsn() == 200);
  std::uint64_t bytes = 0;
  for (Lsn lsn = 1; lsn <= 200; ++lsn) bytes += bytes_of(lsn).size();
  CHECK(static_cast<double>(log->bytes()) ==
        doctest::Approx(static_cast<double>(bytes)).epsilon(0.05));
}

TEST_CASE("a trimmed log gives its disk space back, file by file, unless a copy is being made") {
  const TempFolder folder;
  const auto log = opened(folder.path());
  write(*log, 1, 200);
  const std::size_t before = files_of(folder.path()).size();
  {
    const auto held = log->hold();
    log->trim(100);
    CHECK(files_of(folder.path()).size() == before);
    CHECK(holds(*log, 100, 200));
  }
  log->trim(101);
  CHECK(files_of(folder.path()).size() < before * 2 / 3);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (has_deleted_file_open(folder.path())) REQUIRE(std::chrono::steady_clock::now() < deadline);
  const auto again = opened(folder.path());
  CHECK(again->first_lsn() <= 101);
  CHECK(again->first_lsn() > 80);
  CHECK(holds(*again, again->first_lsn(), 200));
}

TEST_CASE("what was cut is gone after a reopen, and a copy that shares files keeps it") {
  const TempFolder folder;
  for (const Lsn from : {199U, 120U, 55U, 2U, 1U}) {
    CAPTURE(from);
    const std::string path = folder.path() + "/" + std::to_string(from);
    const std::string copy = path + "-copy";
    fs::create_directory(path);
    fs::create_directory(copy);
    {
      const auto log = opened(path);
      write(*log, 1, 200);
      REQUIRE(log->copy_to(copy));
      log->cut(from);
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
  const TempFolder folder;
  const std::string whole = folder.path() + "/whole";
  fs::create_directory(whole);
  write(*opened(whole), 1, 20, false);
  const fs::path file = files_of(whole).back();
  const Lsn first = std::stoull(file.filename().string().substr(8));
  const std::uintmax_t size = fs::file_size(file);
  Lsn last = 0;
  for (std::uintmax_t at = 0; at < size; at += 97) {
    CAPTURE(at);
    const std::string torn = folder.path() + "/torn";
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
  const TempFolder folder;
  const std::string live = folder.path() + "/live";
  const std::string crashed = folder.path() + "/crashed";
  const std::string copy = folder.path() + "/copy";
  for (const std::string& one : {live, copy}) fs::create_directory(one);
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
  CHECK(fs::file_size(files_of(crashed).back()) == fs::file_size(file));
  write(*log, 21, 60);
  CHECK(content_of(*log).size() == 60 - lost);
}

TEST_CASE("a hole in what was not on the disk yet is the end of the log, and no damage") {
  const TempFolder folder;
  write(*opened(folder.path()), 1, 6, false);
  flip_byte(files_of(folder.path()).back(), 60);
  const auto log = opened(folder.path());
  CHECK(log->last_lsn() == 0);
  CHECK(content_of(*log).empty());
}

TEST_CASE("a payload with a part of another log does not turn a torn tail into damage") {
  const TempFolder folder;
  std::string payload;
  put_group_header(payload, 90'000, 89'999);
  put_record_header(payload, 90'000, "record");
  payload += "record" + noise(5, 5'000);
  {
    const auto log = opened(folder.path());
    write(*log, 1, 4);
    log->append(std::vector{record_of(5, payload)});
  }
  const fs::path file = files_of(folder.path()).back();
  fs::resize_file(file, fs::file_size(file) - 100);
  CHECK(holds(*opened(folder.path()), 1, 4));
}

TEST_CASE("a check of a damaged log changes no file, so the next start still finds the damage") {
  const TempFolder folder;
  write(*opened(folder.path()), 1, 5);
  const fs::path file = files_of(folder.path()).back();
  const std::uintmax_t size = fs::file_size(file);
  flip_byte(file, size - 1);    // Record 5. Its group says that record 4 was on the disk.
  flip_byte(file, size - 250);  // Record 4.
  std::vector<std::string> skipped;
  LogFiles::Options options = options_of(folder.path(), &skipped);
  options.keeps_tail = true;
  CHECK(LogFiles::open(options).has_value());
  CHECK(skipped.size() == 1);
  CHECK(fs::file_size(file) == size);
  CHECK_FALSE(LogFiles::open(options_of(folder.path())).has_value());
}

TEST_CASE("damage in what was on the disk is an error, and in repair skipped and told") {
  const TempFolder folder;
  write(*opened(folder.path()), 1, 100);
  const std::vector<fs::path> files = files_of(folder.path());
  SUBCASE("of the newest file") {
    flip_byte(files.back(), 2'000);
    const auto log = LogFiles::open(options_of(folder.path()));
    REQUIRE_FALSE(log.has_value());
    CHECK(says(log.error().text, "is damaged behind record "));
    CHECK(says(log.error().text, "start tandemqd once with --repair"));
  }
  SUBCASE("of an older one") {
    flip_byte(files[1], 10'000);
    const auto log = opened(folder.path());
    CHECK(log->last_lsn() == 100);
    const auto read = log->read(1, [](Lsn, ByteView) { return true; });
    REQUIRE_FALSE(read.has_value());
    CHECK(says(read.error().text, "of the log cannot be read (its checksum does not match)"));
  }
  std::vector<std::string> told;
  const auto log = opened(folder.path(), &told);
  told.clear();
  const LogContent rest = content_of(*log);
  REQUIRE(told.size() == 1);
  CHECK(says(told[0], "the log lacks its records "));
  CHECK(rest.size() >= 98);
  CHECK(rest.size() < 100);
  for (const auto& [lsn, bytes] : rest) CHECK(bytes == bytes_of(lsn));
}

}  // namespace tandemq
