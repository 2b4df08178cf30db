#include "storage/recovery/archive.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

}  // namespace

Archive::Archive(std::string directory, const Store& store, const Position& end,
                 Callbacks callbacks, std::uint64_t segment_bytes)
    : directory_(std::move(directory)),
      store_(store),
      start_(end),
      callbacks_(std::move(callbacks)),
      segment_bytes_(segment_bytes) {}

bool Archive::advance() {
  const Result<void> found = located_ ? Result<void>() : locate();
  const Result<bool> more = found ? copy_step() : tl::unexpected(found.error());
  if (more) {
    if (set_error({})) callbacks_.log_info("the log is archived again");
    return *more;
  }
  file_.abandon();
  located_ = false;
  if (!set_error(more.error().text))
    callbacks_.log_error(
        "the log cannot be archived, and is retained until archiving works again: " +
        more.error().text);
  return false;
}

std::string Archive::error() const {
  const std::scoped_lock lock(error_mutex_);
  return error_;
}

// Returns whether there was an error before.
bool Archive::set_error(std::string text) {
  const std::scoped_lock lock(error_mutex_);
  return !std::exchange(error_, std::move(text)).empty();
}

// ---------------------------------------------------------------- where the archive ends

Result<void> Archive::locate() {
  if (auto made = make_private_directory(directory_); !made) return made;
  TRY(segments, list_segments(directory_));
  SegmentEnd end;
  const TRY(last, find_end(*segments, end));
  timeline_ = segments->empty() ? 1 : segments->back().timeline;
  Result<void> placed;
  if (!*last) {
    begin_at(store_.first_lsn());
  } else if ((*last)->lsn + 1 >= store_.first_lsn() && chain_at((*last)->lsn) == (*last)->chain) {
    placed = resume_after(**last, segments->back(), end);
  } else {
    placed = begin_timeline(*segments, **last);
  }
  if (placed) located_ = true;
  return placed;
}

// Returns the last complete record, if any. A segment without one is set aside.
Result<std::optional<Position>> Archive::find_end(std::vector<Segment>& segments, SegmentEnd& end) {
  std::optional<Position> last;
  while (!segments.empty()) {
    const auto read = read_segment(segments.back(), [&](const OpenedRecord& record, ByteView) {
      last = record.position;
      return true;
    });
    if (!read) return tl::unexpected(read.error());
    end = *read;
    if (last) break;
    TRY(moved, set_aside(segments.back()));
    segments.pop_back();
  }
  return last;
}

// Leaves a torn tail in place. The next segment then begins with the torn record.
Result<void> Archive::resume_after(const Position& last, const Segment& newest,
                                   const SegmentEnd& end) {
  begin_at(last.lsn + 1);
  if (!end.clean || end.valid_bytes >= segment_bytes_) return {};
  return file_.open(newest.path, end.valid_bytes);
}

// `last` is the end of the newest timeline.
Result<void> Archive::begin_timeline(const std::vector<Segment>& segments, const Position& last) {
  const TRY(common, last_common(segments));
  begin_at(*common + 1);
  const std::string reason =
      last.lsn + 1 < store_.first_lsn()
          ? fmt::format("lacks the records {} to {}, which are not in the log", last.lsn + 1,
                        store_.first_lsn() - 1)
          : "ends with records that are not in the log";
  callbacks_.log_info(
      fmt::format("timeline {} of the archive {}: timeline {} begins with record {}", timeline_,
                  reason, timeline_ + 1, next_));
  ++timeline_;
  return {};
}

