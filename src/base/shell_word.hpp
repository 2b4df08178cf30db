// Quotes names for commands that an operator copies into a shell. Clients choose their own ids and
// topics, so the shell must never interpret a name. A message puts such a command at its end, after
// a colon, and without quotes around it, which would cancel the inner quotes. Pure.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

// Returns `text` as one shell word, quoted only if necessary. Use it for VALUE in --option=VALUE.
std::string shell_word(std::string_view text);
// Returns `text` as the last argument of a command, after "--" if it looks like an option.
std::string shell_argument(std::string_view text);

}  // namespace tandemq
