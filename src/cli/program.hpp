// The top level of tandemqctl. It is apart from main.cpp, which belongs to no compile unit and
// would need several seconds for the same headers. Used by the main thread.
#pragma once

namespace tandemq {

// Runs the command line, and returns the exit status. `components` is the program's kComponents.
int run_tandemqctl(int argc, char** argv, const char* components);

}  // namespace tandemq
