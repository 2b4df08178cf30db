#include "node/log_format.hpp"

#include "base/utf8.hpp"
#include "core/log.hpp"

#include <cstddef>
#include <string>
#include <string_view>

#include <spdlog/pattern_formatter.h>

template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                            fmt::format_args, fmt::detail::locale_ref);

namespace tandemq {
namespace {

class OneLine : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& out) override {
    for (const char c : sanitize({message.payload.data(), message.payload.size()}))
      out.push_back(c);
  }
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<OneLine>();
  }
};

// The priority of sd-daemon(3).
class Priority : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&,
              spdlog::memory_buf_t& out) override {
    constexpr std::string_view kPriorities = "7764327";  // trace, debug, info, warn, err, critical.
    for (const char c : {'<', kPriorities[static_cast<std::size_t>(message.level)], '>'})
      out.push_back(c);
  }
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<Priority>();
  }
};

}  // namespace

std::unique_ptr<spdlog::formatter> make_log_format(bool for_journal) {
  auto format = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  format->add_flag<OneLine>('*').add_flag<Priority>('j');
  format->set_pattern(std::string(for_journal ? "%j" : "") + "%Y-%m-%d %H:%M:%S.%eZ %^%l%$ %*");
  return format;
}

}  // namespace tandemq
