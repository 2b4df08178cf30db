// status: what tandemqctl ends with, and its sentences for the operator. Messages may quote
// files, clients and other nodes, so their control characters are escaped.
#pragma once

#include "cli/client.hpp"

#include <string>
#include <vector>

namespace tandemq {

inline constexpr int kDone = 0;
inline constexpr int kRefused = 1;   // The broker says no, or something was not possible.
inline constexpr int kWrongUse = 2;  // The command line is wrong, or no broker answers.

// Writes a line to the standard output, at once.
void say(const std::string& text);
// Writes a line to the standard error.
void inform(const std::string& text);
// Writes an error to the standard error, and returns the status.
int complain(int status, const std::string& text);
int complain(const CommandFailure& failure);
// For a command that has changed nothing: writes the reasons, and returns kRefused.
int refuse(const std::vector<std::string>& reasons);

}  // namespace tandemq
