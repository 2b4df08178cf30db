#include "server/net/newcomer_share.hpp"

#include <algorithm>
#include <map>

namespace tandemq {

std::vector<std::size_t> beyond_share(std::span<const std::optional<IpAddress>> addresses) {
  std::map<std::optional<IpAddress>, std::size_t> counts;
  std::vector<std::size_t> ranks;  // The number of older connections from the same address.
  for (const auto& address : addresses) ranks.push_back(counts[address]++);
  std::vector<std::size_t> beyond;
  const std::size_t kept_max = std::max<std::size_t>(ranks.size() / 2, 1);
  for (std::size_t i = 0; i < ranks.size(); ++i) {
    const std::size_t share = std::max<std::size_t>(kept_max / counts.size(), 1);
    if (ranks[i] >= share || i - beyond.size() >= kept_max) beyond.push_back(i);
  }
  return beyond;
}

}  // namespace tandemq
