#include "sink/sink_row.hpp"

#include "base/json.hpp"
#include "mqtt/identity.hpp"
#include "sink/sink_json.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

namespace tandemq {
namespace {

template <class Number>
bool take_number(std::string_view& text, Number& number) {
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || last == end || *last != ' ') return false;
  text.remove_prefix(static_cast<std::size_t>(last - text.data()) + 1);
  return true;
}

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
  // The last one is that of the broker; a publisher may have sent others.
  const auto found = std::find_if(list.rbegin(), list.rend(), [](const mqtt::Property& one) {
    return one.id == mqtt::PropertyId::user_property && one.text == mqtt::kIdentityProperty;
  });
  if (found == list.rend()) return std::nullopt;
  SinkRow row;
  std::string_view identity = found->value;
  if (!take_number(identity, row.time_ms) || !take_number(identity, row.id)) return std::nullopt;
  row.cluster = identity;
  // Only the broker can put a property after the identity.
  for (auto later = found.base(); later != list.end(); ++later) {
    const std::string& time = later->value;
    if (later->text == mqtt::kPublishedProperty)
      std::from_chars(time.data(), time.data() + time.size(), row.time_ms);
  }
  row.packet_id = message.packet_id;
  row.topic = std::move(message.topic);
  row.payload = std::move(message.payload);
  read_payload(row);
  return row;
}

}  // namespace tandemq
