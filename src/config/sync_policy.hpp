// Parses store.sync, which says when the WAL is flushed to disk, and store.commit_window_ms. Plain
// values and pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string_view>

namespace tandemq {

struct SyncPolicy {
  enum class Mode : std::uint8_t {
    commit,    // Flush before each acknowledgement.
    interval,  // Flush periodically; a power failure can lose one interval.
    never,     // Leave it to the kernel; a power failure can lose about 30 s.
  };
  Mode mode = Mode::commit;
  Milliseconds interval{};
};

// Parses "commit", "never", or "interval:MS" with MS from 1 to 60000.
Result<SyncPolicy> parse_sync_policy(std::string_view text);

// The time after a commit during which messages are collected for the next one.
struct CommitWindow {
  Milliseconds with_sync = 10ms;    // Used while each commit flushes the disk, to save flushes.
  Milliseconds without_sync = 2ms;  // Used otherwise, when it only saves CPU time.
};

// Parses "auto", or 0 to 1000 milliseconds for both cases.
Result<CommitWindow> parse_commit_window(std::string_view text);

}  // namespace tandemq
