#include "replication/standby_replay.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

StandbyReplay::StandbyReplay(State& state, const Position& end)
    : state_(state), end_(end), committed_(0), progress_{end.lsn, end.lsn, end.lsn} {}

Result<void> StandbyReplay::receive(Records&& records, const SliceIsOver& slice_is_over) {
  if (auto begun = begin_frame(records); !begun) return begun;
  received_ = std::move(records);
  next_ = 0;
  return resume(slice_is_over);
}

Result<void> StandbyReplay::resume(const SliceIsOver& slice_is_over) {
  for (; next_ < received_.records.size(); ++next_) {
    if (!reader_) {
      TRY(opened, open_next(received_.records[next_]));
      reader_.emplace(std::move(*opened));
    }
    if (auto applied = apply(*reader_, slice_is_over); !applied) {
      reader_.reset();
      return applied;
    }
    if (reader_->left() > 0) return {};
    accept(reader_->head().position, std::move(received_.records[next_]));
    reader_.reset();
  }
  committed_ = std::max(committed_, received_.committed);
  return {};
}

Result<void> StandbyReplay::defer(Records&& records) {
  if (auto begun = begin_frame(records); !begun) return begun;
  for (RecordBytes& bytes : records.records) {
    TRY(opened, open_next(bytes));
    deferred_.push_back({bytes, std::move(*opened)});
    deferred_bytes_ += bytes.size();
    accept(deferred_.back().reader.head().position, std::move(bytes));
  }
  committed_ = std::max(committed_, records.committed);
  return {};
}

Result<void> StandbyReplay::apply_deferred() {
  Result<void> applied;
  for (Deferred& record : deferred_)
    if (applied) applied = apply(record.reader, {});
  deferred_.clear();
  deferred_bytes_ = 0;
  return applied;
}

Result<void> StandbyReplay::begin_frame(const Records& records) {
  if (records.first != end_.lsn + 1)
    return failure("received record {} but expected {}", records.first, end_.lsn + 1);
  wants_flush_ = records.flush;
  return {};
}

Result<RecordReader> StandbyReplay::open_next(RecordBytes& bytes) const {
  if (bytes.pieces().size() > 1) bytes = bytes.joined();
  TRY(opened, RecordReader::open(bytes.pieces().front(), end_));
  if (const Term term = opened->head().position.term; term < end_.term || leader_ < term)
    return failure("record {} has an impossible term", end_.lsn + 1);
  return opened;
}

void StandbyReplay::accept(const Position& position, RecordBytes&& bytes) {
  end_ = position;
  progress_.received = end_.lsn;
  records_.push_back({end_, std::move(bytes)});
}

// Applies the rest of a record, or a part of it.
Result<void> StandbyReplay::apply(RecordReader& reader, const SliceIsOver& slice_is_over) {
  constexpr std::size_t kPageMutations = 1'024;
  const Lsn lsn = reader.head().position.lsn;
  for (std::size_t count = 1; reader.left() > 0; ++count) {
    const Result<Mutation> mutation = reader.next();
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
