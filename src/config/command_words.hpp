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
// Splits `text`, the value of the setting `key`, into a program and its arguments. Returns no words
// for an empty text. Fails like the overload above, and begins the error with the key.
Result<std::vector<std::string>> parse_command(std::string_view key, const std::string& text);

}  // namespace tandemq
