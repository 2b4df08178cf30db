// serve: the life of the broker process, from reading the configuration to the last Node. Called by
// main(), whose thread becomes the core thread.
#pragma once

#include "daemon/arguments.hpp"

#include <string>

namespace tandemq {

// Runs one Node after another, and returns the exit status: 0 after a requested stop, or 1 if a
// Node cannot start.
int serve(const Arguments& arguments);

// Prints `text` to the standard error, and returns the exit status 1.
int report_failure(const std::string& text);

}  // namespace tandemq
