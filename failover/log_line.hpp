// LogLine: a log message with its severity, which pure code returns for its caller to log. Plain
// values; any thread.
#pragma once

#include "base/log_level.hpp"

#include <cstdint>
#include <string>

namespace tandemq::failover {

enum class Severity : std::uint8_t { info, warning, error };

struct LogLine {
  Severity severity{};
  std::string text;
};

inline LogLevel level_of(Severity severity) {
  if (severity == Severity::info) return LogLevel::info;
  return severity == Severity::error ? LogLevel::error : LogLevel::warn;
}

}  // namespace tandemq::failover
