#include "sink/kafka/record.hpp"

#include "base/excerpt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "mqtt/identity.hpp"
#include "mqtt/topic/name.hpp"
#include "sink/kafka/kafka_settings.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace tandemq::kafka {
namespace {

using mqtt::PropertyId;

struct PropertyHeader {
  PropertyId id;
  std::string_view name;
};
constexpr std::array kPropertyHeaders = {
    PropertyHeader{PropertyId::content_type, "content-type"},
    PropertyHeader{PropertyId::response_topic, "mqtt-response-topic"},
    PropertyHeader{PropertyId::correlation_data, "mqtt-correlation-data"}};

constexpr std::string_view kPartHeader = "tandemq-part";  // "1/3" for the first of three.
constexpr std::string_view kErrorHeader = "tandemq-error";
constexpr std::size_t kPartBytes = 128U << 10U;  // For the value, and again for the headers.

bool is_mqtt_string(std::string_view text) {
  return text.size() <= UINT16_MAX && is_mqtt_utf8(text);
}

// The broker ends the connection over an invalid or repeated property, so none may be added.
void add_property(mqtt::Properties& properties, const Header& header) {
  const auto known = std::ranges::find(kPropertyHeaders, header.name, &PropertyHeader::name);
  if (known == kPropertyHeaders.end()) {
    const bool is_command =
        header.name == mqtt::kPositionProperty || header.name == mqtt::kReportProperty;
    if (!is_command && is_mqtt_string(header.name) && is_mqtt_string(header.value))
      properties.add_user(header.name, header.value);
    return;
  }
  const bool is_valid = known->id == PropertyId::correlation_data
                            ? header.value.size() <= UINT16_MAX
                            : is_mqtt_string(header.value);
  if (known->id == PropertyId::response_topic && !is_valid_name(header.value)) return;
  if (is_valid && properties.text(known->id) == nullptr) properties.add(known->id, header.value);
}

}  // namespace

void for_each_header(
    const SinkMessage& message, std::string_view site,
    const std::function<void(std::string_view name, std::string_view value)>& add) {
  for (const mqtt::Property& one : message.properties.list()) {
    if (one.id == PropertyId::user_property) {
      // Readers trust these names, so a publisher must not set them.
      if (!one.text.starts_with("tandemq-")) add(one.text, one.value);
    } else if (const auto known = std::ranges::find(kPropertyHeaders, one.id, &PropertyHeader::id);
               known != kPropertyHeaders.end()) {
      add(known->name, one.text);
    }
  }
  fmt::memory_buffer identity;
  fmt::format_to(std::back_inserter(identity), "{} {} {}", message.arrived_ms, message.id, site);
  add(mqtt::kIdentityProperty, {identity.data(), identity.size()});
}

Result<mqtt::Publish> to_publish(const Record& record, std::string_view mqtt_topic) {
  mqtt::Publish packet;
  packet.topic = mqtt_topic;
  if (const std::size_t key = mqtt_topic.find(kKeyPlaceholder); key != std::string_view::npos) {
    if (record.key.value_or("").empty()) return failure("it has no key");
    packet.topic.replace(key, kKeyPlaceholder.size(), *record.key);
    if (!is_mqtt_utf8(packet.topic) || !is_valid_name(packet.topic) || is_reserved(packet.topic))
      return failure("its key '{}' gives no valid MQTT topic", sanitize(excerpt(*record.key, 80)));
  }
  packet.payload = record.value;
  for (const Header& header : record.headers) add_property(packet.properties, header);
  return packet;
}

std::vector<Record> split_refused(const SinkMessage& message, std::string_view site,
                                  std::string_view reason) {
  std::vector<Record> parts(1);
  std::size_t header_bytes = 0;
  for_each_header(message, site, [&](std::string_view name, std::string_view value) {
    if (header_bytes >= kPartBytes) parts.emplace_back(), header_bytes = 0;
    parts.back().headers.push_back({std::string(name), std::string(value)});
    header_bytes += name.size() + value.size() + 2;
  });
  parts.resize(std::max(parts.size(), (message.payload.size() + kPartBytes - 1) / kPartBytes));
  std::string_view rest = message.payload;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    Record& part = parts[i];
    part.key = message.topic;
    part.value = rest.substr(0, kPartBytes);
    rest.remove_prefix(part.value.size());
    part.headers.push_back({std::string(kErrorHeader), std::string(reason)});
    part.headers.push_back({std::string(kPartHeader), fmt::format("{}/{}", i + 1, parts.size())});
  }
  return parts;
}

std::optional<Record> PartJoiner::add(Record&& record) {
  if (record.headers.empty() || record.headers.back().name != kPartHeader) return std::move(record);
  const std::string part = std::move(record.headers.back().value);
  std::string_view count = part;
  const std::string_view number = take_until(count, '/');
  record.headers.pop_back();
  std::erase_if(record.headers, [](const Header& one) { return one.name == kErrorHeader; });
  if (number == "1") {
    whole_ = std::move(record);
  } else if (whole_) {
    whole_->value += record.value;
    std::ranges::move(record.headers, std::back_inserter(whole_->headers));
  }
  if (number != count) return std::nullopt;
  return std::exchange(whole_, std::nullopt);
}

}  // namespace tandemq::kafka
