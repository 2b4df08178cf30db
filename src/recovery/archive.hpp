// Archive: a copy of the whole log in a directory of segments (recovery/segment.hpp), for
// point-in-time restore. It copies missing records from the store, so it never delays a commit. If
// the directory cannot be written, the error is logged and the copy is retried. Meanwhile the log
// keeps the missing records (synced_lsn()). Deleting old segments is left to the operator.
//
// If the log does not continue the newest timeline, a new one begins (recovery/timeline.hpp).
// No archived record is ever replaced or deleted.
// Owned by core/archiver, its thread; synced_lsn() and error() are for any thread.
#pragma once

#include "os/files.hpp"
#include "recovery/segment.hpp"
#include "store/store.hpp"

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
    std::function<void(const std::string&)> log_info;   // A sentence for the log.
    std::function<void(const std::string&)> log_error;  // Once, until it is over.
  };

  // `end` is where the store's log ends now.
  Archive(std::string directory, const Store& store, const Position& end, Callbacks callbacks,
          std::uint64_t segment_bytes = kSegmentBytes);

  // Copies the next records from the store's log, about kStepBytes, and forces them to the disk.
  // True: there is more to copy at once. After trouble it is false, and a later call tries again.
  bool advance();

  // The log may be trimmed up to this record. 0 until the archive has found its own end.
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
  const Position start_;  // Where the log ended when this was built.
  Callbacks callbacks_;
  const std::uint64_t segment_bytes_;

  bool located_ = false;
  mutable std::mutex error_mutex_;  // Guards `error_`.
  std::string error_;
  std::uint32_t timeline_ = 1;
  Lsn next_ = 0;        // The next record to copy.
  std::string frames_;  // Copied and not written.
  Lsn frames_first_ = 0;
  GrowingFile file_;  // Closed: the next record begins a segment.
  std::atomic<Lsn> synced_{0};
};

}  // namespace tandemq
