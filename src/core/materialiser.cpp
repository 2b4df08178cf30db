#include "core/materialiser.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// Long enough for online subscribers to acknowledge most messages, and short enough to keep
// recovery quick.
constexpr Milliseconds kRoundTime = 1s;
// Each busy session costs a row in each round, so thousands of them get half as many rounds. Beyond
// that range a round of two seconds would hold up the core for too long.
constexpr std::size_t kManySessionsMin = 1'000;
constexpr std::size_t kManySessionsMax = 8'192;
// While queues grow, rounds follow each other closely. They are kept to about half a millisecond.
// A round writes the last block of each queue again, so more sessions need larger rounds.
constexpr std::size_t kGrowthMin = 2'048;
constexpr std::size_t kGrowthPerSession = 32;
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

}  // namespace

bool Materialiser::due(Lsn last, Instant now) const {
  if (under_way_) return false;
  const TableMarks& marks = state_.marks();
  const bool much = marks.single_rows() >= kSingleRowsMax ||
                    marks.single_bytes >= kSingleBytesMax ||
                    marks.waiting_deliveries >= kWaitingMax ||
                    marks.waiting_bytes >= kWaitingBytesMax || marks.blocks.size() >= kBlocksMax ||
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
  const std::size_t growth = std::max(kGrowthMin, kGrowthPerSession * marks.sessions.size());
  return marks.waiting_deliveries >= growth && state_.queued_count() >= queued_ + growth;
}

Instant Materialiser::next_due(Lsn last) const {
  // A round may leave sparse rows, and their disk space must come back without further records.
  if (under_way_ || (last <= collected_at_ && state_.marks().sparse.empty()))
    return Instant::never();
  const std::size_t sessions = state_.marks().sessions.size();
  const bool has_many_sessions = sessions >= kManySessionsMin && sessions <= kManySessionsMax;
  return has_many_sessions ? next_round_ + kRoundTime : next_round_;
}

void Materialiser::collect(const Position& at, Instant now) {
  ENSURE(!under_way_, "one round at a time");
  under_way_ = true;
  changes_ = state_.collect_changes(at);
  collected_at_ = at.lsn;
  next_round_ = now + kRoundTime;
  queued_ = state_.queued_count();
}

std::optional<TableChanges> Materialiser::take(Lsn committed) {
  if (!changes_ || changes_->at.lsn > committed) return std::nullopt;
  return std::exchange(changes_, std::nullopt);
}

void Materialiser::written() {
  ENSURE(under_way_ && !changes_, "only what was taken can have been written");
  under_way_ = false;
  state_.tables_written();
}

}  // namespace tandemq
