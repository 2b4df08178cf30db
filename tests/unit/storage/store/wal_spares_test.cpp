// Recycled segments. wal_faults_test.cpp subjects them to random stops and faults.
#include "storage/store/wal.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

// A log with two full segments of small commits.
struct SmallCommits {
  static constexpr std::size_t kRecordBytes = 3'000;

  SmallCommits() { commit(28); }

  static Wal::Options options_for(const tests::TempDirectory& place, std::uint64_t boot) {
    return {place.path(), nullptr, 10 * kWalPageBytes, false, boot, ::pread, std::launch::deferred};
  }
  static std::string record(Lsn lsn) { return tests::noise(lsn, kRecordBytes); }
  void commit(int count) {
    for (; count > 0; --count) {
      const Lsn lsn = log->last_lsn() + 1;
      log->append(std::vector{tests::record_of(lsn, record(lsn))});
      log->sync();
    }
  }
  [[nodiscard]] bool has(const std::string& name) const {
    return fs::exists(directory.path() + "/" + name);
  }

  const tests::TempDirectory directory;
  const tests::TempDirectory other;
  std::unique_ptr<Wal> log = Wal::open(options_for(directory, 1)).value();
};

}  // namespace

TEST_CASE_FIXTURE(SmallCommits, "a small commit changes one page of a recycled segment") {
  log->trim(28);
  commit(1);
  for (int round = 0; round < 8; ++round) {
    const std::string before = tests::files_in(directory.path()).rbegin()->second;
    commit(1);
    const std::string after = tests::files_in(directory.path()).rbegin()->second;
    REQUIRE(after.size() == before.size());
    int pages = 0;
    for (std::size_t at = 0; at < after.size(); at += kWalPageBytes)
      if (after.substr(at, kWalPageBytes) != before.substr(at, kWalPageBytes)) ++pages;
    CHECK(pages == 1);
  }
  // An earlier version knows no stale sectors, and must find none after a clean stop.
  log.reset();
  REQUIRE(fs::remove(directory.path() + "/" + kWalSectorsFile));
  CHECK(Wal::open(options_for(directory, 1)).value()->last_lsn() == 37);
}

TEST_CASE_FIXTURE(SmallCommits,
                  "after a power loss, a stale sector is torn and a wrong bit is not") {
  log->trim(28);
  commit(3);
  REQUIRE(has(kWalSectorsFile));
  auto files = tests::files_in(directory.path());  // This log-end does not claim the next record.
  const std::string stale = files.rbegin()->second;
  commit(1);
  const std::string whole = tests::files_in(directory.path()).rbegin()->second;
  const auto open_with = [&](const std::string& newest) {
    files.rbegin()->second = newest;
    for (const auto& [name, bytes] : files)
      std::ofstream(other.path() + "/" + name, std::ios::binary) << bytes;
    return Wal::open(options_for(other, 2));
  };
  CHECK(open_with(whole).value()->last_lsn() == 32);
  CHECK(open_with(whole).value()->torn_bytes() == 0);
  const std::size_t begin = whole.find(record(32));
  for (std::size_t at = begin; at < begin + kRecordBytes; at += 331) {
    CAPTURE(at);
    const std::size_t sector = at - at % 512;
    const std::string torn = std::string(whole).replace(sector, 512, stale, sector, 512);
    CHECK(open_with(torn).value()->last_lsn() == 31);
    std::string damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    CHECK_FALSE(open_with(damaged).has_value());
  }
}

TEST_CASE_FIXTURE(SmallCommits, "a segment that a backup may still read is never overwritten") {
  const auto [name, bytes] = *tests::files_in(directory.path()).lower_bound("records-");
  const std::string copy = other.path() + "/" + name;
  std::ifstream reader;
  SUBCASE("a hard link") {
    fs::create_hard_link(directory.path() + "/" + name, copy);
    reader.open(copy, std::ios::binary);
  }
  SUBCASE("a copy that is deleted but still open") {
    REQUIRE(log->copy_to(other.path()));
    reader.open(copy, std::ios::binary);
    fs::remove(copy);
  }
  log->trim(28);
  commit(20);
  CHECK((std::string(std::istreambuf_iterator<char>(reader), {}) == bytes));
}

TEST_CASE_FIXTURE(SmallCommits, "a segment whose payloads repeat whole sectors is not recycled") {
  log->trim(28);
  for (Lsn lsn = 29; lsn < 100; ++lsn) {
    log->append(std::vector{tests::record_of(lsn, std::string(kRecordBytes, 'x'))});
    log->sync();
    log->trim(lsn);
    if (lsn >= 70) CHECK_FALSE(has(kWalSectorsFile));
  }
}

TEST_CASE_FIXTURE(SmallCommits, "a low disk gets the space of the spare segments back") {
  log->trim(28);
  REQUIRE(has("log-spare-0"));
  log->reclaim();
  CHECK_FALSE(has("log-spare-0"));
  commit(5);
  log.reset();
  CHECK(Wal::open(options_for(directory, 1)).value()->last_lsn() == 33);
}

}  // namespace tandemq
