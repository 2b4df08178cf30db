#include "broker/sparkplug/sparkplug_payload.hpp"

#include "base/json.hpp"
#include "mqtt/topic/sparkplug_fields.hpp"

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

namespace tandemq {
namespace {

using WireType = protozero::pbf_wire_type;

std::optional<std::uint64_t> bd_seq_in(protozero::pbf_reader metric) {
  bool is_bd_seq = false;
  std::uint64_t value = 0;
  while (metric.next()) {
    const bool is_number = metric.tag() == spb::metric_int || metric.tag() == spb::metric_long;
    if (metric.tag() == spb::metric_name && metric.has_wire_type(WireType::length_delimited)) {
      is_bd_seq = metric.get_view() == protozero::data_view("bdSeq");
    } else if (is_number && metric.has_wire_type(WireType::varint)) {
      value = metric.get_uint64();
    } else {
      metric.skip();
    }
  }
  return is_bd_seq ? std::optional(value) : std::nullopt;
}

}  // namespace

std::optional<std::uint8_t> read_seq(std::string_view payload) try {
  protozero::pbf_reader fields(payload.data(), payload.size());
  if (!fields.next(spb::payload_seq, WireType::varint)) return std::nullopt;
  return static_cast<std::uint8_t>(fields.get_uint64());
} catch (const protozero::exception&) {
  return std::nullopt;
}

std::optional<std::uint64_t> read_bd_seq(std::string_view payload) try {
  protozero::pbf_reader fields(payload.data(), payload.size());
  while (fields.next(spb::payload_metrics, WireType::length_delimited))
    if (const auto value = bd_seq_in(fields.get_message())) return value;
  return std::nullopt;
} catch (const protozero::exception&) {
  return std::nullopt;
}

std::optional<bool> read_host_state(std::string_view payload) {
  constexpr std::size_t kStateBytesMax = 1'024;
  if (payload == "ONLINE" || payload == "OFFLINE") return payload == "ONLINE";
  if (payload.size() > kStateBytesMax) return std::nullopt;
  const Result<Json> state = parse_json(payload);
  if (!state || !state->contains("online") || !state->at("online").is_boolean())
    return std::nullopt;
  return state->at("online").get<bool>();
}

std::string rebirth_request(Instant now) {
  std::string payload;
  protozero::pbf_writer fields(payload);
  fields.add_uint64(spb::payload_timestamp, static_cast<std::uint64_t>(now.ms));
  protozero::pbf_writer metric(fields, spb::payload_metrics);
  metric.add_string(spb::metric_name, kRebirthMetric.data(), kRebirthMetric.size());
  metric.add_uint64(spb::metric_timestamp, static_cast<std::uint64_t>(now.ms));
  metric.add_uint32(spb::metric_type, spb::type_boolean);
  metric.add_bool(spb::metric_boolean, true);
  metric.commit();
  return payload;
}

}  // namespace tandemq
