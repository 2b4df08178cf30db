// Declares fmt::format() through the smallest header that has it. That was fmt/core.h until fmt 11,
// which added fmt/base.h and moved the function to fmt/format.h.
#pragma once

#if __has_include(<fmt/base.h>)
#include <fmt/format.h>
#else
#include <fmt/core.h>
#endif
