// LogProgress: carries the written and synced log positions from the Committer to the core thread,
// and avoids needless wakeups. In a pair, the local write or sync usually finishes before the
// standby's acknowledgement arrives, which wakes the core thread anyway. Owned by Runner.
#pragma once

#include "storage/journal/term.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>

namespace tandemq {

// Each side stores before it loads, so either report() sees the new `awaited`, or take() sees the
// progress.
class LogProgress {
 public:
  // Publishes the last written and the last synced LSN. Returns true if the core thread must be
  // woken. One thread at a time.
  [[nodiscard]] bool report(Lsn written, Lsn flushed) {
    const Lsn flushed_before = flushed_.exchange(flushed);
    const Lsn written_before = written_.exchange(written);
    return (flushed != flushed_before ? flushed_before : written_before) < awaited_;
  }
  // Returns the written and synced positions, and requests wakeups until `awaited` is written and
  // synced. Core thread.
  std::pair<Lsn, Lsn> take(Lsn awaited) {
    awaited_ = awaited;
    const Lsn written = written_;
    return {written, std::min(written, flushed_.load())};
  }

 private:
  std::atomic<Lsn> written_{0};
  std::atomic<Lsn> flushed_{0};
  std::atomic<Lsn> awaited_{UINT64_MAX};
};

}  // namespace tandemq
