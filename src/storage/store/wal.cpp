#include "storage/store/wal.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "storage/store/disk_failure.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <random>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPartsMax = 1'024;          // The most buffers that pwritev() accepts.
constexpr std::size_t kClosingMax = 4;            // Deleted files that are still open.
constexpr std::size_t kZeroedBytes = 64U << 10U;  // The zeros that are preallocated at a time.
// For larger syncs, such as the periodic ones of a pair, the zeros cost more than they save.
constexpr std::uint64_t kSmallSyncBytes = 8'192;
constexpr std::uint64_t kLargeGroupBytes = 16'384;
constexpr std::uint64_t kAllocatedGroups = 32;  // Space for this many follows a large group.
constexpr std::uint64_t kAllocatedBytesMax = 8U << 20U;
constexpr std::uint64_t kLargeSyncBytes = 256U << 10U;
constexpr std::uint64_t kEvictedBytes = 4U << 20U;  // The unit in which pages leave the cache.

// Aligned, so that a write of whole pages cannot be interrupted within one of them.
alignas(kWalPageBytes) constexpr std::array<char, kZeroedBytes> kZeros{};

void ensure_done(bool done) {
  if (!done) exit_on_disk_failure(std::strerror(errno));
}

void ensure_stored(const Result<void>& stored) {
  if (!stored) exit_on_disk_failure(stored.error().text);
}

Descriptor ensure_open(const std::string& path, int flags) {
  auto file = Descriptor::open(path, flags);
  ensure_done(file.number() >= 0);
  return file;
}

void sync_path(const std::string& path) {
  ensure_done(::fsync(ensure_open(path, O_RDONLY).number()) == 0);
}

// After a large sync of the `bytes` before `end`, drops the file's pages from the page cache, so
// that the next writes reuse their memory. Fresh pages cost far more, above all in a virtual
// machine that returns free memory to its host. PostgreSQL does the same with a WAL that has no
// readers. The last pages stay, or the next write would have to read them.
void evict_synced(const Descriptor& file, std::uint64_t end, std::uint64_t bytes) {
  const std::uint64_t rest = end % kEvictedBytes;
  if (bytes < kLargeSyncBytes || bytes <= rest || end == rest) return;
  ::posix_fadvise(file.number(), 0, static_cast<off_t>(end - rest), POSIX_FADV_DONTNEED);
}

std::uint64_t new_salt() {
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>()(device) | 1U;
}

std::string unreadable_record(const std::string& path, Lsn lsn, const WalSegmentReader& reader) {
  const char* const why = reader.error() != 0        ? std::strerror(reader.error())
                          : reader.at_invalid_data() ? "its checksum does not match"
                                                     : "the file ends before it";
  return fmt::format("record {} of the log cannot be read ({}) in {}", lsn, why, path);
}

}  // namespace

// Failures are harmless here: the next open() removes the zeros and accepts an older log-end.
Wal::~Wal() {
  if (newest_ && std::max(zeroed_end_, stale_end_) > segments_.back().size)
    std::ignore = ::ftruncate(newest_->number(), static_cast<off_t>(segments_.back().size));
  if (newest_ && stale_end_ > 0) ::fdatasync(newest_->number());  // For a downgrade.
  if (end_file_ && write_end()) ::fdatasync(end_file_.number());
}

std::string Wal::missing_records(Lsn first, Lsn end) {
  return fmt::format("the log is missing records {} to {}", first, end - 1);
}

Result<void> Wal::damage_found(const std::string& message) const {
  if (!options_.skipped) return failure(message, Error::Cause::damage);
  options_.skipped(message);
  return {};
}

// ---------------------------------------------------------------- writing

// Makes sure that the newest segment can take the record `first`.
void Wal::prepare_append(Lsn first) {
  check_newest();
  if (last_lsn() == 0) {
    const std::scoped_lock names(names_mutex_);
    ENSURE(first > 0, "the first lsn is 1");
    while (!segments_.empty()) drop_newest();
    sizes_.start(first);
    first_lsn_ = first;
  }
  ENSURE(last_lsn() == 0 || first == last_lsn() + 1, "the log has no gap");
  if (!newest_ || segments_.back().size >= options_.segment_bytes) {
    const std::scoped_lock names(names_mutex_);
    begin_segment(first);
  }
}

