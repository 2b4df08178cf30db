#include "storage/recovery/timeline.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace tandemq {
namespace {

// Returns nothing if the segment is empty, and an error if its first record is unreadable.
Result<std::optional<OpenedRecord>> first_record_of(const Segment& segment) {
  std::optional<OpenedRecord> first;
  const auto read = read_segment(segment, [&](const OpenedRecord& record, ByteView) {
    first = record;
    return false;
  });
  if (!read) return tl::unexpected(read.error());
  if (!first && !read->clean) return failure(segment.path + " is damaged in its first record");
  return first;
}

// Returns whether the segments hold this record, or the one that follows it.
Result<bool> passes_through(const std::vector<Segment>& segments, const Position& position) {
  const auto later = std::find_if(segments.begin(), segments.end(),
                                  [&](const Segment& one) { return one.first > position.lsn + 1; });
  std::optional<bool> passes;
  const auto compare = [&](const OpenedRecord& record, ByteView) {
    if (record.position.lsn < position.lsn) return true;
    const bool is_next = record.position.lsn > position.lsn;
    passes = (is_next ? record.previous_chain : record.position.chain) == position.chain;
    return false;
  };
  if (later != segments.begin() && read_segment(*(later - 1), compare) && passes) return *passes;
  // Neither record was found. This call distinguishes the end of the timeline from damage or a gap.
  return read_history(segments, position, [](const OpenedRecord&, ByteView) { return false; });
}

class HistoryFinder {
 public:
  HistoryFinder(const std::vector<Segment>& segments, const HistoryRequest& request)
      : request_(request) {
    for (const Segment& segment : segments) timelines_[segment.timeline].push_back(segment);
  }

  Result<ArchivedHistory> run() {
    std::optional<Candidate> best;
    for (const auto& entry : timelines_) {
      if (request_.timeline != 0 && entry.first != request_.timeline) continue;
      std::optional<Candidate> candidate = examine(entry.first, best.has_value());
      if (candidate && (!best || replaces(*candidate, *best))) best = std::move(candidate);
    }
    if (!best)
      return failure(
          "no timeline continues this backup: the archive belongs to another history, ends before "
          "the backup, or begins after it. Use another archive or backup, or restore without "
          "--archive");
    const bool reaches =
        request_.until ? best->continues || best->at == request_.until : best->error.empty();
    if (!reaches) return failure(shortfall_of(*best));
    best->history.unrelated = std::move(unrelated_);
    return std::move(best->history);
  }

 private:
  // How far a timeline leads towards the requested moment.
  struct Candidate {
    ArchivedHistory history;
    std::optional<Instant> at;  // The time of history.last; empty if no record is reachable.
    bool continues = false;     // Whether a record follows after the requested moment.
    std::string error;          // The reason why the records after history.last are unknown.
  };

  // Returns nothing if the timeline has no record between the backup and the requested moment.
  // Without `has_older`, a timeline that begins later still counts, so that its gap is reported.
  std::optional<Candidate> examine(std::uint32_t timeline, bool has_older) {
    const std::vector<Segment>& own = timelines_.at(timeline);
    Candidate found;
    found.history = {timeline, own, request_.backup, {}};
    Position from = request_.backup;
    if (own.front().first > from.lsn + 1) {
      const auto first = first_record_of(own.front());
      if (!first) return failed(std::move(found), first.error());
      if (!*first || (has_older && is_too_late(**first))) return std::nullopt;
      from = {{}, own.front().first - 1, (*first)->previous_chain};
    }
    const auto related = add_ancestors(found.history.segments).and_then([&] {
      return passes_through(found.history.segments, request_.backup);
    });
    if (!related) return failed(std::move(found), related.error());
    if (!*related) {
      unrelated_.push_back(timeline);
      return std::nullopt;
    }
    // Each ancestor is a candidate itself, so its records need not be read again.
    if (request_.timeline != 0) from = request_.backup;
    found.at = request_.backup_at;
    const auto visit = [&](const OpenedRecord& record, ByteView) {
      found.continues = is_too_late(record);
      if (found.continues) return false;
      found.history.last = record.position;
      found.at = record.at;
      return true;
    };
    const auto read = read_history(found.history.segments, from, visit);
    return read ? found : failed(found, read.error());
  }

