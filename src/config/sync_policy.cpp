#include "config/sync_policy.hpp"

#include <charconv>
#include <string>
#include <system_error>

namespace tandemq {
namespace {

constexpr std::string_view kInterval = "interval:";
constexpr Milliseconds kIntervalMax = 60s;

}  // namespace

Result<SyncPolicy> parse_sync_policy(std::string_view text) {
  if (text == "commit") return SyncPolicy{SyncPolicy::Mode::commit};
  if (text == "never") return SyncPolicy{SyncPolicy::Mode::never};
  std::uint32_t ms = 0;
  if (text.starts_with(kInterval)) {
    const std::string_view number = text.substr(kInterval.size());
    const char* const end = number.data() + number.size();
    const auto parsed = std::from_chars(number.data(), end, ms);
    if (parsed.ec != std::errc() || parsed.ptr != end) ms = 0;
  }
  if (ms == 0 || Milliseconds(ms) > kIntervalMax)
    return failure("store.sync = '" + std::string(text) +
                   "': expected commit, interval:MS with 1 to 60000, or never");
  return SyncPolicy{SyncPolicy::Mode::interval, Milliseconds(ms)};
}

Result<CommitWindow> parse_commit_window(std::string_view text) {
  if (text == "auto") return CommitWindow{};
  constexpr Milliseconds kWindowMax = 1s;
  std::uint32_t ms = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, ms);
  if (parsed.ec != std::errc() || parsed.ptr != end || Milliseconds(ms) > kWindowMax)
    return failure("store.commit_window_ms = '" + std::string(text) +
                   "': expected auto, or a number from 0 to 1000");
  return CommitWindow{Milliseconds(ms), Milliseconds(ms)};
}

}  // namespace tandemq
