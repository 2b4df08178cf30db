// Splits a command setting, such as failover.fence_command, into a program and its arguments. Any
// thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Splits the text at spaces and tabs. Fails if it contains shell syntax, or if the first word is
// not the absolute path of an executable file.
Result<std::vector<std::string>> parse_command(const std::string& text);
// Does the same for the setting `key`, and begins the error with the key. Returns no words for an
// empty text.
Result<std::vector<std::string>> parse_command(std::string_view key, const std::string& text);

}  // namespace tandemq
