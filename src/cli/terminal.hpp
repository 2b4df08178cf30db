// The terminal that the standard output goes to, and the person who uses it.
#pragma once

#include "base/wrap.hpp"

#include <string>

namespace tandemq {

// Returns the width and the colours; none for a file or a pipe. Honours NO_COLOR and TERM=dumb.
Screen stdout_screen();
// Returns the name of the user, or under sudo that of the user who ran sudo.
std::string login_name();

}  // namespace tandemq
