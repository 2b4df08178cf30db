// split_file_limit: divides the files that a process may open between clients and the node itself,
// so that its store can always open one. Pure.
#pragma once

#include <cstdint>

namespace tandemq {

struct FileBudget {
  std::uint32_t tables = 0;   // Table files that RocksDB keeps open.
  std::uint32_t pending = 0;  // Connections that have not been accepted as clients.
  std::uint32_t clients = 0;
};

FileBudget split_file_limit(std::uint64_t files_max);

}  // namespace tandemq
