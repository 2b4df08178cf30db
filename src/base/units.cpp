#include "base/units.hpp"

#include "base/text.hpp"

#include <span>
#include <string>

namespace tandemq {
namespace {

struct UnitFactor {
  std::string_view symbol;
  std::uint64_t factor;
};
constexpr UnitFactor kBytesPerUnit[] = {
    {"", 1}, {"k", 1ULL << 10U}, {"m", 1ULL << 20U}, {"g", 1ULL << 30U}, {"t", 1ULL << 40U}};
constexpr UnitFactor kMillisecondsPerUnit[] = {
    {"ms", 1},        {"s", 1'000},      {"m", 60'000},     {"min", 60'000},
    {"h", 3'600'000}, {"d", 86'400'000}, {"w", 604'800'000}};

// MQTT counts every expiry interval in seconds.
constexpr TimeUnit kNamedTimeUnits[] = {{"_ms", 1ms, "milliseconds"},
                                        {"_s", 1s, "seconds"},
                                        {"expiry", 1s, "seconds"},
                                        {"minutes", 1min, "minutes"},
                                        {"days", Days(1), "days"}};

// Returns the number times the factor of its unit, or nothing for another unit or an overflow.
std::optional<std::uint64_t> parse_with_unit(std::string_view text,
                                             std::span<const UnitFactor> units) {
  const auto count = take_number<std::uint64_t>(text);
  if (!count) return std::nullopt;
  for (const UnitFactor& unit : units)
    if (unit.symbol == text && *count <= UINT64_MAX / unit.factor) return *count * unit.factor;
  return std::nullopt;
}

}  // namespace

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const std::string lower = to_lower(text);
  std::string_view size = lower;
  if (size.ends_with("ib") && !is_digits(size.substr(0, size.size() - 2)))
    size.remove_suffix(2);
  else if (size.ends_with('b'))
    size.remove_suffix(1);
  return parse_with_unit(size, kBytesPerUnit);
}

std::optional<std::uint64_t> parse_duration_in(Milliseconds unit, std::string_view text) {
  if (is_digits(text)) return parse_number<std::uint64_t>(text);
  const auto total_ms = parse_with_unit(text, kMillisecondsPerUnit);
  const auto unit_ms = static_cast<std::uint64_t>(unit.count());
  if (!total_ms || *total_ms % unit_ms != 0) return std::nullopt;
  return *total_ms / unit_ms;
}

const TimeUnit* time_unit_of(std::string_view name) {
  if (name.ends_with("_per_s")) return nullptr;  // The value is a rate.
  for (const TimeUnit& unit : kNamedTimeUnits)
    if (name.ends_with(unit.ending)) return &unit;
  return nullptr;
}

std::optional<std::uint64_t> parse_named_number(std::string_view name, std::string_view text) {
  const TimeUnit* const unit = time_unit_of(name);
  return unit != nullptr ? parse_duration_in(unit->length, text)
                         : parse_number<std::uint64_t>(text);
}

}  // namespace tandemq
