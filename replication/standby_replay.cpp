#include "replication/standby_replay.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

StandbyReplay::StandbyReplay(State& state, const Position& end)
    : state_(state), end_(end), committed_(0), progress_{end.lsn, end.lsn, end.lsn} {}

Result<void> StandbyReplay::receive(Records&& records, const SliceIsOver& slice_is_over) {
  if (records.first != end_.lsn + 1)
    return failure("received record {} but expected {}", records.first, end_.lsn + 1);
  wants_flush_ = records.flush;
  received_ = std::move(records);
  next_ = 0;
  return resume(slice_is_over);
}

Result<void> StandbyReplay::resume(const SliceIsOver& slice_is_over) {
  for (; next_ < received_.records.size(); ++next_) {
    if (auto applied = apply(slice_is_over); !applied) {
      reader_.reset();
      return applied;
    }
    if (reader_->left() > 0) return {};
    end_ = reader_->head().position;
    progress_.received = end_.lsn;
    reader_.reset();
    records_.push_back({end_, std::move(received_.records[next_])});
  }
  committed_ = std::max(committed_, received_.committed);
  return {};
}

// Applies the next record, or a part of it.
Result<void> StandbyReplay::apply(const SliceIsOver& slice_is_over) {
  constexpr std::size_t kPageMutations = 1'024;
  const Lsn lsn = end_.lsn + 1;
  if (!reader_) {
    TRY(opened, RecordReader::open(received_.records[next_], end_));
    if (const Term term = opened->head().position.term; term < end_.term || leader_ < term)
      return failure("record {} has an impossible term", lsn);
    reader_.emplace(std::move(*opened));
  }
  for (std::size_t count = 1; reader_->left() > 0; ++count) {
    const Result<Mutation> mutation = reader_->next();
    if (!mutation) return failure("record {}: {}", lsn, mutation.error().text);
    // An intact log has no invalid mutations, but one must not crash the standby.
    if (const std::string_view why = state_.validation_error(*mutation); !why.empty())
      return failure("record {} does not fit this State: {}", lsn, why);
    state_.apply(*mutation);
    if (count % kPageMutations == 0 && slice_is_over && slice_is_over()) break;
  }
  return {};
}

Result<StateDigest> StandbyReplay::matching_digest(const StateDigest& theirs) const {
  if (theirs.lsn != end_.lsn) return failure("a digest arrived for a different log position");
  StateDigest ours = theirs;
  ours.digest = state_.digest(ours.first_session, ours.last_session);
  return ours;
}

void StandbyReplay::receive(const Ping& ping) {
  committed_ = std::max(committed_, ping.committed);
}

void StandbyReplay::local(Lsn written, Lsn flushed) {
  progress_.written = std::max(progress_.written, written);
  progress_.flushed = std::max(progress_.flushed, flushed);
}

Lsn StandbyReplay::settled() const {
  return std::min(committed_, progress_.written);
}

}  // namespace tandemq