void Wal::append(std::span<const Record> records) {
  if (records.empty()) return;
  const Lsn first = records.front().position.lsn;
  prepare_append(first);
  const std::uint64_t salt = segments_.back().salt;
  const std::uint64_t old_size = segments_.back().size;
  const std::size_t padded = padding_.empty() ? 0 : rest_of_page(old_size);  // Already written.
  const std::uint64_t offset = old_size + padded;

  constexpr std::size_t kHeaderBytes = 32;  // More than any header needs.
  headers_.clear();
  headers_.reserve((records.size() + 1) * kHeaderBytes);  // The parts point into it.
  std::vector<iovec> parts;
  parts.reserve(2 * records.size() + 3);
  std::uint64_t bytes = 0;
  const auto add_part = [&](const char* begin, std::size_t size) {
    parts.push_back({const_cast<char*>(begin), size});
    bytes += size;
  };
  if (padded < padding_.size()) add_part(padding_.data() + padded, padding_.size() - padded);
  put_group_header(headers_, salt, offset + bytes, first, synced_lsn());
  add_part(headers_.data(), headers_.size());
  Lsn next = first;
  for (const Record& record : records) {
    ENSURE(record.position.lsn == next, "the log has no gap");
    const std::size_t begin = headers_.size();
    put_record_header(headers_, salt, offset + bytes, next, record.bytes);
    add_part(headers_.data() + begin, headers_.size() - begin);
    for (const SharedBytes& piece : record.bytes.pieces()) add_part(piece.data(), piece.size());
    sizes_.add(next + 1, record.bytes.size() + (next == first ? padding_.size() : 0));
    ++next;
  }
  const std::uint64_t end = offset + bytes;
  const bool is_small = std::max(bytes, last_sync_bytes_.load()) <= kSmallSyncBytes;
  std::string padding =
      is_small && synced_lsn() + 1 == first ? padding_after(end, bytes, next) : "";
  if (!padding.empty()) add_part(padding.data(), rest_of_page(end));
  zero_stale_pages(end);
  if (bytes >= kLargeGroupBytes) allocate_ahead(offset, end);
  write_all(std::move(parts), offset);
  padding_ = std::move(padding);
  if (is_small && end >= stale_end_) zero_ahead(end);
  {
    const std::scoped_lock lock(mutex_);
    SegmentFile& newest = segments_.back();
    const std::uint64_t marked = newest.marks.empty() ? 0 : newest.marks.back().offset;
    if (newest.size - marked >= kMarkEveryBytes) newest.marks.push_back({first, newest.size});
    newest.size = end;
    if (is_small) newest.small_bytes += bytes;
  }
  appended_bytes_ += bytes;
  publish(next - 1);
  if (offset == kWalHeaderBytes) ensure_done(write_end());  // The new segment must not go missing.
}

// Preallocates zeros after `end`. Syncing a file that has grown must also write its size, which
// takes a second disk write or a commit of the file system's journal. So small groups overwrite
// zeros, as in PostgreSQL's WAL.
void Wal::zero_ahead(std::uint64_t end) {
  if (end < zeroed_end_ || end >= options_.segment_bytes) return;
  const std::size_t size = std::min<std::uint64_t>(kZeros.size(), options_.segment_bytes - end);
  zeroed_end_ = end + size;
  // A failure is harmless, because the zeros only save time.
  std::ignore = ::pwrite(newest_->number(), kZeros.data(), size, static_cast<off_t>(end));
}

