#include "broker/messages/message_identity.hpp"

#include "mqtt/identity.hpp"
#include "mqtt/via.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <span>

using namespace tandemq;

namespace {

mqtt::Connect asking(mqtt::Connect connect) {
  connect.properties.add_user(mqtt::kIdentityProperty, "1");
  return connect;
}

std::vector<std::string> user_values(const mqtt::Properties& properties, std::string_view name) {
  std::vector<std::string> values;
  for (const mqtt::Property& property : properties.list())
    if (property.id == mqtt::PropertyId::user_property && property.text == name)
      values.push_back(property.value);
  return values;
}

std::vector<std::string> identities(Client& client) {
  std::vector<std::string> all;
  for (mqtt::Packet& packet : client.drain())
    if (const auto* message = std::get_if<mqtt::Publish>(&packet))
      for (std::string& value : user_values(message->properties, mqtt::kIdentityProperty))
        all.push_back(std::move(value));
  return all;
}

}  // namespace

TEST_CASE("a client that asks for it gets the same identity of a message each time, others none") {
  Fixture fixture;
  Client& first = fixture.join(asking(v5("c", 100)));
  CHECK(user_values(first.connack.properties, mqtt::kIdentityProperty) ==
        std::vector<std::string>{"tandemq"});
  first.subscribe("t/#", 1);
  Client& other = fixture.join(v5("other", 100));
  other.subscribe("t/#", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 2);
  const auto once = identities(first);
  REQUIRE(once.size() == 2);
  CHECK(once.front().starts_with("1700000000000 "));
  CHECK(once.front().ends_with(" tandemq"));
  CHECK(once.front() < once.back());
  CHECK(identities(other).empty());

  fixture.advance(5s);
  fixture.restart();
  Client& again = fixture.join(asking(v5("c", 100)));
  CHECK(user_values(again.connack.properties, mqtt::kFilterProperty) ==
        std::vector<std::string>{"t/#"});
  CHECK(identities(again) == once);
}

TEST_CASE("the identity comes last, so that no publisher can forge it; that of QoS 0 has id 0") {
  Fixture fixture;
  Client& client = fixture.join(asking(v5("c")));
  client.subscribe("t");
  mqtt::Publish forged = message("t", "x");
  forged.properties.add_user(mqtt::kIdentityProperty, "1 2 3");
  fixture.join(v5("p")).publish(std::move(forged));
  CHECK(identities(client) == std::vector<std::string>{"1 2 3", "1700000000000 0 tandemq"});
}

