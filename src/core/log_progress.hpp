// LogProgress: how far the log is written and synced, on its way from the Committer to the core
// thread. In a pair this node nearly always writes a record before the standby's answer arrives.
// That answer wakes the core thread anyway, so the write need not. Owned by Runner.
#pragma once

#include "journal/term.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>

namespace tandemq {

// Each side stores before it loads. So either report() sees the new wish, or take() the progress.
class LogProgress {
 public:
  // One thread at a time. True: the core thread has to be woken.
  [[nodiscard]] bool report(Lsn written, Lsn flushed) {
    const bool has_synced = flushed_.exchange(flushed) != flushed;
    const Lsn before = written_.exchange(written);
    return has_synced || before < awaited_;
  }
  // Core thread. Returns written and flushed. Writes wake the thread until `awaited` is written.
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
