// LogLine: a log message with its severity, which pure code returns for its caller to log. Plain
// values; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace tandemq::failover {

enum class Severity : std::uint8_t { info, warning, error };

struct LogLine {
  Severity severity{};
  std::string text;
};

}  // namespace tandemq::failover
