#include "sink/sink_row.hpp"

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

SinkRow row_of(std::string_view payload) {
  auto row = make_row(identified(payload));
  REQUIRE(row);
  CHECK(row->payload == payload);
  return *row;
}

}  // namespace

TEST_CASE("a row has what the broker says of the message, not what its publisher says") {
  mqtt::Publish message;
  message.properties.add_user(mqtt::kIdentityProperty, "5 5 forged");
  CHECK(make_row(mqtt::Publish(message))->cluster == "forged");
  const mqtt::Publish true_one = identified("x");
  for (const mqtt::Property& one : true_one.properties.list()) message.properties.add(one);
  const auto row = make_row(std::move(message));
  REQUIRE(row);
  CHECK(row->time_ms == 1'000);
  CHECK(row->id == 7);
  CHECK(row->cluster == "plant 1");
}

TEST_CASE("a message without an identity that can be read gives no row") {
  CHECK_FALSE(make_row({}));
  for (const char* wrong : {"", "1000", "1000 7", "x 7 c", "1000 99999999999999999999 c"})
    CHECK_FALSE(make_row(identified("x", wrong)));
  CHECK(make_row(identified("x", "1000 7 ")));
}

TEST_CASE("numbers and truth values have a value") {
  CHECK(row_of("21.5").value == 21.5);
  CHECK(row_of(" -3e2\n").value == -300);
  CHECK(row_of(std::string_view("21.5\0", 5)).value == 21.5);
  CHECK(row_of("true").value == 1);
  CHECK(row_of("false").value == 0);
  for (const char* text :
       {"", "ON", "nan", "1,5", "\"21.5\"", "{\"value\":1}", "[1]", "null", "1e999"})
    CHECK_FALSE(row_of(text).value);
}

TEST_CASE("only a time of publication that follows the identity is believed") {
  mqtt::Publish message;
  message.properties.add_user(mqtt::kPublishedProperty, "5");
  message.properties.add_user(mqtt::kIdentityProperty, "1000 7 plant");
  CHECK(make_row(mqtt::Publish(message))->time_ms == 1'000);
  message.properties.add_user(mqtt::kPublishedProperty, "900");
  const auto row = make_row(std::move(message));
  REQUIRE(row);
  CHECK(row->time_ms == 900);
}
