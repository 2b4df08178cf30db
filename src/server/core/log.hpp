// Logger: formats the log lines that are severe enough, and passes them to an output (see
// daemon/node/log_output.hpp). All parts of a node share one; any thread.
#pragma once

#include "base/fmt.hpp"
#include "base/log_level.hpp"

#include <atomic>
#include <functional>
#include <string_view>
#include <utility>

namespace tandemq {

class Logger {
 public:
  // Writes one line. Several threads may call it at once.
  using Output = std::function<void(LogLevel, std::string_view)>;

  Logger() = default;  // Discards all lines.
  explicit Logger(Output output) : output_(std::move(output)) {}

  // Sets the lowest severity that is logged.
  void set_level(LogLevel level) { level_ = level; }
  [[nodiscard]] LogLevel level() const { return level_; }
  [[nodiscard]] bool should_log(LogLevel level) const { return output_ && level >= level_; }

  template <class... Values>
  void log(LogLevel level, fmt::format_string<const Values&...> text,
           const Values&... values) const {
    if (should_log(level)) output_(level, fmt::format(text, values...));
  }
  template <class... Values>
  void debug(fmt::format_string<const Values&...> text, const Values&... values) const {
    log(LogLevel::debug, text, values...);
  }
  template <class... Values>
  void info(fmt::format_string<const Values&...> text, const Values&... values) const {
    log(LogLevel::info, text, values...);
  }
  template <class... Values>
  void warn(fmt::format_string<const Values&...> text, const Values&... values) const {
    log(LogLevel::warn, text, values...);
  }
  template <class... Values>
  void error(fmt::format_string<const Values&...> text, const Values&... values) const {
    log(LogLevel::error, text, values...);
  }

 private:
  Output output_;
  std::atomic<LogLevel> level_ = LogLevel::info;
};

}  // namespace tandemq
