#include "store/log_files.hpp"

#include "base/ensure.hpp"
#include "store/disk_failure.hpp"
#include "store/log_file.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kFilePrefix = "records-";
constexpr std::size_t kFileDigits = 20;  // Of the greatest lsn.
constexpr std::uint64_t kMarkEveryBytes = 64U << 10U;
constexpr std::size_t kPartsMax = 1'024;  // That one pwritev() takes.
constexpr std::size_t kClosingMax = 4;    // Deleted files that are still open.
constexpr mode_t kLogFileMode = 0600;
constexpr std::size_t kZeroedBytes = 64U << 10U;  // Ahead of the end, at a time.
constexpr std::size_t kSmallGroupBytes =
    4'096;  // For larger ones the zeros cost more than they save.

void ensure_done(bool done) {
  if (!done) end_for_disk(std::strerror(errno));
}

std::shared_ptr<const int> own(int descriptor) {
  ensure_done(descriptor >= 0);
  return {new int(descriptor), [](const int* one) {
            ::close(*one);
            delete one;
          }};
}

void sync_path(const std::string& path) {
  ensure_done(::fsync(*own(::open(path.c_str(), O_RDONLY | O_CLOEXEC))) == 0);
}

std::optional<Lsn> first_lsn_of(std::string_view name) {
  if (!name.starts_with(kFilePrefix) || name.size() != kFilePrefix.size() + kFileDigits)
    return std::nullopt;
  Lsn first = 0;
  const char* const end = name.data() + name.size();
  const auto parsed = std::from_chars(name.data() + kFilePrefix.size(), end, first);
  return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(first) : std::nullopt;
}

std::string records_text(Lsn first, Lsn end) {
  return "the log lacks its records " + std::to_string(first) + " to " + std::to_string(end - 1);
}

}  // namespace

// ---------------------------------------------------------------- opening

Result<std::unique_ptr<LogFiles>> LogFiles::open(Options options) {
  std::unique_ptr<LogFiles> log(new LogFiles(std::move(options)));
  if (auto found = log->find_files(); !found) return tl::unexpected(found.error());
  const Result<Lsn> last = log->find_end();
  if (!last) return tl::unexpected(last.error());
  if (log->files_.empty()) return log;
  log->first_lsn_ = log->files_.front().first;
  log->open_newest();
  log->publish(*last);
  log->sync();
  return log;
}

// If this fails, the next open() removes the zeros.
LogFiles::~LogFiles() {
  if (newest_ && zeroed_end_ > files_.back().size)
    std::ignore = ::ftruncate(*newest_, static_cast<off_t>(files_.back().size));
}

bool LogFiles::is_file_of_log(const std::string& path) {
  return first_lsn_of(fs::path(path).filename().native()).has_value();
}

