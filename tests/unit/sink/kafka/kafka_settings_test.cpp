#include "sink/kafka/kafka_settings.hpp"

#include "base/text.hpp"
#include "config/text_files.hpp"

#include <doctest/doctest.h>

using namespace tandemq;
using Texts = std::vector<std::string>;

namespace {

kafka::Settings parsed(const std::string& lines) {
  const auto settings = kafka::parse_settings("kafka = a:9092\n" + lines, "f");
  REQUIRE_MESSAGE(settings, settings.error().text);
  return *settings;
}

std::string error_of(const std::string& text) {
  const auto settings = kafka::parse_settings(text, "f");
  return settings ? std::string() : settings.error().text;
}

}  // namespace

TEST_CASE("the examples of the sample kafka.conf are valid together") {
  const auto sample = read_text_file("packaging/kafka.conf");
  REQUIRE(sample);
  std::string text;  // Settings are comments without a blank behind the '#'.
  for (const std::string_view line : split_lines(*sample))
    if (line.starts_with('#') && !line.starts_with("# "))
      text += std::string(line.substr(1)) + "\n";
  CHECK(error_of(text + "broker = mqtts://127.0.0.1\n") == "");
}

TEST_CASE("routes keep their order, and the session subscribes to the widest filters") {
  const kafka::Settings settings = parsed(
      "kafka = a:1, [::1]:2\nout = hall/+/t temperatures\nout = hall/#  plant\n"
      "out = main gate/# plant\nin = orders  to all/{key}\nin.start = earliest\n");
  CHECK(settings.servers == "a:1,[::1]:2");
  CHECK(settings.out.front().topic == "temperatures");
  CHECK(settings.session.topics == Texts{"hall/#", "main gate/#"});
  CHECK(kafka::out_topics(settings) == Texts{"temperatures", "plant"});
  CHECK(settings.in.front().mqtt_topic == "to all/{key}");
  CHECK(settings.from_earliest);
  CHECK(settings.exactly_once);
}

TEST_CASE("each mistake in kafka.conf is named with its remedy") {
  const std::pair<const char*, const char*> cases[] = {
      {"out = a b", "f: kafka: the key is missing"},
      {"kafka = a:1", "there is no 'out' and no 'in'"},
      {"kafka = a", "f:1: kafka: 'a': expected HOST:PORT"},
      {"out = a", "expected MQTT_FILTER KAFKA_TOPIC"},
      {"out = plant hall/#", "'hall/#' is not a topic of Kafka"},
      {"out = a/# x\nout = a/b y", "f:2: out: 'a/b' would get no message"},
      {"in = a b\nin = a c", "another line reads 'a' already"},
      {"in = a b/#", "'b/#' is not an MQTT topic"},
      {"in = a b/{id}", "it may contain {key} once"},
      {"in = a $SYS/{key}", "is not an MQTT topic that clients may publish to"},
      {"out = hall/# x\nin = a hall/orders/{key}", "go back to Kafka"},
      {"out = +/+/t x\nin = a orders/{key}", "go back to Kafka"},  // A key may have slashes.
      {"out.delivery = once", "expected exactly_once or at_least_once"},
      {"site = a b", "f:1: site: 'a b'"},
      {"broker.client_id = kafka", "expected $sink/NAME"}};
  for (const auto& test_case : cases) {
    const std::string error = error_of(test_case.first);
    CAPTURE(error);
    CHECK(error.find(test_case.second) != std::string::npos);
  }
}

TEST_CASE("a pair needs a name of its own in Kafka") {
  const kafka::Settings unnamed = parsed("out = # plant");
  CHECK(kafka::names_of(unnamed, "north").value().id == "tandemq.north.kafka");
  for (const char* cluster : {"tandemq", "plant 1"})
    CHECK(kafka::names_of(unnamed, cluster).error().text.find("site = NAME") != std::string::npos);
  const auto names =
      kafka::names_of(parsed("out = # plant\nsite = south\nbroker.client_id = $sink/b"), "tandemq");
  CHECK(names.value().refused_topic == "tandemq.south.b.refused");
}

TEST_CASE("the settings of librdkafka cannot undo the guarantees, and errors show no password") {
  const auto properties = kafka::parse_properties("# a\n sasl.password = a=b#c \r\n", "p");
  CHECK(properties.value() == kafka::Properties{{"sasl.password", "a=b#c"}});
  for (const char* line : {"transactional.id=x", "topic.acks=1", "isolation.level=x"})
    CHECK(kafka::parse_properties(line, "p").error().text.find("itself") != std::string::npos);
  CHECK(kafka::parse_properties("\nsasl.password: se=cret", "p").error().text ==
        "p:2: expected KEY=VALUE");
}