  // Puts the segments of older timelines in front, back to the backup or to a gap.
  [[nodiscard]] Result<void> add_ancestors(std::vector<Segment>& segments) const {
    while (segments.front().first > request_.backup.lsn + 1) {
      const Segment front = segments.front();
      const TRY(first, first_record_of(front));
      if (!*first) return failure(front.path + " is empty");
      const TRY(parent, holder_of({{}, front.first - 1, (*first)->previous_chain}, front.timeline));
      if (parent->empty())
        return failure("the archive lacks the records before {}, where timeline {} begins",
                       front.first, front.timeline);
      segments.insert(segments.begin(), parent->begin(), parent->end());
    }
    return {};
  }

  // Returns the segments up to `position` of a timeline older than `below` that has this record.
  // Empty: there is none. Fails if only an unreadable timeline may have it.
  [[nodiscard]] Result<std::vector<Segment>> holder_of(const Position& position,
                                                       std::uint32_t below) const {
    Result<std::vector<Segment>> none;
    for (auto older = timelines_.find(below); older != timelines_.begin();) {
      std::vector<Segment> segments = (--older)->second;
      std::erase_if(segments, [&](const Segment& one) { return one.first > position.lsn; });
      const auto holds = passes_through(segments, position);
      if (holds && *holds) return segments;
      if (!holds) none = tl::unexpected(holds.error());
    }
    return none;
  }

  // An unreadable part may hold the requested moment, so only a later record of a newer timeline
  // replaces a candidate that has an error.
  [[nodiscard]] bool replaces(const Candidate& newer, const Candidate& older) const {
    if (!newer.error.empty()) return true;
    if (!older.error.empty() && newer.history.last == request_.backup) return false;
    if (!request_.until) {
      // A standby that fetches its log again repeats the beginning of an older timeline.
      const Position& last = newer.history.last;
      return last.lsn > older.history.last.lsn ||
             !passes_through(older.history.segments, last).value_or(false);
    }
    if (newer.at != older.at) return newer.at > older.at;
    return older.error.empty() && newer.continues;
  }

  [[nodiscard]] bool is_too_late(const OpenedRecord& record) const {
    return request_.until && record.at > *request_.until;
  }

  static Candidate failed(Candidate candidate, const Error& error) {
    candidate.error = error.text;
    return candidate;
  }

  [[nodiscard]] std::string shortfall_of(const Candidate& best) const {
    const std::string timeline = std::to_string(best.history.timeline);
    std::string text = best.error;
    if (text.empty())
      text = fmt::format(
          "timeline {} ends before --until, with record {}, and later changes may be missing from "
          "it",
          timeline, best.history.last.lsn);
    const bool is_one = timelines_.size() == 1;
    if (best.at)
      text += fmt::format(". To restore as far as possible, use --until={}{}",
                          format_rfc3339(*best.at), is_one ? "" : " --timeline=" + timeline);
    if (!is_one && !best.at)
      text += ". Use a later backup, or an earlier --until, or a --timeline other than " + timeline;
    return text;
  }

  const HistoryRequest& request_;
  std::map<std::uint32_t, std::vector<Segment>> timelines_;
  std::vector<std::uint32_t> unrelated_;
};

}  // namespace

Result<ArchivedHistory> find_history(const std::string& directory, const HistoryRequest& request) {
  const TRY(segments, list_segments(directory));
  if (segments->empty()) return failure(directory + " holds no archive: it has no log-*.tqlog");
  if (request.timeline > segments->back().timeline)
    return failure("the archive has no timeline {}: its newest is {}", request.timeline,
                   segments->back().timeline);
  return HistoryFinder(*segments, request).run();
}

}  // namespace tandemq
