// A Finding is one error or warning about the configuration. Findings are collected so that one run
// shows all of them. An error prevents startup; a warning does not. Plain values; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace tandemq {

struct Finding {
  enum class Severity : std::uint8_t { warning, error };

  Severity severity = Severity::error;
  std::string text;  // The complete message: the place, the problem, and the allowed values.
};

void add_error(std::vector<Finding>& findings, std::string text);
void add_warning(std::vector<Finding>& findings, std::string text);
bool any_error(const std::vector<Finding>& findings);
// Returns one line per finding, which begins with "error: " or "warning: ". Hides the password
// of a quoted URL, because reports reach the log and the list of problems.
std::string report_of(const std::vector<Finding>& findings);

}  // namespace tandemq
