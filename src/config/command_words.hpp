// command_words: the text of a setting that names a command, such as failover.fence_command, as a
// program and its arguments. Any thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// Blanks separate the words, and no shell reads them. The error says what is wrong with the text,
// without its key.
Result<std::vector<std::string>> parse_command(const std::string& text);
// Of the setting `key`, which may be empty: no words then. The error begins with the key.
Result<std::vector<std::string>> parse_command(std::string_view key, const std::string& text);

}  // namespace tandemq
