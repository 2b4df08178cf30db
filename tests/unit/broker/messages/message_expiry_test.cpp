#include "base/text.hpp"
#include "broker/operate.hpp"
#include "server/net/change_harm.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <string>

using namespace tandemq;

namespace {

Config with_expiry_rules(Config config = quiet()) {
  config.expiry_rules = {{Seconds::max(), "kept"}, {60s, "#"}};
  return config;
}

void add_expiry_rules(Fixture& fixture) {
  fixture.batch([&] {
    fixture.primary().broker().reload(with_expiry_rules(fixture.context().policy.config),
                                      fixture.context().policy.access, fixture.now,
                                      fixture.primary().effects());
  });
}

Client& join_valve(Fixture& fixture, std::string_view filter = "#") {
  Client& valve = fixture.join(v311("valve", false));
  valve.subscribe(filter, 2);
  return valve;
}

}  // namespace

TEST_CASE("no message is sent at the age of its rule, whenever the rule was added") {
  for (unsigned variant = 0; variant < 64; ++variant) {
    CAPTURE(variant);
    const bool is_rule_late = (variant & 1U) != 0;
    const bool was_sent = (variant & 2U) != 0;
    const bool restarts = (variant & 4U) != 0;
    const bool is_old = (variant & 8U) != 0;
    const int qos = (variant & 16U) != 0 ? 2 : 1;
    Config config = is_rule_late ? quiet() : with_expiry_rules();
    if ((variant & 32U) != 0) config.memory.message_cache_bytes = 1;
    Fixture fixture(config);
    Client& valve = join_valve(fixture);
    if (!was_sent) valve.lose();
    Client& publisher = fixture.join(v311("publisher"));
    publisher.publish("command", "open", qos);
    publisher.publish("kept", "value", qos);
    if (was_sent) valve.lose();
    fixture.advance(is_old ? 60s : 59s);
    if (restarts) fixture.restart();
    if (is_rule_late) add_expiry_rules(fixture);
    Client& returned = fixture.join(v311("valve", false));
    fixture.advance(0ms);
    if (!is_old) CHECK(returned.take<mqtt::Publish>().topic == "command");
    if (is_old && was_sent && qos == 2)
      CHECK(returned.take<mqtt::Ack>().type == mqtt::PacketType::pubrel);
    CHECK(returned.take<mqtt::Publish>().topic == "kept");
    CHECK(fixture.drops(DropReason::expired) == (is_old ? 1U : 0U));
  }
}

TEST_CASE("a message gets the deadline of its rule however it enters") {
  Fixture fixture(with_expiry_rules());
  Client& receiver = fixture.join(v5("receiver"));
  receiver.subscribe("t", 1);
  const auto next_interval = [&] {
    const auto packet = receiver.take<mqtt::Publish>();
    receiver.acknowledge(packet);
    return packet.properties.number(mqtt::PropertyId::message_expiry_interval).value_or(0);
  };
  Origin origin;
  origin.fast_path = true;
  Client& publisher = fixture.open(origin);
  publisher.send(v5("publisher"));
  for (const std::uint32_t own_s : {10U, 600U}) {
    publisher.publish(with(message("t", "x", 1), mqtt::PropertyId::message_expiry_interval, own_s));
    CHECK(next_interval() == std::min(own_s, 60U));
  }
  for (int i = 0; i < 300 && publisher.routes.empty(); ++i) {
    publisher.publish("t", "x", 1);
    CHECK(next_interval() == 60);
  }
  REQUIRE_FALSE(publisher.routes.empty());
  Message built;
  built.topic = "t";
  built.qos = mqtt::QoS::at_least_once;
  fixture.step(ReceivedOnRoute{publisher.id(), publisher.routes.back(),
                               std::make_shared<Message>(built), 999});
  CHECK(next_interval() == 60);
  fixture.batch([&] {
    Step step(fixture.context(), fixture.now, fixture.primary().effects());
    CHECK(publish_message(step, built).has_value());
  });
  CHECK(next_interval() == 60);
  Client& dying = fixture.join(with_will(v311("dying"), will("t", "gone")));
  fixture.advance(100s);
  dying.lose();
  fixture.advance(0ms);
  CHECK(next_interval() == 60);
}

TEST_CASE("a new expiry rule deletes several pages of retained messages at their age") {
  Fixture fixture;
  Client& publisher = fixture.join(v311("publisher"));
  fixture.batch([&] {
    for (int i = 0; i < 1'200; ++i) publisher.send(retained(std::to_string(i), "x"));
    publisher.send(retained("kept", "x"));
  });
  fixture.advance(30s);
  add_expiry_rules(fixture);
  fixture.advance(29s);
  CHECK(fixture.state().retained_topics().size() == 1'201);
  fixture.advance(1s);
  CHECK(fixture.state().retained_topics().size() == 1);
}

TEST_CASE("an old message is not handed to another member, and its dead letter does not expire") {
  Config config = with_expiry_rules();
  config.mqtt.dead_letter_topic = "dead";
  Fixture fixture(config);
  Client& valve = join_valve(fixture, "$share/g/t");
  fixture.join(v311("publisher")).publish("t", "open", 1);
  Client& other = fixture.join(v5("other"));
  other.subscribe("$share/g/t", 1);
  other.subscribe("dead/#");
  fixture.advance(60s);
  valve.lose();
  CHECK(other.next() == "dead/expired/t open");
  CHECK(other.next().empty());
}

TEST_CASE("only a rule that shortens the life of stored messages is harmful, counted in pages") {
  Config before = quiet();
  before.limits.max_queued_messages = 10'000;
  Fixture fixture(before);
  join_valve(fixture).lose();
  Client& publisher = fixture.join(v311("publisher"));
  for (int page = 0; page < 60; ++page)
    fixture.batch([&] {
      for (std::uint16_t id = 1; id <= 100; ++id)
        publisher.send(retained(std::to_string(page * 100 + id), "x", 1, id));
    });
  publisher.publish(retained("kept", "x", 1));
  const auto harm = [&](const Config& from, const Config& to) {
    return ChangeHarm(from, to, std::nullopt).count_all(fixture.state());
  };
  const Config strict = with_expiry_rules(before);
  const auto sentences = harm(before, strict);
  REQUIRE(sentences.size() == 1);
  CHECK(sentences[0].starts_with("Up to " + plural(12'000, "queued or retained message")));
  Config longer = strict;
  longer.expiry_rules = {{1s, "unused"}, {Seconds::max(), "kept"}, {61s, "#"}};
  for (const Config& harmless : {before, strict, longer}) CHECK(harm(strict, harmless).empty());
}
