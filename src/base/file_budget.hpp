// Divides the limit on open files between clients and the node itself, so that clients cannot use
// up the descriptors that the store needs. Pure.
#pragma once

#include <cstdint>

namespace tandemq {

struct FileBudget {
  std::uint32_t tables = 0;   // Table files that RocksDB keeps open.
  std::uint32_t pending = 0;  // Connections that have not completed their login.
  std::uint32_t clients = 0;
};

// Divides a limit of `files_max` open files among table files, pending logins and clients. Each
// share has a minimum, so the sum can exceed a very low limit.
FileBudget split_file_limit(std::uint64_t files_max);
// Returns the files that `threads` network threads need beyond those that split_file_limit() keeps.
// The result is 0 for any number that threads.net = auto selects.
std::uint64_t extra_net_thread_files(std::uint32_t threads);

}  // namespace tandemq
