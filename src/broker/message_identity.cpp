#include "broker/message_identity.hpp"

#include "mqtt/identity.hpp"

#include <algorithm>
#include <memory>

namespace tandemq {
namespace {

constexpr std::size_t kFiltersSentMax = 1'000;

}  // namespace

bool asks_for_identity(const mqtt::Connect& packet) {
  const auto& list = packet.properties.list();
  return std::any_of(list.begin(), list.end(), [](const mqtt::Property& one) {
    return one.id == mqtt::PropertyId::user_property && one.text == mqtt::kIdentityProperty;
  });
}

void announce_identity(const Step& step, const Connection& connection, mqtt::Properties& connack) {
  connack.add_user(mqtt::kIdentityProperty, step.context.policy.config.cluster_id);
  std::size_t count = 0;
  for (const std::string& filter : step.state.session(connection.session)->filters) {
    if (++count > kFiltersSentMax) return;
    connack.add_user(mqtt::kFilterProperty, filter);
  }
}

MessageRef with_identity(const Message& message, const std::string& cluster) {
  auto copy = std::make_shared<Message>(message);
  const std::string value = std::to_string(message.published_at.ms) + " " +
                            std::to_string(number(message.id)) + " " + cluster;
  Writer writer(copy->forwarded);
  mqtt::write_property(
      writer, {mqtt::PropertyId::user_property, 0, std::string(mqtt::kIdentityProperty), value});
  return copy;
}

}  // namespace tandemq
