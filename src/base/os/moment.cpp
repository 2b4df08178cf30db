#include "base/os/moment.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>

namespace tandemq {
namespace {

constexpr std::size_t kIsoDateSize = 10;             // "2027-01-01"
constexpr Instant kLastMoment{253'402'300'799'999};  // The end of the year 9999.

// Parses "03:10", "3:10:05" or "03:10:05.250" as the time since midnight.
std::optional<Milliseconds> parse_time_of_day(std::string_view text) {
  const auto time = parse_time(fmt::format("1970-01-01T{}{}{}Z", text.find(':') == 1 ? "0" : "",
                                           text, std::ranges::count(text, ':') == 1 ? ":00" : ""));
  return time ? std::optional(*time - Instant{}) : std::nullopt;
}

// Parses "1798843200" or "1798843200.123".
std::optional<Instant> parse_epoch_seconds(std::string_view text) {
  const auto seconds = take_number<std::uint32_t>(text);
  const auto fraction = parse_time_of_day(fmt::format("00:00:00{}", text));
  if (!seconds || !fraction) return std::nullopt;
  return Instant{} + Seconds(*seconds) + *fraction;
}

std::optional<Instant> parse_time_ago(std::string_view text, Instant now) {
  constexpr std::string_view kUnits =
      " s sec secs second seconds m min mins minute minutes h hr hrs hour hours"
      " d day days w week weeks ";
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.ends_with(" ago")) text = text.substr(0, text.rfind(' '));
  do {
    const auto count = take_number<std::uint32_t>(text);
    const std::string_view unit = text.substr(0, text.find_first_of("0123456789"));
    text.remove_prefix(unit.size());
    if (!count || kUnits.find(fmt::format(" {} ", trim(unit))) == kUnits.npos) return std::nullopt;
    const auto age = parse_age(fmt::format("{}{}", *count, trim(unit).front()));
    if (!age) return std::nullopt;
    now = std::max(now - *age, Instant{});
  } while (!text.empty());
  return now;
}

// Removes a time zone from the end of `text`, and returns its offset from UTC.
std::optional<Milliseconds> take_time_zone(std::string_view& text) {
  const std::size_t start =
      std::min(text.find_first_of("zu"), text.find_first_of("+-", text.find(':')));
  if (start == text.npos) return std::nullopt;
  const std::string_view zone = text.substr(start);
  std::optional<Milliseconds> offset;
  if (zone == "z" || zone == "utc") offset = 0ms;
  if (zone.front() == '+' || zone.front() == '-') offset = parse_time_of_day(zone.substr(1));
  if (!offset) return std::nullopt;
  text = trim(text.substr(0, start));
  return zone.front() == '-' ? -*offset : *offset;
}

Milliseconds local_offset_at(Instant at) {
  const std::time_t seconds = at.ms / 1'000;
  std::tm fields{};
  ::localtime_r(&seconds, &fields);
  return Seconds(fields.tm_gmtoff);
}

// Converts a reading of the local clock. A reading that occurs twice means its first occurrence.
Instant from_local_clock(Instant reading) {
  const Milliseconds before = local_offset_at(reading - Days(1));
  return reading - local_offset_at(reading - before);
}

std::optional<Instant> parse_calendar_time(std::string_view text, Instant now, Instant earliest) {
  const std::optional<Milliseconds> zone = take_time_zone(text);
  const auto in_utc = [zone](Instant at) { return zone ? at - *zone : from_local_clock(at); };
  const Instant reading = now + zone.value_or(local_offset_at(now));
  Instant day = Instant{} + std::chrono::floor<Days>(reading - Instant{});
  if (const auto time = parse_time_of_day(text)) {
    const Instant today = in_utc(day + *time);
    const Instant yesterday = in_utc(day - Days(1) + *time);
    return today > now && yesterday >= earliest ? yesterday : today;
  }
  if (const auto date = parse_time(fmt::format("{}T00:00:00Z", text.substr(0, kIsoDateSize)))) {
    day = *date;
    text.remove_prefix(kIsoDateSize);
    if (text.starts_with('t')) text.remove_prefix(1);
  } else if (const std::string_view word = take_word(text); word == "yesterday") {
    day = day - Days(1);
  } else if (word == "tomorrow") {
    day += Days(1);
  } else if (word != "today") {
    return std::nullopt;
  }
  const auto time = parse_time_of_day(text.empty() ? "00:00" : trim(text));
  return time ? std::optional(in_utc(day + *time)) : std::nullopt;
}

}  // namespace

Result<Instant> parse_moment(std::string_view text, Instant now, Instant earliest) {
  const std::string lower = to_lower(trim(text));
  if (lower == "now") return now;
  std::optional<Instant> moment = parse_time_ago(lower, now);
  if (const auto milliseconds = parse_time(lower)) moment = *milliseconds;
  if (lower.starts_with('@')) moment = parse_epoch_seconds(std::string_view(lower).substr(1));
  if (!moment) moment = parse_calendar_time(lower, now, earliest);
  if (moment) return std::clamp(*moment, Instant{}, kLastMoment);
  return failure(
      "'{}' is not a time: write 03:10, '2027-01-01 03:10', yesterday, an age such as 2h, or "
      "2027-01-01T03:10:00Z.",
      text);
}

}  // namespace tandemq
