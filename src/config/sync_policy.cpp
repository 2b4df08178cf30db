#include "config/sync_policy.hpp"

#include "base/text.hpp"

namespace tandemq {
namespace {

constexpr std::string_view kInterval = "interval:";
constexpr Milliseconds kIntervalMax = 60s;

}  // namespace

Result<SyncPolicy> parse_sync_policy(std::string_view text) {
  if (text == "commit") return SyncPolicy{SyncPolicy::Mode::commit};
  if (text == "never") return SyncPolicy{SyncPolicy::Mode::never};
  std::uint32_t ms = 0;
  if (text.starts_with(kInterval))
    ms = parse_number<std::uint32_t>(text.substr(kInterval.size())).value_or(0);
  if (ms == 0 || Milliseconds(ms) > kIntervalMax)
    return failure("store.sync = '{}': expected commit, interval:MS with 1 to 60000, or never",
                   text);
  return SyncPolicy{SyncPolicy::Mode::interval, Milliseconds(ms)};
}

Result<CommitWindow> parse_commit_window(std::string_view text) {
  if (text == "auto") return CommitWindow{};
  constexpr Milliseconds kWindowMax = 1s;
  const Milliseconds window(parse_number<std::uint32_t>(text).value_or(UINT32_MAX));
  if (window > kWindowMax)
    return failure("store.commit_window_ms = '{}': expected auto, or a number from 0 to 1000",
                   text);
  return CommitWindow{window, window};
}

}  // namespace tandemq
