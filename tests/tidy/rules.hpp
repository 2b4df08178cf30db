// The rules that check one file at a time: lengths, the form of a header, and constructs that are
// not allowed. Each function is pure and returns its findings.
#pragma once

#include "tests/tidy/source.hpp"

namespace tandemq::tidy {

// File 500 lines, function 70 lines, line 100 characters.
Findings check_limits(const Source& source);

// #pragma once and a comment at the top.
Findings check_header(const Source& source);

// What no file does: throw, coroutines, notes to do something later.
Findings check_words(const Source& source);

// What no pure file names: clock, socket, thread, disk, environment, randomness.
Findings check_pure(const Source& source);

// What no test outside e2e and bench does: sleep.
Findings check_test(const Source& source);

}  // namespace tandemq::tidy
