// Snapshot: all tables of a snapshot as pieces that fit a frame, for a standby that is too far
// behind for the log. SnapshotSource cuts them, SnapshotTarget puts them into an empty store. The
// row of meta comes last, so a store without it is not whole. Pure over the Store contract; one
// thread each.
#pragma once

#include "base/result.hpp"
#include "replication/protocol.hpp"
#include "store/store.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class SnapshotSource {
 public:
  // The tables of the snapshot must hold something: an Error says that they do not.
  static Result<SnapshotSource> open(std::uint64_t snapshot, std::unique_ptr<TableSnapshot> view);

  // What begins the snapshot, or goes on behind `progress`.
  [[nodiscard]] SnapshotBegin begin() const;
  // False: the progress is not of this snapshot; it must start again.
  bool resume(const SnapshotProgress& progress);
  // About `bytes_max` of rows of one table, one row at least. Nothing: that was all.
  Result<std::optional<SnapshotRows>> next(std::uint64_t bytes_max);
  [[nodiscard]] SnapshotEnd end() const;  // After all.
  [[nodiscard]] const Position& at() const { return at_; }

 private:
  // The end of a piece, where a target may go on.
  struct Mark {
    Table table{};
    std::uint64_t key = 0;  // Its checksum.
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

  // How far it has come.
  bool at_end_ = false;
  Table table_;
  std::string last_key_;  // Of that table.
  std::uint64_t rows_ = 0;
  std::uint64_t checksum_ = 0;
  std::vector<Mark> marks_;  // Of every piece so far: 32 bytes for one of 256K.
};

class SnapshotTarget {
 public:
  // `store` holds nothing, or, if the snapshot is resumed, what was taken of it: that is read. A
  // read error is returned by the next call.
  SnapshotTarget(Store& store, const SnapshotBegin& begin);

  // In one write. An error: the rows are not in order, or are no rows. Nothing of them was written.
  Result<void> write(const SnapshotRows& rows);
  // Writes the row of meta and syncs. An error: rows are missing, or the checksum differs.
  Result<void> finish(const SnapshotEnd& end);
  // What is in the store; without the row of meta, which waits for the end.
  [[nodiscard]] SnapshotProgress progress() const;

 private:
  void count_rows_of_store();
  Result<void> keep_meta(const SnapshotRows& rows);
  [[nodiscard]] std::string defect_in(const SnapshotRows& rows) const;

  Store& store_;
  SnapshotBegin begin_;
  Result<void> readable_;
  Table table_;
  std::string last_key_;  // Of that table.
  std::uint64_t rows_ = 0;
  std::uint64_t checksum_ = 0;
  std::optional<TableRow> meta_;
};

}  // namespace tandemq
