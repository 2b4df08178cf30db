// CommandExit: the outcome of an operator's program that ExternalCommand has run. Plain values; any
// thread.
#pragma once

#include <optional>
#include <string>

namespace tandemq {

struct CommandExit {
  std::optional<int> code;  // Empty if the program did not start, or was killed.
  std::string description;  // How the program ended, for the log: "it ended with exit code 3".
  std::string output;       // The beginning of the program's stdout and stderr.

  [[nodiscard]] bool succeeded() const { return code == 0; }
};

}  // namespace tandemq
