// SyncPolicy: the value of store.sync, which says when a commit is on the disk and what is lost
// with the power. CommitWindow: the value of store.commit_window_ms.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string_view>

namespace tandemq {

struct SyncPolicy {
  enum class Mode : std::uint8_t {
    commit,    // Before anything is acknowledged.
    interval,  // Every interval_ms: a loss of power takes what was acknowledged since.
    never,     // When the operating system likes: a loss of power may take some 30 s.
  };
  Mode mode = Mode::commit;
  Milliseconds interval{};
};

// "commit", "interval:MS" with 1 to 60000, or "never".
Result<SyncPolicy> parse_sync_policy(std::string_view text);

// For how long after a commit further messages are gathered for the next one.
struct CommitWindow {
  Milliseconds with_sync = 10ms;    // While each commit syncs the disk: it spares the disk.
  Milliseconds without_sync = 2ms;  // Otherwise it only saves CPU time.
};

// "auto", or 0 to 1000.
Result<CommitWindow> parse_commit_window(std::string_view text);

}  // namespace tandemq
