// Archive: a copy of the whole log in a directory of segments (storage/recovery/segment.hpp), for
// point-in-time recovery. It copies missing records from the store, so it never delays a commit. If
// the directory cannot be written, the error is logged and the copy is retried. Meanwhile the store
// retains the missing records (see synced_lsn()). Deleting old segments is left to the operator.
//
// If the log does not continue the newest timeline, a new one begins
// (storage/recovery/timeline.hpp). No archived record is ever replaced or deleted.
// Owned by server/core/archiver, and used on its thread; synced_lsn() and error() are for any
// thread.
#pragma once

#include "base/os/files.hpp"
#include "storage/recovery/segment.hpp"
#include "storage/store/store.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

class Archive {
 public:
  static constexpr std::uint64_t kSegmentBytes = 64ULL << 20;
  static constexpr std::uint64_t kStepBytes = 4ULL << 20;

  struct Callbacks {
    std::function<void(const std::string&)> log_info;
    std::function<void(const std::string&)> log_error;  // Called once for a series of failures.
  };

  // `end` is the current end of the store's log.
  Archive(std::string directory, const Store& store, const Position& end, Callbacks callbacks,
          std::uint64_t segment_bytes = kSegmentBytes);

  // Copies about kStepBytes of records from the store's log, and syncs them to disk. Returns
  // whether more records are waiting. After an error it returns false, and the next call retries.
  bool advance();

  // Returns the last archived record, up to which the log may be trimmed. Returns 0 until the
  // archive has found its own end.
  [[nodiscard]] Lsn synced_lsn() const { return synced_.load(); }
  // Returns why the last advance() failed; empty if it did not.
  [[nodiscard]] std::string error() const;

 private:
  bool set_error(std::string text);
  Result<void> locate();
  Result<std::optional<Position>> find_end(std::vector<Segment>& segments, SegmentEnd& end);
  Result<void> resume_after(const Position& last, const Segment& newest, const SegmentEnd& end);
  Result<void> begin_timeline(const std::vector<Segment>& segments, const Position& last);
  [[nodiscard]] Result<Lsn> last_common(const std::vector<Segment>& segments) const;
  [[nodiscard]] std::optional<std::uint64_t> chain_at(Lsn lsn) const;
  void begin_at(Lsn lsn);
  Result<void> set_aside(const Segment& segment);

  Result<bool> copy_step();
  Result<void> flush();
  Result<void> open_segment();

  const std::string directory_;
  const Store& store_;
  const Position start_;  // The end of the log at construction.
  Callbacks callbacks_;
  const std::uint64_t segment_bytes_;

  bool located_ = false;
  mutable std::mutex error_mutex_;  // Guards `error_`.
  std::string error_;
  std::uint32_t timeline_ = 1;
  Lsn next_ = 0;        // The next record to copy.
  std::string frames_;  // The records that are copied but not yet written.
  Lsn frames_first_ = 0;
  GrowingFile file_;  // The current segment. If it is closed, the next record begins a new one.
  std::atomic<Lsn> synced_{0};
};

}  // namespace tandemq
