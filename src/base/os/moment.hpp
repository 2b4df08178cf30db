// Parses the values of --since and --until in the time zone of this process. Any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"

#include <string_view>

namespace tandemq {

// Returns the wall time that `text` names, in one of these forms:
// - A day, a time of day, or both: "2027-01-01", "today", "yesterday 03:10", "03:10:05.250".
//   "Z", "UTC" or an offset such as "+01:00" may follow.
// - An age: "now", "2h", "-1h 30min", "2 hours ago".
// - Seconds since 1970 after an "@", or milliseconds without it.
// A time of day that is still to come means yesterday, unless that would be before `earliest`. The
// error quotes the text.
Result<Instant> parse_moment(std::string_view text, Instant now, Instant earliest = {});

}  // namespace tandemq
