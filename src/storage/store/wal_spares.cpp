#include "storage/store/wal_spares.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/files.hpp"
#include "base/time.hpp"
#include "storage/store/wal_segment.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr const char* kSumsSuffix = ".sectors";

bool has_one_name(const std::string& path) {
  struct stat found = {};
  return ::lstat(path.c_str(), &found) == 0 && S_ISREG(found.st_mode) && found.st_nlink == 1;
}

// The directory is synced first, or a power loss could bring a shortened segment back into the log.
bool prepare_spare(const std::string& directory, const std::string& path, std::uint64_t size) {
  const auto file = Descriptor::open(path, O_RDWR);
  if (!file || !sync_directory(directory) ||
      ::ftruncate(file.number(), static_cast<off_t>(size)) != 0)
    return false;
  std::string sums;
  std::vector<std::uint64_t> contents;  // With 32 bits, two of them would be equal by chance.
  std::string piece;
  for (std::uint64_t at = 0; at < size; at += piece.size()) {
    piece.resize(std::min(64 * kWalPageBytes, size - at));
    if (::pread(file.number(), piece.data(), piece.size(), static_cast<off_t>(at)) !=
        std::ssize(piece))
      return false;
    sums += stale_sector_sums(piece);
    for (std::size_t sector = 0; sector < piece.size(); sector += kSectorBytes)
      contents.push_back(checksum(ByteView(piece).substr(sector, kSectorBytes)));
  }
  ::posix_fadvise(file.number(), 0, 0, POSIX_FADV_DONTNEED);
  // If payloads repeat whole sectors, a new sector may equal the old one and pass for unwritten.
  std::ranges::sort(contents);
  if (std::ranges::adjacent_find(contents) != contents.end()) return false;
  return replace_file(path + kSumsSuffix, sums).has_value();
}

bool write_first_page(const std::string& path, ByteView page) {
  const auto file = Descriptor::open(path, O_WRONLY);
  return file && ::pwrite(file.number(), page.data(), page.size(), 0) == std::ssize(page) &&
         ::fdatasync(file.number()) == 0;
}

}  // namespace

WalSpares::WalSpares(std::string directory, std::uint64_t segment_bytes, std::launch launch)
    : directory_(std::move(directory)),
      size_(segment_bytes - segment_bytes % kWalPageBytes),
      launch_(launch) {}

WalSpares::~WalSpares() {
  for (std::size_t slot = 0; slot < kCount; ++slot) {
    if (!prepared_[slot].valid()) continue;
    prepared_[slot].wait();
    remove_files(slot);
  }
}

std::string WalSpares::path_of(std::size_t slot) const {
  return fmt::format("{}/log-spare-{}", directory_, slot);
}

bool WalSpares::add(const std::string& path) {
  for (std::size_t slot = 0; slot < kCount && size_ > 0; ++slot) {
    if (prepared_[slot].valid()) continue;
    const std::string spare = path_of(slot);
    if (!has_one_name(path) || std::rename(path.c_str(), spare.c_str()) != 0) return false;
    prepared_[slot] = std::async(launch_, prepare_spare, directory_, spare, size_);
    return true;
  }
  return false;
}

std::uint64_t WalSpares::take(const std::string& path, std::string header) {
  header.resize(kWalPageBytes);
  for (std::size_t slot = 0; slot < kCount; ++slot) {
    std::future<bool>& prepared = prepared_[slot];
    if (!prepared.valid() || prepared.wait_for(0s) == std::future_status::timeout) continue;
    const std::string spare = path_of(slot);
    if (prepared.get() && has_one_name(spare) && write_first_page(spare, header) &&
        rename_file(spare + kSumsSuffix, sums_path()) && rename_file(spare, path))
      return size_;
    remove_files(slot);
    break;
  }
  return 0;
}

void WalSpares::remove_files() const {
  for (std::size_t slot = 0; slot < kCount; ++slot) remove_files(slot);
}

void WalSpares::remove_files(std::size_t slot) const {
  for (const char* suffix : {"", kSumsSuffix}) ::unlink((path_of(slot) + suffix).c_str());
}

}  // namespace tandemq
