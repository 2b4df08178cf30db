#include "replication/standby_replay.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {

StandbyReplay::StandbyReplay(State& state, const Position& end)
    : state_(state), end_(end), committed_(0), progress_{end.lsn, end.lsn, end.lsn} {}

Result<void> StandbyReplay::receive(Records&& records) {
  if (records.first != end_.lsn + 1)
    return failure("received record {} but expected {}", records.first, end_.lsn + 1);
  wants_flush_ = records.flush;
  for (SharedText& bytes : records.records)
    if (auto applied = apply(std::move(bytes)); !applied) return applied;
  committed_ = std::max(committed_, records.committed);
  return {};
}

Result<void> StandbyReplay::apply(SharedText&& bytes) {
  const auto record = open_record(bytes, end_);
  if (!record) return tl::unexpected(record.error());
  const Lsn lsn = record->position.lsn;
  if (record->position.term < end_.term || leader_ < record->position.term)
    return failure("record {} has an impossible term", lsn);
  for (const Mutation& mutation : record->mutations) {
    // An intact log has no invalid mutations, but one must not crash the standby.
    if (const std::string_view why = state_.validation_error(mutation); !why.empty())
      return failure("record {} does not fit this State: {}", lsn, why);
    state_.apply(mutation);
  }
  end_ = record->position;
  progress_.received = end_.lsn;
  records_.push_back({end_, std::move(bytes)});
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
