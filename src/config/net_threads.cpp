#include "config/net_threads.hpp"

#include "base/text.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::uint32_t kNetThreadsMax = 128;
constexpr std::uint32_t kOtherThreads = 2;  // The core thread and the WAL writer.
constexpr std::uint32_t kUsefulThreads = 6;

}  // namespace

Result<std::uint32_t> parse_net_threads(std::string_view text, std::uint32_t processors) {
  if (text == "auto")
    return std::min(processors - std::min(processors, kOtherThreads), kUsefulThreads);
  const auto count = parse_number<std::uint32_t>(text);
  if (!count || *count > kNetThreadsMax)
    return failure("threads.net = '{}': expected auto, or a number from 0 to 128", text);
  return *count;
}

}  // namespace tandemq
