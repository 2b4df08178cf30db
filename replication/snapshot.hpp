// snapshot: transfers all tables to a standby that is too far behind for the log. SnapshotSource
// cuts them into pieces that fit a frame, and SnapshotTarget writes the pieces to an empty store.
// The meta row comes last, so a store without it is incomplete. Both use only the Store interface.
// Owned by FeedSource and SnapshotReceiver; one thread each.
#pragma once

#include "base/result.hpp"
#include "replication/protocol.hpp"
#include "storage/store/store.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class SnapshotSource {
 public:
  // Opens `view` as the snapshot with this number. Fails if the tables were never written or the
  // meta row is unreadable.
  static Result<SnapshotSource> open(std::uint64_t snapshot, std::unique_ptr<TableSnapshot> view);

  // Returns the frame that starts or resumes the transfer.
  [[nodiscard]] SnapshotBegin begin() const;
  // Rewinds to `progress`. Returns false if that is not the end of a piece of this snapshot; the
  // transfer must then start over.
  bool resume(const SnapshotProgress& progress);
  // Returns about `bytes_max` of rows from one table, at least one row. Returns nothing after the
  // last piece, and fails on a read error.
  Result<std::optional<SnapshotRows>> next(std::uint64_t bytes_max);
  // Returns the final frame. Call it only after the last piece.
  [[nodiscard]] SnapshotEnd end() const;
  [[nodiscard]] const Position& at() const { return at_; }

 private:
  // The end of a piece, where a transfer can resume.
  struct Mark {
    Table table{};
    std::uint64_t key = 0;  // The checksum of the last key.
    std::uint64_t rows = 0;
    std::uint64_t checksum = 0;
  };

  SnapshotSource(std::uint64_t snapshot, std::unique_ptr<TableSnapshot> view);
  Result<void> read_meta();
  SnapshotRows last_piece();
  void count(const SnapshotRows& piece);

  std::uint64_t snapshot_;
  std::unique_ptr<TableSnapshot> view_;
  TableRow meta_;
  Position at_;
  bool resumed_ = false;

  // The read position.
  bool at_end_ = false;
  Table table_;
  std::string last_key_;  // The last key read from table_.
  std::uint64_t rows_ = 0;
  std::uint64_t checksum_ = 0;
  std::vector<Mark> marks_;  // One mark of 32 bytes for each piece so far.
};

class SnapshotTarget {
 public:
  // Prepares to write the snapshot `begin` into `store`, which must be empty or, if the snapshot is
  // resumed, hold the rows stored so far. Reads those rows; write() and finish() return any error.
  SnapshotTarget(Store& store, const SnapshotBegin& begin);

  // Stores one piece in a single write. Fails, and writes nothing, if the rows are invalid or out
  // of order.
  Result<void> write(const SnapshotRows& rows);
  // Completes the snapshot: writes the meta row, which holds its log position, and syncs the
  // tables. Fails if rows are missing or the checksum differs.
  Result<void> finish(const SnapshotEnd& end);
  // Returns how much of the snapshot is stored, without the meta row, which only finish() writes.
  [[nodiscard]] SnapshotProgress progress() const;

 private:
  void count_rows_of_store();
  Result<void> keep_meta(const SnapshotRows& rows);
  [[nodiscard]] std::string defect_in(const SnapshotRows& rows) const;

  Store& store_;
  SnapshotBegin begin_;
  Result<void> readable_;
  Table table_;
  std::string last_key_;  // The last key written to table_.
  std::uint64_t rows_ = 0;
  std::uint64_t checksum_ = 0;
  std::optional<TableRow> meta_;
};

}  // namespace tandemq
