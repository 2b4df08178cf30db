#include "sink/postgresql/sink_row.hpp"

#include "base/json.hpp"
#include "base/text.hpp"
#include "sink/postgresql/sink_json.hpp"

#include <charconv>
#include <cmath>
#include <utility>

namespace tandemq {
namespace {

// Parses a finite decimal number, also in the forms that JSON forbids: "+1", "01", ".5" and "5.".
std::optional<double> parse_reading(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, value);
  if (parsed.ec != std::errc() || parsed.ptr != end || !std::isfinite(value)) return std::nullopt;
  return value;
}

std::optional<double> reading_of(const Json& scalar) {
  if (scalar.is_number()) return scalar.get<double>();
  if (scalar.is_boolean()) return scalar.get<bool>() ? 1.0 : 0.0;
  return std::nullopt;
}

}  // namespace

SinkRow make_row(SinkMessage&& message) {
  SinkRow row{std::move(message), {}, {}};
  row.json = storable_json(row.payload);
  row.value = parse_reading(trim(payload_text(row.payload)));
  if (row.value || row.json.empty() || row.json.find_first_of("{[\"") != std::string::npos)
    return row;
  if (const auto scalar = parse_json(row.json)) row.value = reading_of(*scalar);
  return row;
}

void set_sparkplug_values(SinkRow& row, const Json& decoded) {
  row.json = storable_json(json_text(decoded));
  const Json& metrics = decoded.at("metrics");
  if (metrics.size() == 1 && metrics.front().contains("value") && !decoded.contains("incomplete"))
    row.value = reading_of(metrics.front().at("value"));
}

}  // namespace tandemq
