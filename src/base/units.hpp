// Parses the durations and sizes that operators write in settings, bridge files and command
// options: a whole number, followed directly by an optional unit. Pure.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace tandemq {

// Parses a size such as "1GB", and returns bytes. The units are B, K, M, G and T in either case.
// They are powers of 1024, also when written as KB or KiB. Returns nothing for any other text.
std::optional<std::uint64_t> parse_size(std::string_view text);

// Parses a duration in ms, s, m or min, h, d or w, and returns it as a count of `unit`, which a
// bare number is already. Returns nothing for any other text, or if the count would need rounding.
std::optional<std::uint64_t> parse_duration_in(Milliseconds unit, std::string_view text);

struct TimeUnit {
  std::string_view ending;  // The end of the name of a key or an option, such as "_ms".
  Milliseconds length;
  std::string_view plural;  // The word for messages, such as "milliseconds".
};
// Returns the unit that the name of a numeric key or option states, or null if it is no duration.
const TimeUnit* time_unit_of(std::string_view name);

// Parses the value of a numeric key or option: a duration if its name states a unit, or a count.
std::optional<std::uint64_t> parse_named_number(std::string_view name, std::string_view text);

}  // namespace tandemq