// Returns the last record that is known to be the same in the archive and in the store's log. If
// there is none, returns the record before the store's first.
Result<Lsn> Archive::last_common(const std::vector<Segment>& segments) const {
  const Lsn before = store_.first_lsn() - 1;
  std::vector<std::uint64_t> chains;  // The chains of the store's log, from `before` on.
  chains.push_back(chain_at(before).value_or(0));
  const auto read = store_.read(before + 1, [&](Lsn, ByteView bytes) {
    const auto record = open_record(bytes);
    chains.push_back(record ? record->position.chain : 0);
    return true;
  });
  if (!read) return tl::unexpected(read.error());
  Lsn common = before;
  Lsn end = UINT64_MAX;  // The first record of the next segment in the same timeline.
  for (auto segment = segments.rbegin(); segment != segments.rend(); ++segment) {
    if (segment != segments.rbegin())
      end = segment[-1].timeline == segment->timeline ? segment[-1].first : UINT64_MAX;
    if (end <= common + 1 || segment->first >= before + chains.size()) continue;
    // If a segment is unreadable, its records are archived again.
    static_cast<void>(read_segment(*segment, [&](const OpenedRecord& record, ByteView) {
      const Position& at = record.position;
      const bool known = at.lsn >= before && at.lsn < end && at.lsn - before < chains.size();
      if (known && chains[at.lsn - before] == at.chain) common = std::max(common, at.lsn);
      return true;
    }));
  }
  return common;
}

std::optional<std::uint64_t> Archive::chain_at(Lsn lsn) const {
  if (lsn == start_.lsn) return start_.chain;
  const Lsn first = store_.first_lsn();
  if (lsn + 1 < first || lsn > store_.last_lsn()) return std::nullopt;
  std::optional<std::uint64_t> chain;
  const auto read = store_.read(std::max(lsn, first), [&](Lsn, ByteView bytes) {
    if (const auto record = open_record(bytes))
      chain = lsn < first ? record->previous_chain : record->position.chain;
    return false;
  });
  return read ? chain : std::nullopt;
}

void Archive::begin_at(Lsn lsn) {
  next_ = lsn;
  frames_.clear();
  file_.close();
  synced_ = lsn - 1;
}

// Moves a segment without a complete record into a subdirectory.
Result<void> Archive::set_aside(const Segment& segment) {
  const std::string aside =
      fmt::format("{}/damaged-{}", directory_, to_instant(std::chrono::system_clock::now()).ms);
  std::error_code error;
  fs::create_directories(aside, error);
  if (!error) fs::rename(segment.path, fs::path(aside) / fs::path(segment.path).filename(), error);
  if (error) return failure("a damaged segment cannot be moved to {}: {}", aside, error.message());
  callbacks_.log_info("a segment of the archive without a complete record was moved to " + aside);
  return sync_directory(directory_);
}

// ---------------------------------------------------------------- copying

Result<bool> Archive::copy_step() {
  const Lsn last = store_.last_lsn();
  std::uint64_t copied = 0;
  Result<void> written;
  if (next_ <= last) {
    const auto read = store_.read(next_, [&](Lsn lsn, ByteView bytes) {
      ENSURE(lsn == next_, "records are read in order");
      if (frames_.empty()) frames_first_ = lsn;
      put_frame(frames_, bytes);
      copied += bytes.size();
      ++next_;
      if (file_.size() + frames_.size() >= segment_bytes_) written = flush();
      return written.has_value() && copied < kStepBytes;
    });
    if (!read) return tl::unexpected(read.error());
  }
  if (written) written = flush();
  if (written) written = file_.sync();
  if (!written) return tl::unexpected(written.error());
  synced_ = next_ - 1;
  return next_ <= last;
}

// Appends the copied records to the segment. Syncs and closes the segment if it is full.
Result<void> Archive::flush() {
  if (frames_.empty()) return {};
  Result<void> done = file_.is_open() ? Result<void>() : open_segment();
  if (done) done = file_.append(frames_);
  if (!done) return done;
  frames_.clear();
  if (file_.size() < segment_bytes_) return {};
  done = file_.sync();
  if (done) file_.close();
  return done;
}

Result<void> Archive::open_segment() {
  Result<void> done = file_.open(segment_path(directory_, frames_first_, timeline_), 0);
  if (done) done = file_.append(segment_header(frames_first_));
  if (done) done = sync_directory(directory_);
  return done;
}

}  // namespace tandemq
