// Describes the terminal of the standard output, and its user. Used by the main thread.
#pragma once

#include "base/wrap.hpp"

#include <string>

namespace tandemq {

// Returns the terminal's width and whether it shows colours. A file or a pipe has width 0 and no
// colours. Honours NO_COLOR and TERM=dumb.
Screen stdout_screen();
// Returns the name of the user, or under sudo that of the user who ran sudo.
std::string login_name();

}  // namespace tandemq
