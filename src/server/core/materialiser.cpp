#include "server/core/materialiser.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// Long enough for online subscribers to acknowledge most messages, and short enough to keep
// recovery quick.
constexpr Milliseconds kRoundTime = 1s;
// Each changed session costs a row, so this many of them delay a round by another kRoundTime.
// Rounds then take less than a hundredth of the time.
constexpr std::size_t kSessionsPerRoundTime = 1'000;
constexpr Milliseconds kRoundDelayMax = 60s;
// While queues grow, rounds follow each other closely. They are kept to about half a millisecond.
// A round writes the last block of each queue again, so it waits for half a block per session,
// unless a start would need more than a second to replay those deliveries, and longer than to load
// their sessions.
constexpr std::size_t kGrowthMin = 2'048;
constexpr std::size_t kGrowthPerSession = 32;
constexpr std::size_t kGrowthMax = 2'000'000;
constexpr std::size_t kGrowthPerSessionMin = 16;
// A round begins at these amounts of long-lived data, so that it blocks the core for only a few
// milliseconds. Single rows are subscriptions, wills and blocks of retained ids.
constexpr std::size_t kSingleRowsMax = 4'096;
constexpr std::uint64_t kSingleBytesMax = 4'000'000;
constexpr std::size_t kRetainedMax = 32'768;
constexpr std::size_t kWaitingMax = 16'384;
constexpr std::uint64_t kWaitingBytesMax = 4'000'000;
// Short-lived data start a round only when they would make a later one too long.
constexpr std::size_t kBlocksMax = 16'384;
constexpr std::uint64_t kBytesMax = 64'000'000;
// Rounds follow each other at once while this many rows of messages wait to be rewritten.
constexpr std::size_t kSparseRowsMax = 1'024;
// A round with this many times the single rows of a full one takes about 50 ms.
constexpr std::size_t kBehindFactor = 8;

// Returns the number of deliveries for which a round is worth its rows.
std::size_t round_deliveries(const TableMarks& marks, std::size_t at_least) {
  const std::size_t sessions = marks.sessions.size();
  return std::clamp(kGrowthPerSession * sessions, at_least,
                    std::max(kGrowthMax, kGrowthPerSessionMin * sessions));
}

}  // namespace

bool Materialiser::due(Lsn last, Instant now) const {
  if (under_way_) return false;
  const TableMarks& marks = state_.marks();
  const bool much = marks.single_rows() >= kSingleRowsMax ||
                    marks.single_bytes >= kSingleBytesMax ||
                    marks.waiting_deliveries >= round_deliveries(marks, kWaitingMax) ||
                    // The deliveries of a broadcast share their message.
                    std::min(marks.waiting_bytes, marks.unwritten_bytes) >= kWaitingBytesMax ||
                    marks.blocks.size() >= kBlocksMax ||
                    marks.unwritten_bytes >= std::min(kBytesMax, unwritten_bytes_max_) ||
                    marks.unwritten_retained >= kRetainedMax;
  return much || marks.sparse.size() >= kSparseRowsMax || has_backlog_grown() ||
         now >= next_due(last);
}

bool Materialiser::is_out_of_memory() const {
  return under_way_ && !changes_ && state_.marks().unwritten_bytes >= unwritten_bytes_max_;
}

bool Materialiser::is_behind() const {
  if (is_out_of_memory()) return true;
  const TableMarks& marks = state_.marks();
  return under_way_ && !changes_ &&
         (marks.single_rows() >= kBehindFactor * kSingleRowsMax ||
          marks.single_bytes >= kBehindFactor * kSingleBytesMax ||
          marks.unwritten_retained >= kBehindFactor * kRetainedMax);
}

// Only growth counts. Messages that wait briefly for a busy receiver keep the total level.
bool Materialiser::has_backlog_grown() const {
  const TableMarks& marks = state_.marks();
  const std::size_t growth = round_deliveries(marks, kGrowthMin);
  return marks.waiting_deliveries >= growth && state_.queued_count() >= queued_ + growth;
}

Instant Materialiser::next_due(Lsn last) const {
  if (is_collecting_) return {};
  // A round may leave sparse rows, and their disk space must come back without further records.
  if (under_way_ || (last <= collected_at_ && state_.marks().sparse.empty()))
    return Instant::never();
  const auto delay = kRoundTime * (state_.marks().sessions.size() / kSessionsPerRoundTime);
  return next_round_ + std::min<Milliseconds>(delay, kRoundDelayMax);
}

void Materialiser::collect(const Position& at, Instant now, const SliceIsOver& slice_is_over) {
  ENSURE(!under_way_, "one round at a time");
  under_way_ = is_collecting_ = true;
  changes_.emplace().at = at;
  collected_at_ = at.lsn;
  next_round_ = now + kRoundTime;
  queued_ = state_.queued_count();
  continue_collecting(slice_is_over);
}

void Materialiser::continue_collecting(const SliceIsOver& slice_is_over) {
  if (!is_collecting_) return;
  while (state_.collect_page(*changes_))
    if (slice_is_over && slice_is_over()) return;
  const Position at = changes_->at;
  changes_ = state_.collect_changes(at, std::move(*changes_));
  is_collecting_ = false;
}

std::optional<TableChanges> Materialiser::take(Lsn committed) {
  if (!changes_ || is_collecting_ || changes_->at.lsn > committed) return std::nullopt;
  return std::exchange(changes_, std::nullopt);
}

void Materialiser::written() {
  ENSURE(under_way_ && !changes_, "only what was taken can have been written");
  under_way_ = false;
  state_.tables_written();
}

}  // namespace tandemq
