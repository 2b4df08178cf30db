// pair_code: what the operator types on the second machine, such as K7QF2-MXP94-TAH3Z: 75 random
// bits in the letters of Crockford's Base32, which has no two that look alike. Pure.
#pragma once

#include "base/result.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::size_t kPairCodeSize = 15;

std::string make_pair_code(const std::array<std::uint8_t, kPairCodeSize>& random);
// As it was made, whatever its case and dashes, with O for 0 and I or L for 1.
Result<std::string> parse_pair_code(std::string_view typed);

}  // namespace tandemq
