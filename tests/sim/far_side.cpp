#include "tests/sim/far_side.hpp"

#include "mqtt/encode.hpp"
#include "mqtt/topic/name.hpp"

namespace tandemq::sim {

std::uint32_t FarSide::limit(mqtt::PropertyId id) const {
  return limits.contains(id) ? limits.at(id) : UINT32_MAX;
}

void FarSide::expect_within(mqtt::PropertyId id, std::size_t value, const char* subject) {
  if (value > limit(id)) violations.insert(subject);
}

void FarSide::check(const mqtt::Packet& packet) {
  using enum mqtt::PropertyId;
  expect_within(maximum_packet_size, mqtt::encoded_size(packet, mqtt::Version::v5), "the size");
  if (const auto* message = std::get_if<mqtt::Publish>(&packet)) {
    if (message->packet_id != 0) in_flight_.insert(message->packet_id);
    expect_within(receive_maximum, in_flight_.size(), "the window");
    expect_within(maximum_qos, static_cast<std::size_t>(message->qos), "the QoS of a PUBLISH");
    expect_within(retain_available, message->retain, "a retained message");
    if (message->properties.number(topic_alias)) violations.insert("a topic alias");
  }
  if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
    expect_within(subscription_identifier_available,
                  subscribe->properties.number(subscription_identifier).has_value(),
                  "an identifier");
    for (const mqtt::SubscribeEntry& entry : subscribe->entries) {
      expect_within(maximum_qos, static_cast<std::size_t>(entry.qos), "the QoS of a SUBSCRIBE");
      expect_within(wildcard_subscription_available, has_wildcard(entry.filter), "a wildcard");
      expect_within(shared_subscription_available, is_shared(entry.filter), "a shared filter");
    }
  }
}

bool FarSide::carry_to_site(mqtt::Packet& packet, Instant now) {
  using enum mqtt::PropertyId;
  if (auto* connect = std::get_if<mqtt::Connect>(&packet)) {
    in_flight_.clear();
    refuses_will_ = connect->will && connect->will->retain && limit(retain_available) == 0;
    if (refuses_will_) connect->client_id = "refused";  // The bridge's session stays untouched.
    if (limit(session_expiry_interval) == 0) connect->clean_start = true;
  } else {
    check(packet);
    expect_within(server_keep_alive, static_cast<std::size_t>((now - heard_at_) / 1s), "a silence");
  }
  heard_at_ = now;
  return !cuts_at || !cuts_at(packet, true);
}

bool FarSide::carry_to_bridge(mqtt::Packet& packet) {
  if (auto* connack = std::get_if<mqtt::Connack>(&packet)) {
    connack->properties = {};
    for (const auto& [id, value] : limits) connack->properties.add(id, value);
    if (refuses_will_) *connack = {false, mqtt::ReasonCode::retain_not_supported, {}};
  }
  if (const auto* ack = std::get_if<mqtt::Ack>(&packet))
    if (ack->type == mqtt::PacketType::puback || ack->type == mqtt::PacketType::pubcomp)
      in_flight_.erase(ack->packet_id);
  return !cuts_at || !cuts_at(packet, false);
}

}  // namespace tandemq::sim
