// secret_values: hides the parts of a setting that may hold a password or a token. Pure.
#pragma once

#include <string>
#include <string_view>

namespace tandemq {

// Returns the value for display: a command without its arguments, and the URL of a service without
// its login, path and query. The values of all other settings are returned unchanged.
std::string without_secrets(std::string_view key, std::string_view value);
// Returns only the first word of a command, or of a line that could not be parsed.
std::string without_arguments(std::string_view text);
// Returns an error message without the USER:PASSWORD@HOST that it quotes, if any.
std::string without_login(std::string_view message);

}  // namespace tandemq
