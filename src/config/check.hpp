// Validates the rules that a single row of the option table cannot express: those that involve
// several settings or the syntax of a text. Pure; any thread. files.hpp checks the files.
#pragma once

#include "config/finding.hpp"

#include <vector>

namespace tandemq {

struct Config;

// Returns all errors and warnings about the configuration; none if it is fine.
std::vector<Finding> check_config(const Config& config);

}  // namespace tandemq
