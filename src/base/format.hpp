// Converts times, durations, sizes and counts to the text that operators read, and parses the times
// that they type. All times are in UTC. Pure.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

// Groups the digits: "1,234,567".
std::string format_count(std::uint64_t count);
// Uses the largest unit that fits, in powers of 1024, and rounds down: "1.5 MB", "256 MB".
std::string format_bytes(std::uint64_t bytes);
// Uses the two largest units, and rounds down to seconds: "3 h 12 min". Negative is "0 s".
std::string format_duration(Milliseconds duration);
// Uses the largest unit of which there are `count_min` or more, and rounds down: "12 days".
std::string format_duration_roughly(Milliseconds duration, int count_min = 1);
// Returns "2026-11-21 10:00:00Z".
std::string format_time(Instant at);
// Returns "2026-11-21T10:00:00.000Z".
std::string format_rfc3339(Instant at);

// Parses the output of format_time() or format_rfc3339(), with any fraction of a second or none, or
// a number of milliseconds since 1970. The error quotes the text.
Result<Instant> parse_time(std::string_view text);
// Parses "90s", "15m", "12h", "7d" or "2w". The error quotes the text.
Result<Milliseconds> parse_age(std::string_view text);

}  // namespace tandemq
