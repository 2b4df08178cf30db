#include "sink/sink_row.hpp"

#include "base/json.hpp"
#include "base/text.hpp"
#include "mqtt/identity.hpp"
#include "sink/sink_json.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

void read_payload(SinkRow& row) {
  row.json = storable_json(row.payload);
  if (row.json.empty() || row.json.find_first_of("{[\"") != std::string::npos) return;
  const auto scalar = parse_json(row.json);
  if (scalar && scalar->is_number()) row.value = scalar->get<double>();
  if (scalar && scalar->is_boolean()) row.value = scalar->get<bool>() ? 1 : 0;
}

}  // namespace

std::optional<SinkRow> make_row(mqtt::Publish&& message) {
  const auto& list = message.properties.list();
  // The last identity is the broker's; earlier ones may come from the publisher.
  const auto found = std::find_if(list.rbegin(), list.rend(), [](const mqtt::Property& one) {
    return one.id == mqtt::PropertyId::user_property && one.text == mqtt::kIdentityProperty;
  });
  if (found == list.rend()) return std::nullopt;
  std::string_view identity = found->value;
  const auto arrived_ms = parse_number<std::int64_t>(take_until(identity, ' '));
  const auto id = take_number<std::int64_t>(identity);
  if (!arrived_ms || !id || !identity.starts_with(' ')) return std::nullopt;
  SinkRow row;
  row.time_ms = *arrived_ms;
  row.id = *id;
  row.cluster = identity.substr(1);
  // Only the broker can put a property after the identity.
  for (auto later = found.base(); later != list.end(); ++later)
    if (later->text == mqtt::kPublishedProperty)
      row.time_ms = leading_number<std::int64_t>(later->value).value_or(row.time_ms);
  row.packet_id = message.packet_id;
  row.topic = std::move(message.topic);
  row.payload = std::move(message.payload);
  read_payload(row);
  return row;
}

}  // namespace tandemq
