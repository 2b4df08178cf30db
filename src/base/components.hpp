// The third-party libraries in this program, for `--version --verbose`.
#pragma once

namespace tandemq {

// One line for each library, with its version and licence. `packaging/components` generates the
// definition for each program, so only a main.cpp may use it.
extern const char* const kComponents;

}  // namespace tandemq
