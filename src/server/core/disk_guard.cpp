#include "server/core/disk_guard.hpp"

#include "base/format.hpp"
#include "base/os/tick.hpp"
#include "config/config.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <asio/post.hpp>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr Milliseconds kDiskPoll = 100ms;
// In 200 ms a fast disk writes about 200 MB. With less room than that, each poll checks the space.
constexpr std::uint64_t kBytesPerCheck = 200U << 20U;
// While that room changes by so much between two checks, the next one does not wait for a poll.
constexpr std::uint64_t kBurstBytes = 1U << 20U;
constexpr Milliseconds kBurstCheck = 10ms;
constexpr std::uint64_t kPollsPerCheck = 2;
constexpr std::uint64_t kPollsPerSync = 50;      // More syncs would wear out an SD card.
constexpr std::uint64_t kChecksPerReclaim = 10;  // Every one or two seconds.
constexpr Milliseconds kDiskLate = 500ms;
constexpr Milliseconds kStallMin = 1s;
// A write of the tables may include a flush of 192 MB, so it may take this many times as long.
constexpr std::int64_t kTablesFactor = 30;
constexpr std::uint64_t kReserveMax = 64U << 20U;

}  // namespace

std::uint64_t free_disk_bytes(const std::string& directory) {
  struct statvfs disk = {};
  if (::statvfs(directory.c_str(), &disk) != 0) return 0;
  return std::uint64_t{disk.f_bavail} * disk.f_frsize;
}

Result<void> check_disk_floor(const Config& config) {
  const std::uint64_t free_bytes = free_disk_bytes(config.data_dir);
  if (free_bytes >= config.store.min_free_bytes) return {};
  return failure(
      "the disk of data.dir = {} has {} free, store.min_free_bytes is {}: make room "
      "(data.dir/quarantine, old backups), or move data.dir",
      config.data_dir, format_bytes(free_bytes), format_bytes(config.store.min_free_bytes));
}

DiskGuard::DiskGuard(asio::io_context& io, const Config& config, const CommitTimings& writes,
                     Callbacks callbacks)
    : io_(io),
      directory_(config.data_dir),
      config_(config.store),
      stall_limit_(std::max(config.replication.timeout, kStallMin)),
      writes_(writes),
      callbacks_(std::move(callbacks)),
      timer_(io),
      burst_timer_(io) {}

DiskGuard::~DiskGuard() {
  worker_.finish();
}

void DiskGuard::start() {
  set_free_bytes(check_space());
  probe_failed_ = !write_probe("", false);
  worker_.start("disk");
  poll();
}

void DiskGuard::run(Job job) {
  worker_.post([this, queued = std::move(job)] {
    const DiskOperation::Scope watched(running_job_);
    queued();
  });
}

void DiskGuard::prove(Instant now) {
  proof_wanted_at_ = now;
  if (!is_checking_) check(true);
}

// Counts polls and not the time, which also passes while the process is stopped.
void DiskGuard::Wait::poll(std::uint64_t running) {
  length = running != 0 && running == operation ? length + kDiskPoll : 0ms;
  operation = running;
}

void DiskGuard::poll() {
  log_.poll(writes_.log_write.running());
  sync_.poll(writes_.log_sync.running());
  tables_.poll(writes_.table_write.running());
  job_.poll(running_job_.running());
  failure_.poll(probe_failed_ ? 1 : 0);
  if (is_stalled() != stalled_) callbacks_.stalled(stalled_ = !stalled_);
  const bool is_due = ++polls_ % kPollsPerCheck == 0 || free_bytes_ < kBytesPerCheck;
  if (is_due && !is_checking_ && !is_checking_quietly_) {
    const bool syncs = probe_failed_ || polls_ >= next_sync_poll_;
    if (syncs) next_sync_poll_ = polls_ + kPollsPerSync;
    if (syncs || low_) {
      check(syncs);
    } else {
      check_quietly();
    }
  }
  timer_.expires_at(next_tick(kDiskPoll));
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) poll();
  });
}

