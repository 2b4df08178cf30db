// Converts times, durations, sizes and counts to the text that operators read, and parses the times
// that they type. All times are in UTC. Pure.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace tandemq {

// Formats a number with commas between the thousands: "1,234,567".
std::string format_count(std::uint64_t count);
// Formats a size in the largest unit that fits, in powers of 1024, rounded down: "1.5 MB".
std::string format_bytes(std::uint64_t bytes);
// Formats a duration in its two largest units, rounded down: "3 h 12 min". Negative is "0 s".
std::string format_duration(Milliseconds duration);
// Formats a duration in the largest unit of which there are at least `count_min`, rounded down: "12
// days", or "less than a second".
std::string format_duration_roughly(Milliseconds duration, int count_min = 1);
// Formats a time in UTC, to the second: "2026-11-21 10:00:00Z".
std::string format_time(Instant at);
// Formats a time in UTC, to the millisecond: "2026-11-21T10:00:00.000Z".
std::string format_rfc3339(Instant at);

// Parses the output of format_time() or format_rfc3339(), with any fraction of a second or none, or
// a number of milliseconds since 1970. The error quotes the text.
Result<Instant> parse_time(std::string_view text);
// Parses a duration such as "90s", "15m", "12h", "7d" or "2w". The error quotes the text.
Result<Milliseconds> parse_age(std::string_view text);

}  // namespace tandemq
