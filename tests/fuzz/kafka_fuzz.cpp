// Feeds tandemq-kafka the bytes that it does not control: positions, records and settings. It also
// feeds a standby the reports of sinks. The first byte of the input chooses the parser.
#include "base/ensure.hpp"
#include "base/os/descriptor.hpp"
#include "base/os/standby_report.hpp"
#include "base/text.hpp"
#include "mqtt/decode.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/identity.hpp"
#include "mqtt/topic/name.hpp"
#include "sink/kafka/exporter.hpp"
#include "sink/kafka/importer.hpp"
#include "sink/kafka/kafka_settings.hpp"
#include "sink/kafka/record.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <sys/socket.h>

namespace tandemq::kafka {
namespace {

void check_export_position(std::string_view bytes) {
  const auto position = decode_position(bytes);
  if (!position) return;
  ENSURE(position->size() <= kExportPositionMax, "a position is bounded");
  ENSURE(decode_position(encode_position(*position)) == position, "a position is read as written");
}

void check_import_position(std::string_view text) {
  const auto position = parse_position(text);
  if (!position) return;
  ENSURE(packet_id_of(position->from) != 0 && packet_id_of(position->to + kImportWindow) != 0,
         "the offsets of a position give packet ids");
  ENSURE(parse_position(format_position(*position)) == position, "a position is read as written");
}

// Parses KEY|VALUE|NAME=VALUE|NAME=VALUE... A '*' at the end of the key or of a header's value
// makes it longer than a string of MQTT may be.
Record record_of(std::string_view text) {
  const auto stretched = [](std::string_view field) {
    return std::string(field).append(field.ends_with('*') ? UINT16_MAX : 0, 'x');
  };
  Record record;
  if (const std::string_view key = take_until(text, '|'); !key.empty()) record.key = stretched(key);
  record.value = take_until(text, '|');
  while (!text.empty()) {
    std::string_view value = take_until(text, '|');
    const std::string_view name = take_until(value, '=');
    record.headers.push_back({std::string(name), stretched(value)});
  }
  return record;
}

void check_publish(const Record& record, std::string_view mqtt_topic) {
  auto publish = to_publish(record, mqtt_topic);
  if (!publish) return;
  ENSURE(is_valid_name(publish->topic) && !is_reserved(publish->topic), "the topic is allowed");
  ENSURE(publish->payload == record.value, "the payload is unchanged");
  for (const mqtt::Property& property : publish->properties.list())
    ENSURE(property.id != mqtt::PropertyId::user_property ||
               (property.text != mqtt::kPositionProperty && property.text != mqtt::kReportProperty),
           "a record cannot pose as a position or a report");
  publish->qos = mqtt::QoS::exactly_once;
  publish->packet_id = 1;
  std::string bytes;
  mqtt::encode(*publish, mqtt::Version::v5, bytes);
  const auto again = mqtt::decode(bytes, mqtt::Version::v5);
  ENSURE(again && std::get<mqtt::Publish>(*again) == *publish, "the broker accepts the PUBLISH");
}

// Each line is a record.
void check_records(std::string_view text) {
  PartJoiner joiner;
  for (const std::size_t size = text.size(); !text.empty();) {
    const auto whole = joiner.add(record_of(take_until(text, '\n')));
    if (!whole) continue;
    ENSURE(whole->value.size() <= size, "no part is joined twice");
    for (const char* const topic : {"{key}", "orders/{key}/new", "orders"})
      check_publish(*whole, topic);
  }
}

void check_settings(std::string_view text) {
  const auto settings = parse_settings(text, "kafka.conf");
  if (!settings) return;
  ENSURE(!names_of(*settings, "north")->id.empty(), "valid settings give names");
  for (const std::string& filter : settings->session.topics)
    ENSURE(is_valid_filter(filter), "the filters are valid");
  for (const InRoute& route : settings->in) {
    const Record record = record_of("a/b|value");
    check_publish(record, route.mqtt_topic);
    if (const auto publish = to_publish(record, route.mqtt_topic))
      for (const OutRoute& out : settings->out)
        ENSURE(!intersection(out.filter, publish->topic), "no record goes back to Kafka");
  }
}

void check_client_properties(std::string_view text) {
  for (const auto& property : parse_properties(text, "kafka.properties").value_or(Properties()))
    ENSURE(
        !property.first.empty() && property.first != "transactional.id" && property.first != "acks",
        "the settings that the guarantees depend on stay fixed");
}

void check_standby_report(std::string_view bytes) {
  std::array<int, 2> ends{};
  const int made = ::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, ends.data());
  ENSURE(made == 0, "there is a pair of sockets");
  const Descriptor sender(ends[0]);
  const Descriptor receiver(ends[1]);
  bytes = bytes.substr(0, 4'096);
  static_cast<void>(::send(sender.number(), bytes.data(), bytes.size(), 0));
  const auto received = receive_standby_report(receiver);
  ENSURE(received && received->uid == UINT32_MAX, "a datagram cannot name its sender");
  ENSURE(received->report.client_id.size() <= 160 && received->report.problem.size() <= 512,
         "a report is bounded");
}

// The digits 0 to 5 choose these in order.
constexpr std::array kChecks = {check_export_position,   check_import_position,
                                check_records,           check_settings,
                                check_client_properties, check_standby_report};

}  // namespace
}  // namespace tandemq::kafka

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using tandemq::kafka::kChecks;
  if (size == 0) return 0;
  kChecks[data[0] % kChecks.size()]({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