// Allocates the blocks for a write from `offset` to `end` and for the following ones, without
// changing the size of the file. Otherwise ext4 reserves space for each 4 KB separately.
void Wal::allocate_ahead(std::uint64_t offset, std::uint64_t end) {
  if (end <= allocated_end_) return;
  const std::uint64_t ahead = std::min(kAllocatedGroups * (end - offset), kAllocatedBytesMax);
  allocated_end_ = std::clamp(options_.segment_bytes, end, end + ahead);
  // A failure is harmless, because the write then allocates its own blocks.
  std::ignore = ::fallocate(newest_->number(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
                            static_cast<off_t>(allocated_end_ - offset));
}

// Clears the pages of a recycled segment that a write up to `end` touches, so that no sector mixes
// old and new bytes. The disk gets each page only once, with the records.
void Wal::zero_stale_pages(std::uint64_t end) {
  for (end = std::min(end + rest_of_page(end), stale_end_); zeroed_end_ < end;) {
    const std::size_t size = std::min<std::uint64_t>(kZeros.size(), end - zeroed_end_);
    write_all({{const_cast<char*>(kZeros.data()), size}}, zeroed_end_);
    zeroed_end_ += size;
  }
}

// Returns empty groups that reach the next page, if another group of `bytes` at `offset` would make
// its sync write this page again. That pays only in a recycled segment, where space costs no zeros.
std::string Wal::padding_after(std::uint64_t offset, std::uint64_t bytes, Lsn next) const {
  const std::uint64_t room = rest_of_page(offset);
  std::string groups;
  while (room < bytes && offset + room < stale_end_ && groups.size() < room)
    put_group_header(groups, segments_.back().salt, offset + groups.size(), next, synced_lsn());
  return groups;
}

void Wal::write_all(std::vector<iovec> parts, std::uint64_t offset) {
  for (std::size_t done = 0; done < parts.size();) {
    const std::size_t count = std::min(parts.size() - done, kPartsMax);
    const ssize_t written = ::pwritev(newest_->number(), parts.data() + done,
                                      static_cast<int>(count), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    ensure_done(written >= 0);
    auto left = static_cast<std::size_t>(written);
    offset += left;
    while (done < parts.size() && left >= parts[done].iov_len) left -= parts[done++].iov_len;
    if (left == 0) continue;
    parts[done].iov_base = static_cast<char*>(parts[done].iov_base) + left;
    parts[done].iov_len -= left;
  }
}

// Only one sync runs at a time, because the kernel reports a failed write to only one of two
// concurrent calls.
void Wal::sync() {
  const std::scoped_lock only_one(sync_mutex_);
  const std::uint64_t appended = appended_bytes_;
  last_sync_bytes_ = appended - std::exchange(appended_at_sync_, appended);
  std::shared_ptr<const Descriptor> newest;
  Lsn last = 0;
  std::uint64_t end = 0;
  {
    const std::scoped_lock lock(mutex_);
    if (!newest_) return;
    newest = newest_;
    last = last_lsn();
    end = segments_.back().size;
  }
  ensure_done(::fdatasync(newest->number()) == 0);
  Lsn before = synced_lsn_.load();
  while (before < last && !synced_lsn_.compare_exchange_weak(before, last)) continue;
  ensure_done(write_end());
  if (!has_readers_) evict_synced(*newest, end, last_sync_bytes_);
}

// Updates log-end, but claims no record after `limit`. Returns false and sets errno on failure.
bool Wal::write_end(Lsn limit) {
  const std::scoped_lock lock(end_mutex_);
  if (!end_file_) return true;
  const Lsn written = std::min(last_lsn(), limit);
  const WalEnd end{options_.boot, written, std::min(synced_lsn(), written), newest_salt_};
  if (std::exchange(last_end_, end) == end) return true;
  const std::string bytes = encode_wal_end(end);
  return ::pwrite(end_file_.number(), bytes.data(), bytes.size(), 0) == std::ssize(bytes);
}

void Wal::trim(Lsn before) {
  before = std::min(before, last_lsn() + 1);
  if (before <= first_lsn()) return;
  const std::scoped_lock names(names_mutex_);
  first_lsn_ = before;  // Set first, so that readers do not report a deleted file as damage.
  std::vector<SegmentFile> ended;
  {
    const std::scoped_lock lock(mutex_);
    while (held_.use_count() == 1 && segments_.size() > 1 && segments_[1].first <= before) {
      ended.push_back(std::move(segments_.front()));
      segments_.erase(segments_.begin());
    }
  }
  sizes_.forget_before(before);
  publish(last_lsn());
  if (!ended.empty()) delete_segments(ended);
}

// The kernel frees the pages and blocks of a file at its last close(). That takes milliseconds, so
// another thread does it while commits continue. The names are removed at once, oldest first.
void Wal::delete_segments(const std::vector<SegmentFile>& ended) {
  std::vector<Descriptor> open;
  for (const SegmentFile& file : ended) {
    const std::string path = path_of(file.first);
    if (file.small_bytes >= file.size / 2 && !file.is_copied && spares_.add(path)) continue;
    if (open.size() < kClosingMax) open.push_back(Descriptor::open(path, O_RDONLY));
    ::unlink(path.c_str());
  }
  closing_ = std::async([files = std::move(open)]() mutable { files.clear(); });
}

// Lowers log-end first and deletes the newest file first, so a crash leaves an intact log.
Result<void> Wal::cut(Lsn from) {
  ENSURE(from > 0, "the first lsn is 1");
  if (from > last_lsn()) return {};
  const std::scoped_lock names(names_mutex_);
  sizes_.forget_from(from);
  first_lsn_ = std::min(first_lsn(), from);
  synced_lsn_ = std::min(synced_lsn(), from - 1);
  publish(from - 1);
  open_end();
  ensure_done(write_end(segments_.front().first < from ? from - 1 : 0) &&
              ::fdatasync(end_file_.number()) == 0);
  while (!segments_.empty() && segments_.back().first >= from) drop_newest();
  Result<void> shortened = segments_.empty() ? Result<void>() : shorten_newest(from);
  // The new segment also hides the surplus records of one that could not be shortened.
  if (segments_.empty() || !shortened) begin_segment(from);
  ensure_done(write_end());
  return shortened;
}

void Wal::publish(Lsn last) {
  last_lsn_ = last;
  bytes_ = sizes_.bytes() - sizes_.bytes_before(first_lsn());
}

// ---------------------------------------------------------------- files

// A segment appears atomically with its complete header, and only after log-end exists. So a crash
// can explain neither a bad header nor a missing log-end. An existing segment of the same name has
// no valid record, and is replaced.
void Wal::begin_segment(Lsn first) {
  sync();
  open_end();
  const bool replaces = !segments_.empty() && segments_.back().first == first;
  const std::size_t older = segments_.size() - (replaces ? 1 : 0);
  const WalSegmentHeader header{new_salt(), older > 0 ? segments_[older - 1].salt : kNoSalt};
  const std::string head = wal_segment_header(first, header);
  const bool is_full = newest_ && segments_.back().size >= options_.segment_bytes;
  const std::uint64_t recycled_bytes = is_full ? spares_.take(path_of(first), head) : 0;
  if (recycled_bytes == 0) {
    ensure_stored(replace_file(path_of(first), head));
    ::unlink(spares_.sums_path().c_str());
  }
  {
    const std::scoped_lock lock(mutex_);
    segments_.resize(older);
    segments_.push_back({first, kWalHeaderBytes, header.salt, {}});
  }
  open_newest();
  stale_end_ = recycled_bytes;
  zeroed_end_ = std::min(stale_end_, kWalPageBytes);
}

void Wal::open_newest() {
  newest_path_ = path_of(segments_.back().first);
  const auto file = std::make_shared<Descriptor>(ensure_open(newest_path_, O_WRONLY));
  newest_id_ = file_id(*file);
  zeroed_end_ = stale_end_ = allocated_end_ = 0;
  padding_.clear();
  const std::scoped_lock lock(mutex_, end_mutex_);
  newest_ = file;
  newest_salt_ = segments_.back().salt;
}

void Wal::check_newest() const {
  if (!newest_) return;
  std::unique_lock lock(mutex_);
  const std::uint64_t size = segments_.back().size;
  lock.unlock();
  if (is_displaced(newest_id_, newest_path_, size)) exit_on_lost_file(newest_path_);
}

void Wal::check_files() {
  const std::scoped_lock names(names_mutex_);
  check_newest();
  if (end_file_ && is_displaced(file_id(end_file_), end_path())) exit_on_lost_file(end_path());
  for (const SegmentFile& file : segments_)
    if (is_missing(path_of(file.first))) exit_on_lost_file(path_of(file.first));
  ensure_done(write_end());
}

void Wal::open_end() {
  if (end_file_) return;
  const std::string path = end_path();
  if (::access(path.c_str(), F_OK) != 0) ensure_stored(replace_file(path, encode_wal_end({})));
  Descriptor file = ensure_open(path, O_WRONLY);
  const std::scoped_lock lock(end_mutex_);
  end_file_ = std::move(file);
}

void Wal::drop_newest() {
  ::unlink(path_of(segments_.back().first).c_str());
  {
    const std::scoped_lock lock(mutex_);
    segments_.pop_back();
    newest_.reset();
  }
  sync_path(options_.directory);
}

// Shortens a copy and renames it, because a backup may share the file and others may be reading it.
Result<void> Wal::shorten_newest(Lsn from) {
  const WalSegmentReader::Place place = place_of(from).begin;
  WalSegmentReader reader(place, options_.read_at);
  while (reader.lsn() < from)
    if (!reader.next()) return failure(unreadable_record(place.path, reader.lsn(), reader));
  const std::string copy = place.path + ".part";
  std::error_code error;
  fs::copy_file(place.path, copy, fs::copy_options::overwrite_existing, error);
  if (is_disk_damage(error.value())) {
    ::unlink(copy.c_str());
    return failure("{} cannot be read: {}", place.path, error.message());
  }
  if (!error) fs::resize_file(copy, reader.end_offset(), error);
  if (error) exit_on_disk_failure(error.message());
  sync_path(copy);
  ensure_stored(rename_file(copy, place.path));
  {
    const std::scoped_lock lock(mutex_);
    SegmentFile& newest = segments_.back();
    newest.size = reader.end_offset();
    while (!newest.marks.empty() && newest.marks.back().lsn >= from) newest.marks.pop_back();
  }
  open_newest();
  return {};
}

Result<void> Wal::copy_to(const std::string& directory) const {
  std::vector<std::string> paths;
  std::uint64_t newest_size = 0;  // Later bytes may change during the copy.
  WalEnd end;
  {
    const std::scoped_lock lock(mutex_);
    for (const SegmentFile& file : segments_) {
      paths.push_back(path_of(file.first));
      file.is_copied = true;
    }
    if (!segments_.empty()) {
      newest_size = segments_.back().size;
      end.written = end.synced = last_lsn();
      end.salt = segments_.back().salt;
    }
  }
  std::error_code error;
  for (std::size_t i = 0; i < paths.size() && !error; ++i) {
    const std::string copy =
        fmt::format("{}/{}", directory, fs::path(paths[i]).filename().string());
    const bool grows = i + 1 == paths.size();
    if (!grows) fs::create_hard_link(paths[i], copy, error);
    if (!grows && !error) continue;
    error.clear();
    fs::copy_file(paths[i], copy, error);
    if (!error && grows) fs::resize_file(copy, newest_size, error);
    if (!error) sync_path(copy);
  }
  if (error) return failure("the log cannot be copied to {}: {}", directory, error.message());
  return replace_file(fmt::format("{}/{}", directory, kWalEndFile), encode_wal_end(end));
}

// ---------------------------------------------------------------- reading

Result<void> Wal::read(Lsn from, const Visit& visit) const {
  const Lsn end = last_lsn() + 1;  // Records that are appended meanwhile are not read.
  Result<bool> more = true;
  for (Lsn next = from; more && *more;) {
    if (next < first_lsn())
      return failure("record {} is no longer in the log, which begins at {}", next, first_lsn());
    if (next >= end) return {};
    more = read_segment_from(next, end, visit);
  }
  return more ? Result<void>() : tl::unexpected(more.error());
}

Wal::Place Wal::place_of(Lsn lsn) const {
  const std::scoped_lock lock(mutex_);
  auto behind = std::find_if(segments_.begin(), segments_.end(),
                             [lsn](const SegmentFile& file) { return file.first > lsn; });
  if (behind == segments_.begin()) return {};  // It was deleted just now.
  const SegmentFile& file = *(behind - 1);
  Mark begin{file.first, kWalHeaderBytes};
  for (const Mark& mark : file.marks)
    if (mark.lsn <= lsn) begin = mark;
  Place place{{path_of(file.first), file.salt, begin.offset, begin.lsn, file.size}, UINT64_MAX};
  if (behind != segments_.end()) place.end = behind->first;
  return place;
}

Result<bool> Wal::read_segment_from(Lsn& next, Lsn end, const Visit& visit) const {
  const Place place = place_of(next);
  const Lsn stop = std::min(end, place.end);
  const std::string& path = place.begin.path;
  WalSegmentReader reader(place.begin, options_.read_at);
  // A scrub must find a damaged header too. With `skipped`, open() has reported it.
  const bool at_start = next == place.begin.lsn && place.begin.offset == kWalHeaderBytes;
  if (at_start && !options_.skipped && !reader.header(next).value_or(std::nullopt) &&
      reader.error() == 0 && next >= first_lsn())
    return damage_found(fmt::format("the header of {} is damaged", path)).map([] { return true; });
  while (next < stop) {
    const auto bytes = reader.next();
    if (!bytes) {
      if (!reader.at_invalid_data() || !options_.skipped || !reader.skip_invalid_data()) break;
      continue;
    }
    const Lsn lsn = reader.lsn() - 1;
    if (lsn < next) continue;
    if (lsn >= stop) break;
    if (lsn > next) options_.skipped(fmt::format("{} in {}", missing_records(next, lsn), path));
    next = lsn + 1;
    if (!visit(lsn, *bytes)) return false;
  }
  if (next < first_lsn()) return true;  // The file was deleted or recycled meanwhile.
  const bool lacks = next < stop && next <= last_lsn();
  if (lacks && reader.error() != 0 && !is_disk_damage(reader.error()))
    return failure(unreadable_record(path, next, reader), Error::Cause::system);
  if (!options_.skipped) {
    if (lacks) return damage_found(unreadable_record(path, next, reader)).map([] { return true; });
  } else {
    if (reader.error() != 0)
      options_.skipped(fmt::format("{} cannot be read: {}", path, std::strerror(reader.error())));
    if (lacks) options_.skipped(fmt::format("{} in {}", missing_records(next, stop), path));
  }
  next = stop;
  return true;
}

}  // namespace tandemq
