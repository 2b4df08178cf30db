#include "mqtt/topic/sparkplug_decoder.hpp"

#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "mqtt/topic/sparkplug_fields.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include <protozero/pbf_reader.hpp>

namespace tandemq {
namespace spb {
namespace {

using Fields = protozero::pbf_reader;
using WireType = protozero::pbf_wire_type;

constexpr std::array kTypeNames = {"Unknown", "Int8",    "Int16",  "Int32",    "Int64",
                                   "UInt8",   "UInt16",  "UInt32", "UInt64",   "Float",
                                   "Double",  "Boolean", "String", "DateTime", "Text",
                                   "UUID",    "DataSet", "Bytes",  "File",     "Template"};
constexpr int kTemplateDepthMax = 16;
constexpr std::size_t kMetricBytes = 64;  // The rough sizes of a metric and an element in JSON.
constexpr std::size_t kElementBytes = 8;

// One field of a message. It has `bytes` if it is length-delimited, and otherwise `bits`.
struct Field {
  std::uint32_t number = 0;
  std::uint64_t bits = 0;
  std::string_view bytes;
};

struct Metric {
  std::string_view name;
  std::optional<std::uint64_t> alias;
  std::optional<std::uint64_t> timestamp;
  std::uint32_t type = type_unknown;
  bool is_historical = false;
  Field value;  // Its number is 0 if the value is null.
};

// Calls `use` with each field. For malformed input, protozero raises an exception.
void for_each_field(std::string_view message, const std::function<void(const Field&)>& use) {
  for (Fields fields(message.data(), message.size()); fields.next();) {
    Field field{fields.tag(), 0, {}};
    if (fields.has_wire_type(WireType::varint)) {
      field.bits = fields.get_uint64();
    } else if (fields.has_wire_type(WireType::fixed32)) {
      field.bits = fields.get_fixed32();
    } else if (fields.has_wire_type(WireType::fixed64)) {
      field.bits = fields.get_fixed64();
    } else {
      const protozero::data_view view = fields.get_view();
      field.bytes = std::string_view(view.data(), view.size());
    }
    use(field);
  }
}

Metric read_metric(std::string_view message) {
  Metric metric;
  bool is_null = false;
  for_each_field(message, [&](const Field& field) {
    if (field.number == metric_name) metric.name = field.bytes;
    if (field.number == metric_alias) metric.alias = field.bits;
    if (field.number == metric_timestamp) metric.timestamp = field.bits;
    if (field.number == metric_type) metric.type = static_cast<std::uint32_t>(field.bits);
    if (field.number == metric_is_historical) metric.is_historical = field.bits != 0;
    if (field.number == metric_is_null) is_null = field.bits != 0;
    if (field.number >= metric_int && field.number <= metric_template) metric.value = field;
  });
  if (is_null) metric.value = Field();
  return metric;
}

// Returns the type of the elements of an array type, or 0 for any other type.
std::uint32_t element_type(std::uint32_t type) {
  return type >= type_int8_array && type <= type_date_time_array ? type - type_int8_array + 1 : 0;
}

std::string type_name(std::uint32_t type) {
  if (element_type(type) != 0) return fmt::format("{}Array", kTypeNames.at(element_type(type)));
  return kTypeNames.at(type < kTypeNames.size() ? type : 0);
}

// Returns the size of a numeric type in bytes.
std::size_t width_of(std::uint32_t type) {
  if (type >= type_int8 && type <= type_uint64) return std::size_t{1} << ((type - 1) % 4);
  return type == type_float ? 4 : 8;
}

// Encoders extend the sign of a narrow type to 32 bits, to 64 bits, or not at all.
Json integer_json(std::uint64_t bits, std::uint32_t type) {
  const std::size_t unused = 64 - 8 * width_of(type);
  if (type >= type_int8 && type <= type_int64)
    return static_cast<std::int64_t>(bits << unused) >> unused;
  return (bits << unused) >> unused;
}

// A Float takes a detour through its shortest text, so that 0.1 does not become 0.10000000149.
Json real_json(std::uint64_t bits, bool is_float) {
  const auto single = std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  double value = is_float ? static_cast<double>(single) : std::bit_cast<double>(bits);
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  if (is_float) {
    const std::string text = fmt::format("{}", single);
    std::from_chars(text.data(), text.data() + text.size(), value);
  }
  return value;
}

Json scalar_json(const Field& value, std::uint32_t type) {
  switch (value.number) {
    case metric_int:
    case metric_long:
      return integer_json(value.bits, type);
    case metric_float:
    case metric_double:
      return real_json(value.bits, value.number == metric_float);
    case metric_boolean:
      return value.bits != 0;
    case metric_string:
      return std::string(value.bytes);
    case metric_bytes:
      return encode_base64(value.bytes);
    default:
      return nullptr;
  }
}

// Returns whether the metric is an integer of an unknown type that could be negative.
bool has_unknown_sign(const Metric& metric) {
  const auto bits = static_cast<unsigned>(std::bit_width(metric.value.bits));
  return metric.type == type_unknown && bits >= 8 && std::has_single_bit(bits) &&
         (metric.value.number == metric_int || metric.value.number == metric_long);
}

// Removes a little-endian number from the start of `bytes`, which must be long enough.
std::uint64_t take_little_endian(std::string_view& bytes, std::size_t width) {
  std::uint64_t bits = 0;
  for (std::size_t i = width; i-- > 0;) bits = bits << 8U | static_cast<unsigned char>(bytes[i]);
  bytes.remove_prefix(width);
  return bits;
}

// Converts one payload, and leaves out whatever exceeds the budget.
class Conversion {
 public:
  Conversion(const SparkplugDecoder::Birth& birth, std::size_t bytes_max)
      : birth_(birth), budget_(bytes_max) {}

