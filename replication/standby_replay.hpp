// StandbyReplay: the standby's side of replication. It accepts the primary's records strictly in
// order: each must continue the log by LSN, chain and term (invariant I6). It applies each record
// to the State, so that the standby is ready to lead, and hands it out to be appended. Any other
// record is an error that ends the link. It never cuts the log or decides which node leads.
// Pure; owned by Standby, core thread.
#pragma once

#include "base/result.hpp"
#include "base/slice_is_over.hpp"
#include "replication/protocol.hpp"
#include "storage/state/state.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class StandbyReplay {
 public:
  // Starts to replay after `end`. `state` must be at that position, and the log on disk up to it.
  StandbyReplay(State& state, const Position& end);

  // Prepares for records from the primary of `term`.
  void begin(Term term) { leader_ = term; }
  // Validates and applies the records. The error is for the log; records before the invalid one
  // stay applied. No records may be deferred.
  Result<void> receive(Records&& records, const SliceIsOver& slice_is_over = {});
  // Checks the records' checksums and order, and hands them out to be appended. The State is then
  // behind end() until apply_deferred(). PostgreSQL's standby also writes before it replays.
  Result<void> defer(Records&& records);
  // Applies all deferred records. After an error, the State does not match the log.
  Result<void> apply_deferred();
  [[nodiscard]] std::size_t deferred_bytes() const { return deferred_bytes_; }
  // Returns true if the time slice ended within a large record. The State is then ahead of end(),
  // and resume() must complete the records before any others are received.
  [[nodiscard]] bool is_applying() const { return reader_.has_value(); }
  Result<void> resume(const SliceIsOver& slice_is_over = {});
  // Returns this node's digest of the same part as `theirs`. Fails if `theirs` is for another log
  // position. If the digests differ, this State does not match the log.
  [[nodiscard]] Result<StateDigest> matching_digest(const StateDigest& theirs) const;
  void receive(const Ping& ping);
  // Records how far this node has written and flushed its log.
  void local(Lsn written, Lsn flushed);

  // Removes and returns the accepted records, which the caller must append to the log in order.
  [[nodiscard]] std::vector<Record> take_records() { return std::exchange(records_, {}); }
  [[nodiscard]] Durable progress() const { return progress_; }
  [[nodiscard]] const Position& end() const { return end_; }
  [[nodiscard]] Lsn committed() const { return committed_; }
  // Returns the last record that is committed and written here. No primary will ever discard it, so
  // the tables may hold it.
  [[nodiscard]] Lsn settled() const;
  // Returns whether the primary has asked for a flush.
  [[nodiscard]] bool wants_flush() const { return wants_flush_; }

 private:
  struct Deferred {
    RecordBytes bytes;  // `reader` points into them.
    RecordReader reader;
  };

  Result<void> begin_frame(const Records& records);
  // Joins the pieces of `bytes` first, because the reader points into them.
  [[nodiscard]] Result<RecordReader> open_next(RecordBytes& bytes) const;
  Result<void> apply(RecordReader& reader, const SliceIsOver& slice_is_over);
  void accept(const Position& position, RecordBytes&& bytes);

  State& state_;
  Position end_;
  Term leader_;
  Lsn committed_;  // The commit position that the primary has reported.
  Durable progress_;
  bool wants_flush_ = false;
  Records received_;                    // The frame that is being applied.
  std::size_t next_ = 0;                // The index of its first record that is not complete.
  std::optional<RecordReader> reader_;  // The rest of that record.
  std::vector<Deferred> deferred_;
  std::size_t deferred_bytes_ = 0;
  std::vector<Record> records_;
};

}  // namespace tandemq
