// The settings store.* and memory.*: the log, the tables, and what of them is in memory.
#pragma once

#include <cstdint>
#include <string>

namespace tandemq {

struct StoreConfig {
  std::string sync = "commit";                 // See config/sync_policy.hpp.
  std::string commit_window_ms = "auto";       // See parse_commit_window().
  std::string on_damage = "stop";              // stop | quarantine
  std::uint64_t log_keep_bytes = 67'108'864;   // Of the log that the tables hold already.
  std::uint64_t low_bytes = 536'870'912;       // Free on the disk: below it nothing new is taken.
  std::uint64_t min_free_bytes = 134'217'728;  // Free on the disk: below it a node does not start.
  std::string archive_dir;                     // Empty: the log is not archived.
  std::uint64_t scrub_bytes_per_day = 10'737'418'240;  // 0: no scrub.
};

struct MemoryConfig {
  std::uint64_t max_bytes = 0;                        // 0: what the cgroup or the machine has.
  std::uint64_t message_cache_bytes = 1'073'741'824;  // Of messages that the tables hold too.
  std::string login_cache_dir = "auto";  // Empty: verified logins end with the process.
};

}  // namespace tandemq
