#include "base/file_budget.hpp"

#include <algorithm>

namespace tandemq {
namespace {

// About 50 descriptors are for logs, the store's directories and lock, event loops, listeners, the
// peer and the witness. The rest are for administration, HTTP logins and a backup.
constexpr std::uint64_t kOthers = 70;
// An event loop has three descriptors, and the Poller of its hub has two epoll sets.
constexpr std::uint64_t kFilesPerNetThread = 5;
constexpr std::uint32_t kBudgetedNetThreads = 6;  // The most that threads.net = auto starts.
constexpr std::uint64_t kPart = 400;  // Tables and new connections each get 1/kPart of the files.
constexpr std::uint64_t kPartMin = 32;
constexpr std::uint64_t kPartMax = 4'096;
constexpr std::uint64_t kClientsMin = 16;

}  // namespace

FileBudget split_file_limit(std::uint64_t files_max) {
  const std::uint64_t part = std::clamp(files_max / kPart, kPartMin, kPartMax);
  const std::uint64_t kept = kOthers + kBudgetedNetThreads * kFilesPerNetThread + 2 * part;
  const std::uint64_t clients =
      std::min<std::uint64_t>(files_max - std::min(files_max, kept), UINT32_MAX);
  return {static_cast<std::uint32_t>(part), static_cast<std::uint32_t>(part),
          static_cast<std::uint32_t>(std::max(clients, kClientsMin))};
}

std::uint64_t extra_net_thread_files(std::uint32_t threads) {
  return (threads - std::min(threads, kBudgetedNetThreads)) * kFilesPerNetThread;
}

}  // namespace tandemq
