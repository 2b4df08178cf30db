// The rules that check one file at a time: lengths, the form of a header, and constructs that are
// not allowed. Each function is pure and returns its findings.
#pragma once

#include "tests/tidy/source.hpp"

namespace tandemq::tidy {

// File 1,000 lines, function 70 lines, line 100 characters.
Findings check_limits(const Source& source);

// #pragma once and a comment at the top.
Findings check_header(const Source& source);

// Finds constructs that no file may have: exceptions, coroutines and notes about future work.
Findings check_words(const Source& source);

// Finds uses of the clock, sockets, threads, the disk, the environment or randomness.
Findings check_pure(const Source& source);

// Finds sleeps, which only the e2e tests and the benchmarks may use.
Findings check_test(const Source& source);

}  // namespace tandemq::tidy
