#include "base/format.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/units.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {
namespace {

std::optional<std::int64_t> number(std::string_view digits) {
  return is_digits(digits) ? parse_number<std::int64_t>(digits) : std::nullopt;
}

// Converts a fraction of a second to milliseconds: ".5" is 500.
std::optional<std::int64_t> fraction_ms(std::string_view text) {
  if (text.empty()) return 0;
  if (text.front() != '.' || !is_digits(text.substr(1))) return std::nullopt;
  std::string digits(text.substr(1, 3));
  digits.resize(3, '0');
  return number(digits);
}

// Parses "2026-11-21T10:00:00", an optional fraction and a Z. Tables print a space for the T.
std::optional<Instant> parse_date(std::string_view text) {
  constexpr std::string_view kForm = "dddd-dd-ddTdd:dd:dd";
  if (text.size() <= kForm.size() || text.back() != 'Z') return std::nullopt;
  for (std::size_t i = 0; i < kForm.size(); ++i) {
    const bool fits = kForm[i] == 'd' ? is_digits(text.substr(i, 1))
                                      : text[i] == kForm[i] || (kForm[i] == 'T' && text[i] == ' ');
    if (!fits) return std::nullopt;
  }
  const auto part = [&](std::size_t at, std::size_t size) {
    return number(text.substr(at, size)).value_or(0);
  };
  const auto fraction = fraction_ms(text.substr(kForm.size(), text.size() - kForm.size() - 1));
  const std::chrono::year_month_day day{std::chrono::year(static_cast<int>(part(0, 4))),
                                        std::chrono::month(static_cast<unsigned>(part(5, 2))),
                                        std::chrono::day(static_cast<unsigned>(part(8, 2)))};
  const std::int64_t hour = part(11, 2);
  const std::int64_t minute = part(14, 2);
  const std::int64_t second = part(17, 2);
  if (!day.ok() || hour > 23 || minute > 59 || second > 59 || !fraction) return std::nullopt;
  const std::int64_t days = std::chrono::sys_days(day).time_since_epoch().count();
  return Instant{(((days * 24 + hour) * 60 + minute) * 60 + second) * 1000 + *fraction};
}

}  // namespace

std::string format_count(std::uint64_t count) {
  std::string text = std::to_string(count);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

std::string format_bytes(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 5> kUnits = {"B", "KB", "MB", "GB", "TB"};
  std::uint64_t tenths = bytes * 10;
  std::size_t unit = 0;
  for (; tenths >= 10'240 && unit + 1 < kUnits.size(); ++unit) tenths /= 1'024;
  if (unit == 0 || tenths >= 1'000) return fmt::format("{} {}", tenths / 10, kUnits[unit]);
  return fmt::format("{}.{} {}", tenths / 10, tenths % 10, kUnits[unit]);
}

std::string format_duration(Milliseconds duration) {
  const std::int64_t seconds = std::max<std::int64_t>(duration.count(), 0) / 1'000;
  const std::int64_t minutes = seconds / 60;
  const std::int64_t hours = minutes / 60;
  if (hours >= 24) return fmt::format("{} d {} h", hours / 24, hours % 24);
  if (hours > 0) return fmt::format("{} h {} min", hours, minutes % 60);
  if (minutes > 0) return fmt::format("{} min {} s", minutes, seconds % 60);
  return fmt::format("{} s", seconds);
}

std::string format_duration_roughly(Milliseconds duration, int count_min) {
  const auto seconds = static_cast<std::uint64_t>(duration / 1s);
  if (duration >= count_min * 24h) return plural(seconds / 86'400, "day");
  if (duration >= count_min * 1h) return plural(seconds / 3'600, "hour");
  if (duration >= count_min * 1min) return plural(seconds / 60, "minute");
  return duration >= 1s ? plural(seconds, "second") : "less than a second";
}

std::string format_time(Instant at) {
  std::string text = format_rfc3339(at);
  text[text.find('T')] = ' ';
  return text.erase(text.find('.')) + 'Z';
}

std::string format_rfc3339(Instant at) {
  const std::chrono::sys_time<Milliseconds> time{Milliseconds(at.ms)};
  const auto day = std::chrono::floor<Days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

Result<Instant> parse_time(std::string_view text) {
  const auto date = parse_date(text);
  if (date) return *date;
  if (const auto ms = number(text)) return Instant{*ms};
  return failure(
      "'{}' is not a time: write it as 2026-11-21T10:00:00Z, in UTC, or in milliseconds since "
      "1970.",
      text);
}

Result<Milliseconds> parse_age(std::string_view text) {
  constexpr std::uint64_t kMost = 1'000'000'000;  // Even as weeks, this fits into an Instant.
  const auto age_ms = parse_duration_in(1ms, text);
  if (age_ms && !is_digits(text) && leading_number<std::uint64_t>(text).value_or(0) <= kMost)
    return Milliseconds(*age_ms);
  return failure("'{}' is not an age: write a number and s, m, h, d or w, such as 7d.", text);
}

}  // namespace tandemq
