// Includes spdlog's logger. All parts of a node share one; any thread.
#pragma once

#include <spdlog/logger.h>

// Instantiated by log_format.cpp: it formats values of all types and takes 4 s to compile.
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                                   fmt::format_args, fmt::detail::locale_ref);
