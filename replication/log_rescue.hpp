// LogRescue: the readable part of the log of a damaged store. The damaged node never leads, but its
// log may hold records that its peer lacks. It passes them on, so that the peer can lead with all
// that was acknowledged. Pure over the log; one thread.
#pragma once

#include "replication/node_state.hpp"
#include "replication/protocol.hpp"
#include "storage/store/store.hpp"
#include "storage/store/wal_segment.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <unistd.h>

namespace tandemq {

class LogRescue {
 public:
  // The substitute for an end that cannot be read. It is above every real record.
  static constexpr Lsn kUnknownEnd = INT64_MAX;

  struct Log {
    // Works like Store::read(), but may skip unreadable records. Null: there is no log.
    std::function<Result<void>(Lsn, const std::function<bool(Lsn, ByteView)>&)> read;
    Lsn first = 1;
    Lsn last = 0;
    bool has_damage = false;  // Damage was found in the search for `last`.
  };

  // Reads the whole log once, to find its terms and its last gapless run of records.
  explicit LogRescue(Log log);

  // Returns `node` marked as incomplete, with the position up to which its peer needs the log in
  // order to lead. Changes nothing if it is marked already.
  [[nodiscard]] NodeState mark_incomplete(NodeState node) const;
  // Returns the frames that pass the records of this damaged node to the peer that sent `hello`: a
  // Welcome and the next few megabytes of records, or a Welcome that makes the peer truncate its
  // log. Empty if this log cannot help the peer. Send them before the Refused.
  [[nodiscard]] std::vector<Frame> frames_for(const Hello& hello, Term term_seen) const;

  // Returns the first record of the last gapless run of readable records.
  [[nodiscard]] Lsn first() const { return first_; }
  // Returns the last readable record; its `lsn` is 0 if there is none.
  [[nodiscard]] const Position& end() const { return end_; }
  [[nodiscard]] const TermHistory& terms() const { return terms_; }
  [[nodiscard]] const Log& log() const { return log_; }

 private:
  Log log_;
  Lsn first_;
  Position end_;
  TermHistory terms_;
};

// Returns a reader for the log of an open store, which must outlive the result.
LogRescue::Log log_of(const Store& store);
// Returns a reader for the log in a store's directory; its `read` is null if the log cannot be
// opened. Changes no file, and works without the tables.
LogRescue::Log log_in(const std::string& directory, ReadAt read_at = ::pread);

}  // namespace tandemq