Result<void> LogFiles::find_files() {
  std::error_code error;
  for (fs::directory_iterator entry(options_.folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const auto first = first_lsn_of(entry->path().filename().native());
    if (first) files_.push_back({*first, entry->file_size(error), {}});
  }
  if (error) return failure(options_.folder + " cannot be read: " + error.message());
  std::sort(files_.begin(), files_.end(),
            [](const File& a, const File& b) { return a.first < b.first; });
  return {};
}

// Of the older files, which were on the disk before the next one was begun, only the sizes count.
Result<Lsn> LogFiles::find_end() {
  while (!files_.empty()) {
    sizes_.start(files_.front().first);
    for (std::size_t i = 0; i + 1 < files_.size(); ++i)
      sizes_.add(files_[i + 1].first, files_[i].size);
    const Lsn first = files_.back().first;
    const Result<Lsn> last = scan_newest();
    if (!last) return last;
    const bool is_begun =
        *last >= first ||
        LogFileReader(path_of(first), 0, first, files_.back().size).has_header(first);
    if (is_begun) return last;
    // The power was lost before anything was in it.
    options_.keeps_tail ? files_.pop_back() : drop_newest();
  }
  return 0;
}

// The last record. What follows it is cut off if it was not on the disk before a later write.
Result<Lsn> LogFiles::scan_newest() {
  File& newest = files_.back();
  const std::string path = path_of(newest.first);
  LogFileReader reader(path, kLogFileHeaderBytes, newest.first, newest.size);
  std::optional<std::pair<Lsn, std::uint64_t>> torn;
  while (true) {
    if (const auto record = reader.next()) {
      const std::uint64_t marked = newest.marks.empty() ? 0 : newest.marks.back().offset;
      if (reader.offset() - marked >= kMarkEveryBytes)
        newest.marks.push_back({reader.lsn() - 1, reader.offset()});
      sizes_.add(reader.lsn(), record->size());
      continue;
    }
    if (reader.damage().empty()) break;
    if (!torn) torn = {reader.lsn(), reader.end_offset()};
    if (!reader.skip_damage()) break;
  }
  if (!torn) return reader.lsn() - 1;
  auto [end, size] = *torn;
  if (reader.synced() >= end) {
    const auto reported =
        damage_found(path + " is damaged behind record " + std::to_string(end - 1));
    if (!reported) return tl::unexpected(reported.error());
    end = reader.lsn();
    size = reader.end_offset();
  }
  while (!newest.marks.empty() && newest.marks.back().lsn >= end) newest.marks.pop_back();
  sizes_.forget_from(end);
  newest.size = std::max(size, kLogFileHeaderBytes);
  if (!options_.keeps_tail && ::truncate(path.c_str(), static_cast<off_t>(newest.size)) != 0)
    return failure(path + " cannot be written: " + std::strerror(errno));
  return end - 1;
}

Result<void> LogFiles::damage_found(const std::string& sentence) const {
  if (!options_.skipped)
    return failure(sentence +
                   "; start tandemqd once with --repair, which keeps all that can be read");
  options_.skipped(sentence);
  return {};
}

// ---------------------------------------------------------------- writing

void LogFiles::append(std::span<const Record> records) {
  if (records.empty()) return;
  const Lsn first = records.front().position.lsn;
  if (last_lsn() == 0) {
    ENSURE(first > 0, "the first lsn is 1");
    while (!files_.empty()) drop_newest();
    sizes_.start(first);
    first_lsn_ = first;
  }
  ENSURE(last_lsn() == 0 || first == last_lsn() + 1, "the log has no gap");
  if (files_.empty() || files_.back().size >= options_.file_bytes) begin_file(first);

  constexpr std::size_t kHeaderBytes = 32;  // More than any.
  headers_.clear();
  headers_.reserve((records.size() + 1) * kHeaderBytes);  // The parts point into it.
  std::vector<iovec> parts;
  parts.reserve(2 * records.size() + 1);
  std::uint64_t bytes = 0;
  const auto add_part = [&](const char* begin, std::size_t size) {
    parts.push_back({const_cast<char*>(begin), size});
    bytes += size;
  };
  put_group_header(headers_, first, synced_lsn());
  add_part(headers_.data(), headers_.size());
  Lsn next = first;
  for (const Record& record : records) {
    ENSURE(record.position.lsn == next, "the log has no gap");
    const std::size_t begin = headers_.size();
    put_record_header(headers_, next, record.bytes);
    add_part(headers_.data() + begin, headers_.size() - begin);
    add_part(record.bytes.data(), record.bytes.size());
    sizes_.add(++next, record.bytes.size());
  }
  write_all(std::move(parts), files_.back().size);
  if (bytes <= kSmallGroupBytes) zero_ahead(files_.back().size + bytes);
  {
    const std::scoped_lock lock(mutex_);
    File& newest = files_.back();
    const std::uint64_t marked = newest.marks.empty() ? 0 : newest.marks.back().offset;
    if (newest.size - marked >= kMarkEveryBytes) newest.marks.push_back({first, newest.size});
    newest.size += bytes;
  }
  appended_bytes_ += bytes;
  publish(next - 1);
}

// A sync of a file that has grown must write its size as well: a second write to the disk, or a
// commit of the file system's journal. So small groups overwrite zeros, as in PostgreSQL's log.
void LogFiles::zero_ahead(std::uint64_t end) {
  static const std::string kZeros(kZeroedBytes, '\0');
  if (end < zeroed_end_ || end >= options_.file_bytes) return;
  const std::size_t size = std::min<std::uint64_t>(kZeros.size(), options_.file_bytes - end);
  zeroed_end_ = end + size;
  std::ignore =
      ::pwrite(*newest_, kZeros.data(), size, static_cast<off_t>(end));  // It saves time only.
}

void LogFiles::write_all(std::vector<iovec> parts, std::uint64_t offset) {
  for (std::size_t done = 0; done < parts.size();) {
    const std::size_t count = std::min(parts.size() - done, kPartsMax);
    const ssize_t written = ::pwritev(*newest_, parts.data() + done, static_cast<int>(count),
                                      static_cast<off_t>(offset));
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

void LogFiles::sync() {
  std::shared_ptr<const int> newest;
  Lsn last = 0;
  {
    const std::scoped_lock lock(mutex_);
    newest = newest_;
    last = last_lsn();
  }
  if (!newest) return;
  ensure_done(::fdatasync(*newest) == 0);
  Lsn before = synced_lsn_.load();
  while (before < last && !synced_lsn_.compare_exchange_weak(before, last)) continue;
}

void LogFiles::trim(Lsn before) {
  before = std::min(before, last_lsn() + 1);
  if (before <= first_lsn()) return;
  std::vector<std::string> ended;
  {
    const std::scoped_lock lock(mutex_);
    while (held_.use_count() == 1 && files_.size() > 1 && files_[1].first <= before) {
      ended.push_back(path_of(files_.front().first));
      files_.erase(files_.begin());
    }
  }
  sizes_.forget_before(before);
  first_lsn_ = before;
  publish(last_lsn());
  if (!ended.empty()) delete_files(ended);
}

// The kernel frees the pages and blocks of a file at its last close(). That takes milliseconds, so
// another thread does it while commits continue. The names are removed at once, oldest first.
void LogFiles::delete_files(const std::vector<std::string>& paths) {
  std::vector<std::shared_ptr<const int>> open;
  for (const std::string& path : paths) {
    const int file = open.size() < kClosingMax ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : -1;
    if (file >= 0) open.push_back(own(file));
    ::unlink(path.c_str());
  }
  closing_ = std::async([files = std::move(open)]() mutable { files.clear(); });
}

// The newest file goes first: a crash on the way leaves a log without a hole.
void LogFiles::cut(Lsn from) {
  ENSURE(from > 0, "the first lsn is 1");
  if (from > last_lsn()) return;
  while (!files_.empty() && files_.back().first >= from) drop_newest();
  if (files_.empty()) {
    begin_file(from);
  } else {
    shorten_newest(from);
  }
  sizes_.forget_from(from);
  first_lsn_ = std::min(first_lsn(), from);
  synced_lsn_ = std::min(synced_lsn(), from - 1);
  publish(from - 1);
}

void LogFiles::publish(Lsn last) {
  last_lsn_ = last;
  bytes_ = sizes_.bytes() - sizes_.bytes_before(first_lsn());
}

// ---------------------------------------------------------------- files

std::string LogFiles::path_of(Lsn first) const {
  const std::string digits = std::to_string(first);
  return options_.folder + "/" + std::string(kFilePrefix) +
         std::string(kFileDigits - digits.size(), '0') + digits;
}

void LogFiles::begin_file(Lsn first) {
  sync();
  const std::string path = path_of(first);
  ::unlink(path.c_str());  // A backup may share it.
  const auto file =
      own(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kLogFileMode));
  std::string header = log_file_header(first);
  {
    const std::scoped_lock lock(mutex_);
    newest_ = file;
    files_.push_back({first, header.size(), {}});
  }
  zeroed_end_ = 0;
  write_all({{header.data(), header.size()}}, 0);
  sync_path(options_.folder);
}

void LogFiles::open_newest() {
  const auto file = own(::open(path_of(files_.back().first).c_str(), O_WRONLY | O_CLOEXEC));
  zeroed_end_ = 0;
  const std::scoped_lock lock(mutex_);
  newest_ = file;
}

void LogFiles::drop_newest() {
  ::unlink(path_of(files_.back().first).c_str());
  {
    const std::scoped_lock lock(mutex_);
    files_.pop_back();
    newest_.reset();
  }
  sync_path(options_.folder);
}

// By a copy, because a backup may share the file and others may be reading it.
void LogFiles::shorten_newest(Lsn from) {
  const Place place = place_of(from);
  LogFileReader reader(place.path, place.mark.offset, place.mark.lsn, place.size);
  while (reader.lsn() < from) ENSURE(reader.next(), "what is to be kept of the log can be read");
  const std::string copy = place.path + ".part";
  std::error_code error;
  fs::copy_file(place.path, copy, fs::copy_options::overwrite_existing, error);
  if (!error) fs::resize_file(copy, reader.end_offset(), error);
  if (error) end_for_disk(error.message());
  sync_path(copy);
  fs::rename(copy, place.path, error);
  if (error) end_for_disk(error.message());
  sync_path(options_.folder);
  {
    const std::scoped_lock lock(mutex_);
    File& newest = files_.back();
    newest.size = reader.end_offset();
    while (!newest.marks.empty() && newest.marks.back().lsn >= from) newest.marks.pop_back();
  }
  open_newest();
}

Result<void> LogFiles::copy_to(const std::string& folder) const {
  std::vector<std::string> paths;
  std::uint64_t newest_size = 0;  // What lies behind it may change during the copy.
  {
    const std::scoped_lock lock(mutex_);
    for (const File& file : files_) paths.push_back(path_of(file.first));
    if (!files_.empty()) newest_size = files_.back().size;
  }
  std::error_code error;
  for (std::size_t i = 0; i < paths.size() && !error; ++i) {
    const std::string copy = folder + "/" + fs::path(paths[i]).filename().string();
    const bool grows = i + 1 == paths.size();
    if (!grows) fs::create_hard_link(paths[i], copy, error);
    if (!grows && !error) continue;
    error.clear();
    fs::copy_file(paths[i], copy, error);
    if (!error && grows) fs::resize_file(copy, newest_size, error);
    if (!error) sync_path(copy);
  }
  if (error) return failure("the log cannot be copied to " + folder + ": " + error.message());
  return {};
}

// ---------------------------------------------------------------- reading

Result<void> LogFiles::read(Lsn from, const Visit& visit) const {
  const Lsn end = last_lsn() + 1;  // What is appended meanwhile is not awaited.
  Result<bool> more = true;
  for (Lsn next = from; more && *more;) {
    if (next < first_lsn())
      return failure("record " + std::to_string(next) +
                     " is no longer in the log, which begins at " + std::to_string(first_lsn()));
    if (next >= end) return {};
    more = read_file_from(next, end, visit);
  }
  return more ? Result<void>() : tl::unexpected(more.error());
}

LogFiles::Place LogFiles::place_of(Lsn lsn) const {
  const std::scoped_lock lock(mutex_);
  auto behind = std::find_if(files_.begin(), files_.end(),
                             [lsn](const File& file) { return file.first > lsn; });
  if (behind == files_.begin()) return {};  // It was deleted just now.
  const File& file = *(behind - 1);
  Place place{path_of(file.first), {file.first, kLogFileHeaderBytes}, file.size, UINT64_MAX};
  if (behind != files_.end()) place.end = behind->first;
  for (const Mark& mark : file.marks)
    if (mark.lsn <= lsn) place.mark = mark;
  return place;
}

Result<bool> LogFiles::read_file_from(Lsn& next, Lsn end, const Visit& visit) const {
  const Place place = place_of(next);
  const Lsn stop = std::min(end, place.end);
  LogFileReader reader(place.path, place.mark.offset, place.mark.lsn, place.size);
  while (next < stop) {
    const auto bytes = reader.next();
    if (!bytes) {
      if (reader.damage().empty() || !options_.skipped || !reader.skip_damage()) break;
      continue;
    }
    const Lsn lsn = reader.lsn() - 1;
    if (lsn < next) continue;
    if (lsn > next) options_.skipped(records_text(next, lsn));
    next = lsn + 1;
    if (!visit(lsn, *bytes)) return false;
  }
  if (next == stop || next < first_lsn()) return true;  // Or it was deleted meanwhile.
  if (next <= last_lsn()) {
    if (!options_.skipped)
      return damage_found("record " + std::to_string(next) + " of the log cannot be read (" +
                          reader.damage() + ")")
          .map([] { return true; });
    options_.skipped(records_text(next, stop));
  }
  next = stop;
  return true;
}

}  // namespace tandemq
