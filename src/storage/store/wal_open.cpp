// Opens the WAL: finds its segments and its end, and distinguishes an interrupted write from
// damage. No file is changed until everything has been checked.
#include "storage/store/wal.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::string_view kFilePrefix = "records-";
constexpr std::size_t kFileDigits = 20;  // Enough for the largest LSN.
// For a file whose salt is lost. Real salts are odd, so no record matches this one.
constexpr std::uint64_t kLostSalt = 2;

std::optional<Lsn> first_lsn_of(std::string_view name) {
  if (!name.starts_with(kFilePrefix) || name.size() != kFilePrefix.size() + kFileDigits)
    return std::nullopt;
  const Lsn first = parse_number<Lsn>(name.substr(kFilePrefix.size())).value_or(0);
  return first > 0 ? std::optional(first) : std::nullopt;
}

}  // namespace

struct Wal::Findings {
  std::vector<std::string> damage;
  std::string blocker;  // An error that a repair must not bypass, because no data are lost.

  void add_error(const std::string& path, int error) {
    if (error == 0) return;
    const std::string text = fmt::format("{} cannot be read: {}", path, std::strerror(error));
    if (!is_disk_damage(error)) {
      blocker = text;
    } else if (std::find(damage.begin(), damage.end(), text) == damage.end()) {
      damage.push_back(text);
    }
  }
};

Result<std::unique_ptr<Wal>> Wal::open(Options options) {
  std::unique_ptr<Wal> log(new Wal(std::move(options)));
  Findings findings;
  log->find_segments(findings);
  const std::optional<WalEnd> end = log->read_end(findings);
  log->read_headers(end, findings);
  if (!findings.blocker.empty()) return failure(findings.blocker);
  const Lsn last = log->scan_newest(end ? end->required(log->options_.boot) : 0, findings);
  if (!findings.blocker.empty()) return failure(findings.blocker);
  for (const std::string& text : findings.damage)
    if (auto reported = log->damage_found(text); !reported) return tl::unexpected(reported.error());
  if (log->segments_.empty()) return log;
  log->first_lsn_ = log->segments_.front().first;
  log->publish(last);
  if (log->options_.read_only || !findings.damage.empty()) return log;
  const SegmentFile& newest = log->segments_.back();
  const std::string path = log->path_of(newest.first);
  if (::truncate(path.c_str(), static_cast<off_t>(newest.size)) != 0)
    return file_failure(path, "written");
  log->spares_.remove_files();
  log->open_newest();
  if (end) log->open_end();
  log->sync();
  ::unlink(log->spares_.sums_path().c_str());  // The stale end is gone.
  return log;
}

bool Wal::is_wal_file(const std::string& path) {
  const std::string name = std::filesystem::path(path).filename();
  return name == kWalEndFile || first_lsn_of(name).has_value();
}

std::string Wal::path_of(Lsn first) const {
  return fmt::format("{}/{}{:0{}}", options_.directory, kFilePrefix, first, kFileDigits);
}

// The numbers in the names have a fixed width, so the order of the names is that of the records.
void Wal::find_segments(Findings& findings) {
  const auto names = list_directory(options_.directory);
  if (!names) findings.blocker = names.error().text;
  for (const std::string& name : names.value_or(FileNames())) {
    const auto first = first_lsn_of(name);
    if (!first) continue;
    std::error_code unknown;
    const std::uint64_t size = std::filesystem::file_size(path_of(*first), unknown);
    findings.add_error(path_of(*first), unknown.value());
    segments_.push_back({*first, unknown ? 0 : size, kLostSalt, {}});
  }
}

// Returns nothing if the file is damaged or absent. A new log has none.
std::optional<WalEnd> Wal::read_end(Findings& findings) const {
  const std::string path = end_path();
  const auto file = Descriptor::open(path, O_RDONLY);
  if (!file) {
    if (errno != ENOENT) findings.add_error(path, errno);
    return std::nullopt;
  }
  std::string bytes(kWalEndBytes, '\0');
  const int error = options_.read_at(file.number(), bytes.data(), bytes.size(), 0) < 0 ? errno : 0;
  findings.add_error(path, error);
  const std::optional<WalEnd> end = decode_wal_end(bytes);
  if (!end && error == 0) findings.damage.push_back(path + " is damaged");
  return end;
}

