#include "sink/sink_protocol.hpp"

#include "mqtt/identity.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

mqtt::Publish identified(std::string_view payload, std::string_view identity = "1000 7 plant 1") {
  mqtt::Publish message;
  message.packet_id = 3;
  message.topic = "t";
  message.payload = payload;
  message.properties.add_user(mqtt::kIdentityProperty, identity);
  return message;
}

}  // namespace

TEST_CASE("a message has the identity from the broker, not one from its publisher") {
  mqtt::Publish message;
  message.properties.add_user(mqtt::kIdentityProperty, "5 5 forged");
  CHECK(make_sink_message(mqtt::Publish(message))->cluster == "forged");
  const mqtt::Publish true_one = identified("x");
  for (const mqtt::Property& property : true_one.properties.list())
    message.properties.add(property);
  const auto made = make_sink_message(std::move(message));
  REQUIRE(made);
  CHECK(made->time_ms == 1'000);
  CHECK(made->id == 7);
  CHECK(made->cluster == "plant 1");
}

TEST_CASE("a message without an identity that can be read is refused") {
  CHECK_FALSE(make_sink_message({}));
  for (const char* wrong : {"", "1000", "1000 7", "x 7 c", "1000 99999999999999999999 c"})
    CHECK_FALSE(make_sink_message(identified("x", wrong)));
  CHECK(make_sink_message(identified("x", "1000 7 ")));
}

TEST_CASE("only a time of publication that follows the identity is believed") {
  mqtt::Publish message;
  message.properties.add_user(mqtt::kPublishedProperty, "5");
  message.properties.add_user(mqtt::kIdentityProperty, "1000 7 plant");
  CHECK(make_sink_message(mqtt::Publish(message))->time_ms == 1'000);
  message.properties.add_user(mqtt::kPublishedProperty, "900");
  const auto made = make_sink_message(std::move(message));
  REQUIRE(made);
  CHECK(made->time_ms == 900);
}
