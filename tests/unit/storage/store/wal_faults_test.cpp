// Random writes, stops and disk faults on the real Wal. Every promised record is returned or
// damage is reported, and a stop without a fault is never damage.
//
//   TANDEMQ_LOG_SEEDS=n runs n seeds, beginning with TANDEMQ_LOG_SEED.
#include "storage/store/wal.hpp"
#include "tests/unit/storage/store/samples.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using Image = std::map<std::string, std::string>;  // log-end first, the newest file last.

constexpr std::size_t kSector = 512;
constexpr std::size_t kBlock = 4'096;

class LogTrial {
 public:
  explicit LogTrial(std::uint64_t seed) : random_(seed), trims_(seed % 2 == 0) {}

  void run() {
    for (int round = 0; round < 4; ++round) {
      start();
      for (std::uint64_t steps = below(trims_ ? 80 : 25); steps > 0; --steps) step();
      const Image image = stop();
      for (int i = 0; i < 3; ++i) check_fault(image);
      put(image);
    }
    start();
  }

 private:
  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }
  [[nodiscard]] Image image() const { return tests::files_in(directory_.path()); }

  [[nodiscard]] Wal::Options options() const {
    return {directory_.path(), nullptr, 13'000, false, boot_, ::pread, std::launch::deferred};
  }

  void put(const Image& files) const {
    for (const auto& entry : std::filesystem::directory_iterator(directory_.path()))
      std::filesystem::remove(entry.path());
    for (const auto& [name, bytes] : files)
      std::ofstream(directory_.path() + "/" + name, std::ios::binary) << bytes;
  }

  // Returns how many records up to `promised` are missing, or nothing if the log reports an error.
  std::optional<Lsn> missing(const Wal& log, Lsn promised) const {
    Lsn found = 0;
    const auto read = log.read(log.first_lsn(), [&](Lsn lsn, ByteView bytes) {
      REQUIRE(lsn <= records_.size());
      REQUIRE((bytes == records_[lsn - 1]));
      if (lsn > trimmed_ && lsn <= promised) ++found;
      return true;
    });
    return read ? std::optional(promised - std::min(promised, trimmed_) - found) : std::nullopt;
  }

  void start() {
    auto log = Wal::open(options());
    REQUIRE_MESSAGE(log.has_value(), (log ? "" : log.error().text));
    log_ = std::move(*log);
    REQUIRE((missing(*log_, promised_) == Lsn{0}));
    records_.resize(log_->last_lsn());
    ends_.clear();
    append();
    sync();
  }

  void append() {
    std::vector<Record> group;
    for (std::uint64_t count = 1 + below(3); count > 0; --count) {
      std::string bytes = tests::noise(random_(), 1 + below(below(4) == 0 ? 3'000 : 200));
      if (below(10) == 0) bytes.assign(bytes.size(), below(2) == 0 ? '\0' : '\xff');
      if (below(10) == 0 && log_->last_lsn() > 0) bytes = image().rbegin()->second.substr(0, 3'000);
      records_.push_back(bytes);
      group.push_back(tests::record_of(records_.size(), bytes));
    }
    const Image before = trims_ ? image() : Image();
    log_->append(group);
    if (trims_) note_recycling(before, image());
  }

  // Until its first sync, a recycled segment has its old content on the disk, behind a new header.
  void note_recycling(const Image& before, const Image& after) {
    if (!after.contains(kWalSectorsFile)) return;
    const auto& [newest, bytes] = *after.rbegin();
    for (const auto& [name, old] : before) {
      if (!name.starts_with("log-spare") || after.contains(name)) continue;
      std::string& durable = durable_[newest] = bytes.substr(0, kWalHeaderBytes);
      durable.resize(kBlock);
      durable += old.substr(kBlock, 2 * kBlock);
    }
  }

  void sync() {
    log_->sync();
    durable_ = image();
    ends_.push_back(durable_.at(kWalEndFile));
  }

  void step() {
    append();
    if (below(3) <= (trims_ ? 1 : 0)) sync();
    if (trims_ && below(5) == 0) {
      log_->trim(log_->synced_lsn());
      trimmed_ = std::max(trimmed_, log_->first_lsn() - 1);
    }
    const std::size_t kept = records_.size() - trimmed_;
    if (below(20) != 0 || kept < 2) return;
    records_.resize(records_.size() - 1 - below(std::min<std::size_t>(kept - 1, 30)));
    REQUIRE(log_->cut(records_.size() + 1));
    ends_.clear();
    sync();
  }

  // Returns the files after a clean stop, a kill or a power loss.
  Image stop() {
    promised_ = provable_ = records_.size();
    const std::uint64_t kind = below(3);
    if (kind == 0) {
      sync();
      log_.reset();
      boot_ += below(2);
      return image();
    }
    // log-end covers the records up to the last sync or the last check.
    if (below(2) == 0) {
      log_->check_files();
    } else {
      provable_ = log_->synced_lsn();
    }
    Image files = image();
    kind == 1 ? interrupt_append(files) : lose_power(files);
    log_.reset();
    return files;
  }

  void interrupt_append(Image& files) {
    append();
    const auto [name, whole] = *image().rbegin();
    if (!files.contains(name)) return;
    std::string prefix = whole.substr(0, below(whole.size() + 1));
    // A page of a recycled segment is cleared before it is written.
    if (trims_ && !files[name].starts_with(prefix))
      prefix.resize(std::min((prefix.size() + kBlock - 1) / kBlock * kBlock, whole.size()));
    files[name].replace(0, prefix.size(), prefix);
  }

  // Each sector, the size of the newest file and log-end may be in an earlier state.
  void lose_power(Image& files) {
    ++boot_;
    promised_ = log_->synced_lsn();
    files[kWalEndFile] = ends_[below(ends_.size())];
    provable_ = decode_wal_end(files[kWalEndFile])->synced;
    auto& [name, bytes] = *files.rbegin();
    std::string old = durable_.contains(name) ? durable_[name] : bytes.substr(0, kWalHeaderBytes);
    if (below(2) == 0) bytes.resize(old.size() + below(bytes.size() - old.size() + 1));
    old.resize(bytes.size());
    for (std::size_t at = 0; at < bytes.size(); at += kSector)
      if (below(4) == 0) bytes.replace(at, kSector, old, at, kSector);
  }

  // Makes a block of a file fail with EIO, once or always.
  ReadAt bad_block(const std::string& name, std::size_t begin) {
    auto left = std::make_shared<int>(below(2) == 0 ? 1 : 1'000'000);
    return [=](int file, void* to, std::size_t size, off_t offset) -> ssize_t {
      const auto at = static_cast<std::size_t>(offset);
      const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file));
      if (path.filename() != name || at + size <= begin || at >= begin + kBlock || *left == 0)
        return ::pread(file, to, size, offset);
      if (at < begin) return ::pread(file, to, begin - at, offset);
      --*left;
      errno = EIO;
      return -1;
    };
  }

  void check_fault(Image files) {
    const auto pick = below(2) == 0 ? files.size() - 1 : below(files.size());
    const auto victim = std::next(files.begin(), static_cast<std::ptrdiff_t>(pick));
    std::string& bytes = victim->second;
    const std::size_t at = below(bytes.size());
    const std::size_t block = at - at % kBlock;
    const std::size_t block_size = std::min(kBlock, bytes.size() - block);
    Wal::Options how = options();
    Lsn promised = provable_;
    const std::uint64_t kind = below(6);
    INFO("fault ", kind, " at ", at, " of file ", pick, " of ", files.size());
    if (kind == 0) bytes[at] = static_cast<char>(bytes[at] ^ (1 << below(8)));
    if (kind == 1) bytes.replace(block, block_size, block_size, '\0');
    if (kind == 2) bytes.replace(block, block_size, tests::noise(at, block_size));
    if (kind == 3) bytes.resize(at);
    // A missing oldest file looks like a trim; recover() compares the log with the tables.
    const bool is_oldest = victim == files.lower_bound("records-");
    if (kind == 4 && (!is_oldest || pick + 1 == files.size())) files.erase(victim);
    if (kind == 5) {
      how.read_at = bad_block(victim->first, block);
      promised = promised_;
    }
    put(files);
    if (const auto log = Wal::open(how)) {
      REQUIRE(missing(**log, promised).value_or(0) == 0);
    } else {
      REQUIRE((image() == files));
    }
    bool reported = false;
    how.skipped = [&](const std::string&) { reported = true; };
    const auto repaired = Wal::open(how);
    REQUIRE_MESSAGE(repaired.has_value(), (repaired ? "" : repaired.error().text));
    const std::optional<Lsn> lost = missing(**repaired, promised);
    REQUIRE((lost && (*lost == 0 || reported)));
  }

  std::mt19937_64 random_;
  const bool trims_;  // Whether the log is trimmed, and so recycles its segments.
  Lsn trimmed_ = 0;   // The last record that is trimmed.
  const tests::TempDirectory directory_;
  std::unique_ptr<Wal> log_;
  std::uint64_t boot_ = 1;
  std::vector<std::string> records_;  // From record 1 on.
  Image durable_;                     // The files at the last sync.
  std::vector<std::string> ends_;     // The versions of log-end that may be on the disk.
  Lsn promised_ = 0;                  // The last record that must survive the stop.
  Lsn provable_ = 0;  // The last record whose loss must be reported after a stop and a fault.
};

std::uint64_t log_setting(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

}  // namespace

TEST_CASE("after random stops and disk faults, a log returns its records or reports damage") {
  const std::uint64_t first = log_setting("TANDEMQ_LOG_SEED", 1);
  const std::uint64_t end = first + log_setting("TANDEMQ_LOG_SEEDS", 20);
  for (std::uint64_t seed = first; seed < end; ++seed) {
    INFO("TANDEMQ_LOG_SEED=", seed);
    LogTrial(seed).run();
  }
}

}  // namespace tandemq
