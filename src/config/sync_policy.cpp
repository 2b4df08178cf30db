#include "config/sync_policy.hpp"

#include "base/units.hpp"

namespace tandemq {
namespace {

constexpr std::string_view kInterval = "interval:";
constexpr std::uint64_t kSyncMillisecondsMax = 60'000;

}  // namespace

Result<SyncPolicy> parse_sync_policy(std::string_view text) {
  if (text == "commit") return SyncPolicy{SyncPolicy::Mode::commit};
  if (text == "never") return SyncPolicy{SyncPolicy::Mode::never};
  std::uint64_t ms = 0;
  if (text.starts_with(kInterval))
    ms = parse_duration_in(1ms, text.substr(kInterval.size())).value_or(0);
  if (ms == 0 || ms > kSyncMillisecondsMax)
    return failure("store.sync = '{}': expected commit, interval:MS with 1 to 60000, or never",
                   text);
  return SyncPolicy{SyncPolicy::Mode::interval, Milliseconds(ms)};
}

Result<CommitWindow> parse_commit_window(std::string_view text) {
  if (text == "auto") return CommitWindow{};
  constexpr std::uint64_t kWindowMillisecondsMax = 1'000;
  const std::uint64_t ms = parse_duration_in(1ms, text).value_or(UINT64_MAX);
  if (ms > kWindowMillisecondsMax)
    return failure("store.commit_window_ms = '{}': expected auto, or a number from 0 to 1000",
                   text);
  return CommitWindow{Milliseconds(ms), Milliseconds(ms)};
}

}  // namespace tandemq
