// The code that the operator types on the joining machine, such as K7QF2-MXP94-TAH3Z. It has 75
// random bits in Crockford's Base32, in which no two characters look alike. Pure.
#pragma once

#include "base/result.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::size_t kPairCodeSize = 15;

// Returns the code for these random bytes, of which it uses five bits each.
std::string make_pair_code(const std::array<std::uint8_t, kPairCodeSize>& random);
// Returns the canonical form of a typed code. Ignores case, dashes and spaces, and reads O as 0,
// and I or L as 1. Fails for any other text.
Result<std::string> parse_pair_code(std::string_view typed);

}  // namespace tandemq