void DiskGuard::check(bool syncs) {
  is_checking_ = true;
  const std::string mark = current_mark();
  run([this, mark, syncs, wanted_at = proof_wanted_at_] {
    const std::uint64_t bytes = check_space();
    const bool written = write_probe(mark, syncs);
    asio::post(io_, [this, bytes, written, wanted_at] {
      is_checking_ = false;
      probe_failed_ = !written;
      set_free_bytes(bytes);
      if (!written) return;  // poll() tries again.
      if (wanted_at < proof_wanted_at_) check(true);
      if (std::exchange(proved_at_, wanted_at) < wanted_at) callbacks_.proved();
    });
  });
}

// Checks a healthy disk, and wakes the core thread only for bad news. A proof queues behind this.
void DiskGuard::check_quietly() {
  is_checking_quietly_ = true;
  run([this, mark = current_mark()] {
    const std::uint64_t bytes = check_space();
    const bool written = write_probe(mark, false);
    if (written && bytes >= config_.low_bytes) {
      const std::uint64_t before = free_bytes_.exchange(bytes);
      is_checking_quietly_ = false;
      const std::uint64_t change = std::max(before, bytes) - std::min(before, bytes);
      if (bytes < kBytesPerCheck && change >= kBurstBytes)
        asio::post(io_, [this] { check_soon(); });
      return;
    }
    asio::post(io_, [this, bytes, written] {
      is_checking_quietly_ = false;
      probe_failed_ = !written;
      set_free_bytes(bytes);
    });
  });
}

void DiskGuard::check_soon() {
  burst_timer_.expires_after(kBurstCheck);
  burst_timer_.async_wait([this](const asio::error_code& error) {
    if (!error && !low_ && !probe_failed_ && !is_checking_ && !is_checking_quietly_)
      check_quietly();
  });
}

std::string DiskGuard::current_mark() const {
  return callbacks_.mark ? callbacks_.mark() : "\n";
}

void DiskGuard::set_free_bytes(std::uint64_t bytes) {
  free_bytes_ = bytes;
  const bool low = bytes < config_.low_bytes;
  if (low != low_) callbacks_.low(low_ = low);
  if (low_ && ++low_checks_ % kChecksPerReclaim == 0) callbacks_.reclaim();
}

Milliseconds DiskGuard::waited() const {
  const bool tables_hang = tables_.length >= kTablesFactor * stall_limit_;
  return std::max({log_.length, sync_.length, job_.length, failure_.length,
                   tables_hang ? tables_.length : 0ms});
}

bool DiskGuard::is_late() const {
  return waited() >= kDiskLate;
}

Milliseconds DiskGuard::stalled_for() const {
  return waited() >= stall_limit_ ? waited() : 0ms;
}

// ---------------------------------------------------------------- the guard's thread

// Returns the free bytes, and creates or releases the reserve.
std::uint64_t DiskGuard::check_space() const {
  const std::uint64_t free = free_disk_bytes(directory_);
  const std::string path = directory_ + "/reserve";
  const std::uint64_t size = std::min(kReserveMax, config_.min_free_bytes / 2);
  struct stat found = {};
  const bool exists = ::stat(path.c_str(), &found) == 0;
  if (exists && free < config_.min_free_bytes) ::unlink(path.c_str());
  if (exists || size == 0 || free < config_.low_bytes + 2 * size) return free;
  const auto file = Descriptor::open(path, O_WRONLY | O_CREAT);  // The reserve is optional.
  if (file && ::posix_fallocate(file.number(), 0, static_cast<off_t>(size)) != 0)
    ::unlink(path.c_str());
  return free;
}

// Returns false if the disk has failed. A full disk, or a lack of descriptors, is no failure. A
// write without a sync costs the device nothing, and still waits while the file system is frozen.
bool DiskGuard::write_probe(const std::string& mark, bool syncs) {
  if (!probe_) probe_ = Descriptor::open(directory_ + "/probe", O_WRONLY | O_CREAT | O_NOFOLLOW);
  const bool done = probe_ && ::pwrite(probe_.number(), mark.data(), mark.size(), 0) >= 0 &&
                    (!syncs || ::fdatasync(probe_.number()) == 0);
  return done || (errno != EIO && errno != EROFS);
}

}  // namespace tandemq
