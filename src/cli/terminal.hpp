// terminal: how wide the terminal is that the standard output goes to, and whether it has colours.
#pragma once

#include "base/wrap.hpp"

namespace tandemq {

// Nothing for a file or a pipe. NO_COLOR and TERM=dumb switch colours off.
Screen screen_of_output();

}  // namespace tandemq
