#include "base/file_budget.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// About 40 descriptors are for logs, the store's directories and lock, event loops, listeners, the
// peer and the witness. The rest are for administration, HTTP logins and a backup.
constexpr std::uint64_t kOthers = 60;
constexpr std::uint64_t kPart = 400;  // Tables and new connections each get 1/kPart of the files.
constexpr std::uint64_t kPartMin = 32;
constexpr std::uint64_t kPartMax = 4'096;
constexpr std::uint64_t kClientsMin = 16;

}  // namespace

FileBudget split_file_limit(std::uint64_t files_max) {
  const std::uint64_t part = std::clamp(files_max / kPart, kPartMin, kPartMax);
  const std::uint64_t kept = kOthers + 2 * part;
  const std::uint64_t clients =
      std::min<std::uint64_t>(files_max - std::min(files_max, kept), UINT32_MAX);
  return {static_cast<std::uint32_t>(part), static_cast<std::uint32_t>(part),
          static_cast<std::uint32_t>(std::max(clients, kClientsMin))};
}

}  // namespace tandemq
