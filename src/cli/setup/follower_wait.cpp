#include "cli/setup/follower_wait.hpp"

#include "base/fmt.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Seconds kFollowerConnectTimeout = 60s;
constexpr Minutes kFollowerProgressTimeout = 10min;
constexpr std::uint64_t kFollowerFullSyncsMax = 5;

Json follower_row(const Json& status, const std::string& node) {
  for (const Json& one : part_of(status, "followers"))
    if (text_of(one, "node") == node) return one;
  return Json::object();
}

std::uint64_t follower_count(const Json& follower, const char* key) {
  return follower.value(key, std::uint64_t{0});
}

}  // namespace

FollowerWait::FollowerWait(std::string node, const Json& status)
    : node_(std::move(node)),
      earlier_syncs_(follower_count(follower_row(status, node_), "full_syncs")) {}

Result<bool> FollowerWait::poll(const Json& status, Milliseconds elapsed) {
  const auto give_up = [this](const std::string& reason) {
    return failure("{}{}: 'journalctl -u tandemq' on {} says why.", node_, reason, node_);
  };
  const Json follower = follower_row(status, node_);
  const std::uint64_t syncs = follower_count(follower, "full_syncs");
  if (follower.value("connected", false)) {
    if (follower.value("in_sync", false)) return true;
    connected_at_ = elapsed;
    const std::array progress{syncs, follower_count(follower, "full_sync_rows"),
                              follower_count(follower, "lsn")};
    if (std::exchange(progress_, progress) != progress) progress_at_ = elapsed;
  }
  if (syncs > earlier_syncs_ + kFollowerFullSyncsMax)
    return give_up(fmt::format(" is not in sync after {} full syncs", kFollowerFullSyncsMax));
  if (elapsed - connected_at_ > kFollowerConnectTimeout)
    return give_up(" does not connect to this pair");
  if (elapsed - progress_at_ > kFollowerProgressTimeout)
    return give_up(
        fmt::format(" has made no progress for {} minutes", kFollowerProgressTimeout.count()));
  return false;
}

}  // namespace tandemq
