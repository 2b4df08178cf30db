#include "tests/sim/damaged_log.hpp"

#include "base/ensure.hpp"
#include "storage/store/wal.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <vector>

#include <sys/stat.h>

namespace tandemq::sim {
namespace {

constexpr std::uint64_t kLogSectorBytes = 512;

// Reads of the file stop at this sector, and fail within it.
ReadAt bad_sector(const std::string& path, std::uint64_t begin) {
  struct stat bad = {};
  ENSURE(::stat(path.c_str(), &bad) == 0, "the file exists");
  return
      [inode = bad.st_ino, begin](int file, void* to, std::size_t size, off_t offset) -> ssize_t {
        struct stat found = {};
        const auto at = static_cast<std::uint64_t>(offset);
        if (::fstat(file, &found) != 0 || found.st_ino != inode || at >= begin + kLogSectorBytes)
          return ::pread(file, to, size, offset);
        if (at < begin) return ::pread(file, to, std::min<std::uint64_t>(size, begin - at), offset);
        errno = EIO;
        return -1;
      };
}

}  // namespace

DamagedLog::DamagedLog(const Store& store, SeededRandom& random)
    : directory_(std::filesystem::temp_directory_path() / "tandemq_sim_XXXXXX") {
  ENSURE(::mkdtemp(directory_.data()) != nullptr, "there is a temporary directory");
  write(store, random);
  add_fault(random);
}

DamagedLog::~DamagedLog() {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

void DamagedLog::write(const Store& store, SeededRandom& random) const {
  const auto log = Wal::open({directory_, nullptr, 8'000});
  ENSURE(log.has_value(), "an empty directory is an empty log");
  std::vector<Record> group;
  const auto read = store.read(store.first_lsn(), [&](Lsn lsn, ByteView bytes) {
    group.push_back({{{}, lsn, 0}, std::string(bytes)});
    if (random.once_in(3)) (*log)->append(std::exchange(group, {}));
    return true;
  });
  ENSURE(read.has_value(), "a simulated log is readable");
  if (!group.empty()) (*log)->append(group);
  (*log)->sync();
}

// Half of the faults hit the newest file, because only there one can look like a torn write.
void DamagedLog::add_fault(SeededRandom& random) {
  const std::set<std::filesystem::path> files(std::filesystem::directory_iterator(directory_), {});
  const std::filesystem::path path =
      random.once_in(2) ? *files.rbegin() : *std::next(files.begin(), random.below(files.size()));
  std::ifstream in(path, std::ios::binary);
  std::string bytes(std::istreambuf_iterator<char>(in), {});
  const std::size_t at = random.below(bytes.size());
  const std::size_t sector = at - at % kLogSectorBytes;
  const std::size_t sector_size = std::min<std::size_t>(kLogSectorBytes, bytes.size() - sector);
  switch (random.below(4)) {
    case 0:
      read_at_ = bad_sector(path, sector);
      return;
    case 1:
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << random.below(8)));
      break;
    case 2:
      bytes.replace(sector, sector_size, sector_size, '\0');
      break;
    default:
      bytes.resize(at);
  }
  std::ofstream(path, std::ios::binary) << bytes;
}

std::optional<Lsn> DamagedLog::end_at_start(Lsn from) const {
  Wal::Options options;
  options.directory = directory_;
  options.read_only = true;
  options.read_at = read_at_;
  const auto log = Wal::open(std::move(options));
  if (!log) return std::nullopt;
  const Lsn last = (*log)->last_lsn();
  const auto ignore = [](Lsn, ByteView) { return true; };
  if (from <= last && !(*log)->read(std::max(from, (*log)->first_lsn()), ignore))
    return std::nullopt;
  return last;
}

}  // namespace tandemq::sim
