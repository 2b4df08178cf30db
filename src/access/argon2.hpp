// argon2: the Argon2id hash (RFC 9106) of a password. The cost is written as in the reference
// implementation: "m=KIB,t=PASSES,p=LANES". Hashing is deliberately slow and needs a lot of memory,
// so never call it on a core or net thread.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::string_view kArgon2Version = "v=19";  // Version 1.3, the only one in use.

struct Argon2Cost {
  std::uint32_t memory_kib = 19'456;
  std::uint32_t passes = 2;
  std::uint32_t lanes = 1;
};

// Limits for the cost in a password file: a check takes at most about a second and 256 MB.
inline constexpr Argon2Cost kArgon2Max{262'144, 50, 16};

// Parses "m=KIB,t=PASSES,p=LANES". Fails if a value is out of range (see kArgon2Max).
Result<Argon2Cost> parse_argon2_cost(std::string_view text);
std::string text_of(const Argon2Cost& cost);
// Returns the hash, or "" if there is not enough memory. The cost must be within the limits, and
// the salt must have at least 8 bytes. A thread keeps the memory of its largest hash until it
// exits, because fresh pages cost more than the hash: measured with jemalloc, 77 ms instead of 21.
std::string argon2id(std::string_view password, std::string_view salt, const Argon2Cost& cost,
                     std::size_t hash_size);

}  // namespace tandemq
