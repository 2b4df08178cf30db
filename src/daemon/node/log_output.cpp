#include "daemon/node/log_output.hpp"

#include "base/utf8.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/ansicolor_sink.h>

namespace tandemq {
namespace {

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

Logger::Output make_log_output(std::FILE* file, bool for_journal) {
  auto format = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  format->add_flag<Priority>('j');
  format->set_pattern(std::string(for_journal ? "%j" : "") + "%Y-%m-%d %H:%M:%S.%eZ %^%l%$ %v");
  using Sink = spdlog::sinks::ansicolor_sink<spdlog::details::console_mutex>;
  const auto sink = std::make_shared<Sink>(file, spdlog::color_mode::automatic);
  sink->set_formatter(std::move(format));
  return [sink](LogLevel level, std::string_view text) {
    static_assert(static_cast<int>(LogLevel::error) == spdlog::level::err);
    sink->log({"", static_cast<spdlog::level::level_enum>(level), sanitize(text)});
  };
}

}  // namespace tandemq