  Json payload_json(std::string_view payload, bool is_cut);
  // Returns whether a metric has lacked its name or its type.
  [[nodiscard]] bool needs_birth() const { return needs_birth_; }

 private:
  // Takes `bytes` from the budget. Returns false if the result is full.
  bool spend(std::size_t bytes);
  Metric completed(Metric metric);
  void append_metric(Json& metrics, const Metric& metric, int depth);
  Json value_json(const Metric& metric, int depth);
  Json array_json(std::string_view bytes, std::uint32_t type);
  Json data_set_json(std::string_view message);

  const SparkplugDecoder::Birth& birth_;
  std::size_t budget_;
  bool is_incomplete_ = false;
  bool needs_birth_ = false;
};

bool Conversion::spend(std::size_t bytes) {
  const bool fits = bytes <= budget_;
  budget_ = fits ? budget_ - bytes : 0;
  is_incomplete_ |= !fits;
  return fits;
}

Json Conversion::payload_json(std::string_view payload, bool is_cut) {
  Json result = json_object(5);
  Json metrics = Json::array();
  try {
    for_each_field(payload, [&](const Field& field) {
      if (field.number == payload_timestamp) result["timestamp"] = field.bits;
      if (field.number == payload_seq) result["seq"] = field.bits;
      if (field.number == payload_uuid && spend(field.bytes.size())) result["uuid"] = field.bytes;
      if (field.number == payload_metrics)
        append_metric(metrics, completed(read_metric(field.bytes)), 0);
    });
  } catch (const protozero::exception&) {
    if (!is_cut) return nullptr;
  }
  if (result.empty() && metrics.empty()) return nullptr;
  result["metrics"] = std::move(metrics);
  if (is_cut || is_incomplete_) result["incomplete"] = true;
  return result;
}

Metric Conversion::completed(Metric metric) {
  if (budget_ == 0 || (!metric.name.empty() && metric.type != type_unknown)) return metric;
  needs_birth_ = true;
  if (metric.name.empty() && metric.alias && birth_.names.contains(*metric.alias))
    metric.name = birth_.names.at(*metric.alias);
  const auto declared = birth_.types.find(metric.name);
  if (metric.type == type_unknown && declared != birth_.types.end()) metric.type = declared->second;
  return metric;
}

void Conversion::append_metric(Json& metrics, const Metric& metric, int depth) {
  if (!spend(kMetricBytes + metric.name.size() + metric.value.bytes.size())) return;
  Json json = json_object(6);
  if (!metric.name.empty()) json["name"] = metric.name;
  if (metric.alias) json["alias"] = *metric.alias;
  if (metric.timestamp) json["timestamp"] = *metric.timestamp;
  if (metric.is_historical) json["historical"] = true;
  if (metric.type != type_unknown) json["type"] = type_name(metric.type);
  json[has_unknown_sign(metric) ? "raw" : "value"] = value_json(metric, depth);
  metrics.push_back(std::move(json));
}

Json Conversion::value_json(const Metric& metric, int depth) {
  const Field& value = metric.value;
  if (value.number == metric_bytes && element_type(metric.type) != 0)
    return array_json(value.bytes, element_type(metric.type));
  if (value.number == metric_data_set) return data_set_json(value.bytes);
  if (value.number != metric_template) return scalar_json(value, metric.type);
  Json members = Json::array();
  is_incomplete_ |= depth == kTemplateDepthMax;
  // A template has its metrics in the same field as a payload.
  for_each_field(value.bytes, [&](const Field& field) {
    if (field.number == payload_metrics && depth < kTemplateDepthMax)
      append_metric(members, read_metric(field.bytes), depth + 1);
  });
  return members;
}

Json Conversion::array_json(std::string_view bytes, std::uint32_t type) {
  Json elements = Json::array();
  if (type == type_boolean) {  // A count is followed by the bits, the highest one first.
    const std::uint64_t count = take_little_endian(bytes, std::min<std::size_t>(4, bytes.size()));
    for (std::size_t i = 0; i < count && i / 8 < bytes.size() && spend(kElementBytes); ++i)
      elements.push_back((static_cast<unsigned char>(bytes[i / 8]) & (0x80U >> (i % 8))) != 0);
    is_incomplete_ |= elements.size() < count;
    return elements;
  }
  const std::size_t width = type == type_string ? 1 : width_of(type);
  while (bytes.size() >= width && spend(kElementBytes)) {
    if (type == type_string) {
      elements.push_back(std::string(take_until(bytes, '\0')));
    } else if (type == type_float || type == type_double) {
      elements.push_back(real_json(take_little_endian(bytes, width), type == type_float));
    } else {
      elements.push_back(integer_json(take_little_endian(bytes, width), type));
    }
  }
  is_incomplete_ |= !bytes.empty();
  return elements;
}

Json Conversion::data_set_json(std::string_view message) {
  Json set{{"columns", Json::array()}, {"rows", Json::array()}};
  std::vector<std::uint32_t> types;
  for_each_field(message, [&](const Field& field) {
    if (field.number == set_columns && spend(kElementBytes))
      set["columns"].push_back(std::string(field.bytes));
    if (field.number != set_types) return;
    if (field.bytes.empty()) types.push_back(static_cast<std::uint32_t>(field.bits));
    for (const char packed : field.bytes) types.push_back(static_cast<unsigned char>(packed));
  });
  for_each_field(message, [&](const Field& row) {
    if (row.number != set_rows || !spend(kElementBytes)) return;
    Json cells = Json::array();
    for_each_field(row.bytes, [&](const Field& cell) {
      if (cell.number != row_cells || !spend(kElementBytes)) return;
      Field value;
      for_each_field(cell.bytes, [&value](const Field& field) { value = field; });
      value.number += metric_int - 1U;
      cells.push_back(scalar_json(value, cells.size() < types.size() ? types[cells.size()] : 0));
    });
    set["rows"].push_back(std::move(cells));
  });
  return set;
}

}  // namespace
}  // namespace spb

Result<Json> SparkplugDecoder::decode(std::string_view topic, std::string_view payload, bool is_cut,
                                      const FindBirth& find_birth) {
  const std::string_view certified = birth_of_certificate(topic);
  const SparkplugTopic parsed = parse_sparkplug(certified.empty() ? topic : certified);
  if (parsed.group.empty()) return Json();
  const std::string birth_topic =
      parsed.device.empty() ? parsed.node_topic("NBIRTH")
                            : fmt::format("{}/{}", parsed.node_topic("DBIRTH"), parsed.device);
  if (parsed.is_birth() && !is_cut) remember(birth_topic, payload);
  // An alias of two bytes can stand for a long name, so the growth needs a limit too.
  constexpr std::size_t kGrowthMax = 80;
  const std::size_t budget = std::min(bytes_max_, 4'096 + kGrowthMax * payload.size());
  if (!births_.contains(birth_topic)) {
    const Birth none{};
    spb::Conversion conversion(none, budget);
    Json result = conversion.payload_json(payload, is_cut);
    if (result.is_null() || !conversion.needs_birth()) return result;
    const Result<std::string> birth = find_birth(birth_topic);
    if (!birth) return tl::unexpected(birth.error());
    remember(birth_topic, *birth);
  }
  return spb::Conversion(births_.at(birth_topic), budget).payload_json(payload, is_cut);
}

void SparkplugDecoder::remember(const std::string& topic, std::string_view payload) {
  constexpr std::size_t kEntryBytes = 192;
  constexpr std::size_t kMetricsMax = 200'000;
  Birth& birth = births_[topic] = Birth();
  memory_ += kEntryBytes + topic.size();
  std::size_t count = 0;
  try {
    spb::for_each_field(payload, [&](const spb::Field& field) {
      if (field.number != spb::payload_metrics || ++count > kMetricsMax) return;
      const spb::Metric metric = spb::read_metric(field.bytes);
      if (metric.name.empty()) return;
      if (metric.alias) birth.names.emplace(*metric.alias, metric.name);
      birth.types.emplace(metric.name, metric.type);
      memory_ += kEntryBytes + 2 * metric.name.size();
    });
  } catch (const protozero::exception&) {
    birth = Birth();
  }
}

void SparkplugDecoder::forget_births() {
  births_.clear();
  memory_ = 0;
}

}  // namespace tandemq
