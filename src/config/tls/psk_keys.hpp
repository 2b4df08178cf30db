// Parses a file of pre-shared keys in the format of Mosquitto's psk_file: one IDENTITY:KEY per
// line, with the key in hexadecimal. Empty lines and lines that begin with # are ignored. Pure; any
// thread.
#pragma once

#include "base/result.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace tandemq {

// A shorter key is open to brute force (RFC 9257 section 6).
inline constexpr std::size_t kPskSizeRecommended = 16;
inline constexpr std::size_t kPskSizeMax = 64;

using PskKeys = std::map<std::string, std::string, std::less<>>;  // The binary keys by identity.

// Returns the keys. Fails if there are none, or with the number of the first invalid line.
Result<PskKeys> parse_psk_keys(std::string_view text);

}  // namespace tandemq