TEST_CASE("with its identity a message is never larger than the client takes") {
  Fixture fixture;
  constexpr auto kMaximum = mqtt::PropertyId::maximum_packet_size;
  Client& client = fixture.join(with(asking(v5("c", 100)), kMaximum, 1'000U));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", std::string(900, 'x'), 1);
  publisher.publish("t", std::string(500, 'x'), 1);
  CHECK(identities(client).size() == 1);
  CHECK(fixture.drops(DropReason::packet_too_large) == 1);
}

TEST_CASE("the full queue of a sink stops no publisher") {
  Config config = quiet();
  config.queue_full.usual = QueueFull::reject;
  config.limits.max_queued_messages = 1;
  config.limits.bridge_queued_messages = 3;
  Fixture fixture(config);
  Client& sink = fixture.join_trusted(asking(v5("$sink/a", 100)));
  sink.drain();
  sink.subscribe("t", 1);
  sink.lose();
  Client& publisher = fixture.join(v5("p"));
  for (const char* text : {"1", "2", "3", "4"})
    CHECK(publisher.publish("t", text, 1) == mqtt::ReasonCode::success);
  Client& again = fixture.join_trusted(asking(v5("$sink/a", 100)));
  CHECK(identities(again).size() == 3);
}

TEST_CASE("only a trusted bridge sets the time of publication, and only to the past") {
  Fixture fixture;
  fixture.join(asking(v5("c", 100))).subscribe("t", 1);
  const auto bridge = [](std::string_view client_id) {
    mqtt::Connect connect = v5(client_id, 100);
    connect.properties.add_user(mqtt::kBridgeProperty, "1");
    return connect;
  };
  const auto publish_at = [](Client& client, std::int64_t time_ms) {
    mqtt::Publish packet = message("t", "x", 1);
    packet.properties.add_user(mqtt::kViaProperty, mqtt::first_via(time_ms, 1, "far"));
    client.publish(std::move(packet));
  };
  Client& trusted = fixture.join_trusted(bridge("trusted"));
  publish_at(trusted, 5'000);
  publish_at(trusted, fixture.now.ms + 1);
  publish_at(fixture.join(bridge("guest")), 6'000);
  publish_at(fixture.join(v5("device")), 7'000);
  fixture.advance(5s);
  fixture.restart();
  Client& client = fixture.join(asking(v5("c", 100)));
  for (const std::vector<std::string>& expected : {std::vector<std::string>{"5000"}, {}, {}, {}}) {
    const auto packet = client.take<mqtt::Publish>();
    CHECK(user_values(packet.properties, mqtt::kPublishedProperty) == expected);
    CHECK(user_values(packet.properties, mqtt::kIdentityProperty)
              .at(0)
              .starts_with("1700000000000 "));
  }
}

TEST_CASE("a sink can report its own problems, and no other client can") {
  Fixture fixture;
  Problems& problems = fixture.context().telemetry.notes.problems;
  const auto report = [&](Client& client, std::string_view kind, std::string_view text) {
    mqtt::Publish packet = message("$SYS/sink", text);
    packet.properties.add_user(mqtt::kReportProperty, kind);
    client.send(std::move(packet));
    problems.poll(fixture.now);
  };
  Client& sink = fixture.join_trusted(asking(v5("$sink/a", 100)));
  CHECK(user_values(sink.connack.properties, mqtt::kReportProperty).size() == 1);
  report(sink, "disk_full", "why");
  report(fixture.join(v5("device")), "sink_stalled", "why");
  CHECK(problems.list().empty());
  CHECK(fixture.drops(DropReason::reserved_topic) == 1);
  for (const std::string_view kind : std::span(mqtt::kSinkReports).first(mqtt::kSinkStates)) {
    report(sink, kind, "why");
    const auto open = problems.open(problem_kind_of(kind));
    REQUIRE(open.size() == 1);
    CHECK(open.front().detail == "why");
    report(sink, kind, "");
    CHECK_FALSE(problems.is_open(problem_kind_of(kind), "$sink/a"));
  }
}

TEST_CASE("the events of a sink are counted, and their details are kept whole") {
  Fixture fixture;
  Problems& problems = fixture.context().telemetry.notes.problems;
  Client& sink = fixture.join_trusted(asking(v5("$sink/a", 100)));
  const std::string detail(mqtt::kReportSizeMax, 'x');
  const auto report = [&](std::string_view kind, std::string_view count) {
    mqtt::Publish packet = message("$SYS/sink", detail);
    packet.properties.add_user(mqtt::kReportProperty, kind);
    packet.properties.add_user(mqtt::kCountProperty, count);
    sink.send(std::move(packet));
  };
  const auto seen = [&](ProblemKind kind) {
    return problems.seen_counts().at(static_cast<std::size_t>(kind));
  };
  report("sink_skipped", "40");
  report("sink_skipped", "no number");
  report("sink_stalled", "7");
  CHECK(seen(ProblemKind::sink_skipped) == 41);
  CHECK(seen(ProblemKind::sink_stalled) == 0);

  report("sink_fenced", "1");
  report("sink_fenced", "1");
  CHECK_FALSE(problems.is_open(ProblemKind::sink_fenced, "$sink/a"));
  for (const std::string_view kind : mqtt::kSinkReports) {
    report(kind, "1");
    const auto open = problems.open(problem_kind_of(kind));
    REQUIRE(open.size() == 1);
    CHECK(open.front().detail == detail);
  }
  problems.poll(fixture.now + 23h);
  CHECK(problems.is_open(ProblemKind::sink_skipped, "$sink/a"));
  CHECK(problems.is_open(ProblemKind::sink_refused_records, "$sink/a"));
  CHECK_FALSE(problems.is_open(ProblemKind::sink_fenced, "$sink/a"));
}
