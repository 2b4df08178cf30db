// Describes the terminal and its user, and reads passwords. Used by the main thread.
#pragma once

#include "base/result.hpp"
#include "base/wrap.hpp"

#include <string>

namespace tandemq {

// Returns the terminal's width and whether it shows colours. A file or a pipe has width 0 and no
// colours. Honours NO_COLOR and TERM=dumb.
Screen stdout_screen();
// Returns the name of the user, or under sudo that of the user who ran sudo.
std::string login_name();
// Returns whether a person can see a question and answer it.
bool is_interactive();
// Prints the question, and returns whether the answer is yes.
bool user_confirms(const std::string& question);
// Reads an existing passphrase: without echo from a terminal, or else from the standard input.
std::string read_passphrase();
// Reads a new password: twice and without echo from a terminal, otherwise the first line of the
// standard input. Fails if it is empty, or if the two differ.
Result<std::string> read_password();

}  // namespace tandemq
