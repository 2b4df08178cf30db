#include "broker/messages/message_identity.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "broker/messages/sink_position.hpp"
#include "mqtt/identity.hpp"
#include "mqtt/via.hpp"
#include "storage/journal/replayed_message.hpp"

#include <algorithm>
#include <memory>

namespace tandemq {
namespace {

constexpr std::size_t kFiltersSentMax = 1'000;

std::uint32_t occurrences_in(const mqtt::Publish& event) {
  const std::string* const count = event.properties.user(mqtt::kCountProperty);
  return count == nullptr ? 1 : std::max(parse_number<std::uint32_t>(*count).value_or(1), 1U);
}

}  // namespace

bool asks_for_identity(const mqtt::Connect& packet) {
  return packet.properties.user(mqtt::kIdentityProperty) != nullptr;
}

void announce_identity(Step& step, const Connection& connection, mqtt::Properties& connack) {
  connack.add_user(mqtt::kIdentityProperty, step.context.policy.config.cluster_id);
  if (connection.sink) {
    connack.add_user(mqtt::kReportProperty, "1");
    announce_position(step, connection, connack);
  }
  std::size_t count = 0;
  for (const std::string& filter : step.state.session(connection.session)->filters) {
    if (++count > kFiltersSentMax) return;
    connack.add_user(mqtt::kFilterProperty, filter);
  }
}

MessageRef with_identity(const Message& message, const std::string& cluster) {
  auto copy = std::make_shared<Message>(message);
  const std::string value =
      fmt::format("{} {} {}", message.published_at.ms, number(first_id(message)), cluster);
  Writer writer(copy->forwarded);
  mqtt::write_property(
      writer, {mqtt::PropertyId::user_property, 0, std::string(mqtt::kIdentityProperty), value});
  // arrive() replaces the time that an untrusted bridge claims with the time of arrival. A time
  // after the arrival is from a wrong clock.
  const auto via = message.via ? mqtt::parse_via(*message.via) : std::nullopt;
  if (via && via->published_ms > 0 && via->published_ms < message.published_at.ms)
    mqtt::write_property(writer,
                         {mqtt::PropertyId::user_property, 0, std::string(mqtt::kPublishedProperty),
                          std::to_string(via->published_ms)});
  return copy;
}

bool note_sink_report(Step& step, const Connection& connection, const mqtt::Publish& packet) {
  if (packet.qos != mqtt::QoS::at_most_once) return false;
  const std::string* const name = packet.properties.user(mqtt::kReportProperty);
  if (name == nullptr) return false;
  const auto known = std::ranges::find(mqtt::kSinkReports, *name);
  if (known == mqtt::kSinkReports.end()) return true;  // A newer sink may report unknown kinds.
  const bool is_state = known < mqtt::kSinkReports.begin() + mqtt::kSinkStates;
  const ProblemKind kind = problem_kind_of(*name);
  Problems& problems = step.context.telemetry.notes.problems;
  if (packet.payload.empty()) {
    problems.resolve(kind, connection.client_id);
  } else {
    problems.record({kind,
                     connection.client_id,
                     connection.origin->address,
                     packet.payload,
                     {},
                     is_state ? 0 : occurrences_in(packet)},
                    step.now);
  }
  return true;
}

}  // namespace tandemq
