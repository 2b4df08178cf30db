#include "sink/kafka/record.hpp"

#include "mqtt/identity.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using mqtt::PropertyId;
using Headers = std::vector<kafka::Header>;

namespace {

SinkMessage sample() {
  SinkMessage message;
  message.arrived_ms = 1'000;
  message.id = 7;
  message.topic = "hall/1";
  return message;
}

Headers headers_of(const SinkMessage& message) {
  Headers headers;
  kafka::for_each_header(message, "north", [&](std::string_view name, std::string_view value) {
    headers.push_back({std::string(name), std::string(value)});
  });
  return headers;
}

}  // namespace

TEST_CASE("properties become headers and back, and a publisher cannot forge the identity") {
  SinkMessage message = sample();
  message.properties.add(PropertyId::content_type, "text/plain");
  message.properties.add(PropertyId::correlation_data, "\xFF");
  message.properties.add_user("unit", "K");
  mqtt::Properties expected = message.properties;
  message.properties.add_user(mqtt::kIdentityProperty, "1 1 forged");
  const Headers headers = headers_of(message);
  CHECK(headers == Headers{{"content-type", "text/plain"},
                           {"mqtt-correlation-data", "\xFF"},
                           {"unit", "K"},
                           {"tandemq-message", "1000 7 north"}});
  const auto packet = kafka::to_publish({0, 0, "a/b", "21", headers}, "in/{key}/x");
  CHECK(packet.value().topic == "in/a/b/x");
  CHECK(packet->payload == "21");
  expected.add_user(mqtt::kIdentityProperty, "1000 7 north");
  CHECK(packet->properties == expected);
}

TEST_CASE("headers that would make the broker end the connection are left out") {
  const Headers headers = {
      {"content-type", "a"},       {"content-type", "b"}, {"mqtt-response-topic", "a/#"},
      {"mqtt-response-topic", ""}, {"binary", "\xFF"},    {"long", std::string(70'000, 'x')},
      {"tandemq-position", "1"}};
  const auto packet = kafka::to_publish({0, 0, {}, "", headers}, "in");
  REQUIRE(packet.value().properties.list().size() == 1);
  CHECK(*packet->properties.text(PropertyId::content_type) == "a");
}

TEST_CASE("a key that gives no valid topic is an error") {
  CHECK(kafka::to_publish({}, "in/{key}").error().text == "it has no key");
  for (const char* key : {"", "a/+", "#", "\xFF", "$SYS/x", "$sink/kafka"})
    CHECK_FALSE(kafka::to_publish({0, 0, key, "", {}}, "{key}"));
}

TEST_CASE("a refused message is split into small parts that can be joined again") {
  SinkMessage message = sample();
  SUBCASE("an empty payload") {}
  SUBCASE("a large payload") {
    for (int i = 0; i < 300'000; ++i) message.payload += std::to_string(i);
  }
  SUBCASE("large properties") {
    for (int i = 0; i < 30; ++i) message.properties.add_user("p", std::string(60'000, 'x'));
  }
  kafka::PartJoiner joiner;
  std::optional<kafka::Record> whole;
  for (kafka::Record& part : kafka::split_refused(message, "north", "why")) {
    std::size_t size = part.value.size();
    for (const kafka::Header& header : part.headers) size += header.value.size();
    CHECK(size < 400'000);
    CHECK_FALSE(whole);
    whole = joiner.add(std::move(part));
  }
  REQUIRE(whole);
  CHECK(whole->key == "hall/1");
  CHECK((whole->value == message.payload));
  CHECK((whole->headers == headers_of(message)));
  CHECK_FALSE(joiner.add({0, 0, "k", "rest", {{"tandemq-part", "2/2"}}}));
  CHECK(joiner.add({0, 0, "k", "plain", {}}).value().value == "plain");
}
