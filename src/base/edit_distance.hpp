// The Levenshtein distance of two texts, for "did you mean" suggestions. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace tandemq {

// Returns the number of bytes to insert, delete or replace in order to turn `a` into `b`.
std::size_t edit_distance(std::string_view a, std::string_view b);

}  // namespace tandemq
