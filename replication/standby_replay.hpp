// StandbyReplay: the standby's side of replication: it takes the primary's records one behind the
// other, and nothing else. Each must follow by lsn, chain and term (invariant I6); what it says is
// applied to the State at once, which stays warm, and given out to be appended; and how far that
// has come is acknowledged. What is not the next record of this log ends the link and changes
// nothing. Never cuts the log, never decides which node leads. Pure; core thread.
#pragma once

#include "base/result.hpp"
#include "replication/protocol.hpp"
#include "session/state.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class StandbyReplay {
 public:
  // The State stands at `end`, all of which is on the disk.
  StandbyReplay(State& state, const Position& end);

  // A primary of `term` is going to send what is behind the end.
  void begin(Term term) { leader_ = term; }
  // The error is for the log. Records before the one that is wrong are applied.
  Result<void> receive(Records&& records);
  // That of the same part here; it is an error if it is of another position. If it is not the same
  // as the primary's, this State is not what the log says.
  [[nodiscard]] Result<StateDigest> matching_digest(const StateDigest& theirs) const;
  void receive(const Ping& ping);
  void local(Lsn written, Lsn flushed);

  // To be appended, in order.
  [[nodiscard]] std::vector<Record> take_records() { return std::exchange(records_, {}); }
  [[nodiscard]] Durable progress() const { return progress_; }
  [[nodiscard]] const Position& end() const { return end_; }
  // What no primary will ever take back: the tables may hold it.
  [[nodiscard]] Lsn settled() const;
  // An output waits for the disk.
  [[nodiscard]] bool wants_flush() const { return wants_flush_; }

 private:
  Result<void> apply(SharedText&& bytes);

  State& state_;
  Position end_;
  Term leader_;
  Lsn committed_;  // As the primary says.
  Durable progress_;
  bool wants_flush_ = false;
  std::vector<Record> records_;
};

}  // namespace tandemq