// If the file is lost or damaged, the stale end of a recycled segment is reported as damage.
std::string Wal::read_stale_sums(Findings& findings) const {
  const std::string path = spares_.sums_path();
  const auto file = Descriptor::open(path, O_RDONLY);
  if (!file && !is_disk_damage(errno)) findings.add_error(path, errno);
  return file ? file.read_all(SIZE_MAX).value_or("") : "";
}

// Goes from the newest file to the oldest, because each salt has a copy in the following file.
void Wal::read_headers(const std::optional<WalEnd>& end, Findings& findings) {
  std::uint64_t copy = end ? end->salt : kLostSalt;
  for (auto file = segments_.rbegin(); file != segments_.rend(); ++file) {
    const std::string path = path_of(file->first);
    const std::uint64_t size = std::min(file->size, kWalHeaderBytes);
    WalSegmentReader reader({path, kNoSalt, 0, file->first, size}, options_.read_at);
    const auto header = reader.header(file->first);
    findings.add_error(path, reader.error());
    if (!header) {
      findings.blocker = header.error().text;
      return;
    }
    if (!*header) {
      findings.damage.push_back(fmt::format("the header of {} is damaged", path));
      file->salt = copy;
      copy = kLostSalt;
      continue;
    }
    file->salt = (*header)->salt;
    if (file != segments_.rbegin() && copy != kLostSalt && copy != file->salt)
      findings.damage.push_back("a WAL segment is missing after " + path);
    if (!end && findings.damage.empty()) findings.damage.push_back(end_path() + " is missing");
    copy = (*header)->previous_salt;
  }
}

// Returns the last valid record. The older files were synced before the next one was created, so
// only the newest can end with an interrupted write. The log must reach the record `required`.
Lsn Wal::scan_newest(Lsn required, Findings& findings) {
  if (segments_.empty()) {
    if (required > 0)
      findings.damage.push_back(fmt::format(
          "all WAL files in {} are missing; its last record was {}", options_.directory, required));
    return 0;
  }
  sizes_.start(segments_.front().first);
  for (std::size_t i = 0; i + 1 < segments_.size(); ++i)
    sizes_.add(segments_[i + 1].first, segments_[i].size);
  SegmentFile& newest = segments_.back();
  const Place place = place_of(newest.first);
  WalSegmentReader reader(place.begin, options_.read_at);
  std::string stale_sums = read_stale_sums(findings);
  const bool is_recycled = !stale_sums.empty();  // No other segment has padding.
  reader.set_stale_sectors(std::move(stale_sums));
  Mark end{newest.first, place.begin.offset};  // After the last valid record.
  std::optional<Mark> invalid;                 // The first invalid data.
  bool torn = true;
  bool is_padding = false;
  while (true) {
    if (const auto record = reader.next()) {
      const std::uint64_t marked = newest.marks.empty() ? 0 : newest.marks.back().offset;
      if (reader.offset() - marked >= kMarkEveryBytes)
        newest.marks.push_back({reader.lsn() - 1, reader.offset()});
      sizes_.add(reader.lsn(), record->size());
      end = {reader.lsn(), reader.end_offset()};
      continue;
    }
    if (!reader.at_invalid_data()) break;
    if (!invalid) {
      invalid = end;
      torn = reader.looks_torn();
      is_padding = is_recycled && torn && reader.ends_with_padding();
    }
    if (!reader.skip_invalid_data()) break;
  }
  required = std::max(required, reader.synced());
  if (invalid && torn && invalid->lsn > required && reader.error() == 0) {
    end = *invalid;
    invalid.reset();
  }
  const std::uint64_t torn_bytes = invalid || is_padding ? 0 : reader.data_bytes_from(end.offset);
  const std::string& path = place.begin.path;
  findings.add_error(path, reader.error());
  // If only zeros follow, the next message says what is missing.
  if (invalid && reader.data_bytes_from(invalid->offset) > 0)
    findings.damage.push_back(fmt::format("{} is damaged after record {}", path, invalid->lsn - 1));
  lacks_tail_ = end.lsn <= required;
  if (lacks_tail_)
    findings.damage.push_back(fmt::format("{}, which belong at the end of {} or in a later file",
                                          missing_records(end.lsn, required + 1), path));
  if (findings.damage.empty()) torn_bytes_ = torn_bytes;
  while (!newest.marks.empty() && newest.marks.back().lsn >= end.lsn) newest.marks.pop_back();
  sizes_.forget_from(end.lsn);
  newest.size = end.offset;
  return end.lsn - 1;
}

}  // namespace tandemq
