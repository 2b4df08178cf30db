// The store.*, timeline.* and memory.* settings for the files and the caches. Plain values, owned
// by a Config. options/option_table.cpp describes each one.
#pragma once

#include <cstdint>
#include <string>

namespace tandemq {

struct StoreConfig {
  std::string sync = "commit";                         // See config/sync_policy.hpp.
  std::string commit_window_ms = "auto";               // See parse_commit_window().
  std::string on_damage = "stop";                      // stop | quarantine
  std::uint64_t log_keep_bytes = 67'108'864;           // The WAL kept after the tables contain it.
  std::uint64_t low_bytes = 536'870'912;               // The free space needed to accept new data.
  std::uint64_t min_free_bytes = 134'217'728;          // The free space needed to start.
  std::string archive_dir;                             // Empty if the WAL is not archived.
  std::uint64_t scrub_bytes_per_day = 10'737'418'240;  // 0 disables scrubbing.
};

struct TimelineConfig {
  std::uint32_t keep_days = 30;
  std::uint64_t max_bytes = 99'614'720;
};

struct MemoryConfig {
  std::uint64_t max_bytes = 0;  // 0 means the limit of the cgroup or the machine.
  std::uint64_t message_cache_bytes = 1'073'741'824;  // The cache of stored messages.
  std::string login_cache_dir = "auto";  // If empty, verified logins do not survive a restart.
};

}  // namespace tandemq
