#include "broker/messages/subscribe.hpp"

#include "tests/unit/broker/fixture.hpp"

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

mqtt::SubscribeEntry handling(std::string_view filter, std::uint8_t retain_handling) {
  mqtt::SubscribeEntry wanted = entry(filter, 1);
  wanted.retain_handling = retain_handling;
  return wanted;
}

}  // namespace

TEST_CASE("[MQTT-3.8.4-1, -2, -6] SUBACK has the packet id and one reason a filter, in order") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.send(mqtt::Subscribe{9, {}, {entry("a", 1), entry("b/#", 2), entry("+/c", 0)}});
  CHECK(client.next() == "SUBACK #9 0x01 0x02 0x00");
}

TEST_CASE("[MQTT-3.8.4-8] the QoS granted is at most mqtt.max_qos") {
  Config config = quiet();
  config.limits.max_qos = 1;
  Fixture fixture(config);
  CHECK(fixture.join(v5("c")).subscribe("a", 2) == ReasonCode::granted_qos1);
}

TEST_CASE("[MQTT-3.8.4-3] a second SUBSCRIBE to a filter replaces the first") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe(entry("t", 2), 5);
  client.subscribe(entry("t", 0), 6);
  CHECK(fixture.state().subscriptions().size() == 1);
  client.publish("t", "x", 2);
  CHECK(client.next() == "t x ids=6");
}

TEST_CASE(
    "[MQTT-3.3.4-2, -3, -5] overlapping subscriptions: a copy for each identifier, the first with "
    "the highest QoS") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe(entry("t", 1), 2);
  client.subscribe(entry("t/#", 2), 3);
  client.subscribe(entry("+", 0));
  fixture.join(v5("p")).publish("t", "x", 2);
  CHECK(client.all() == Lines{"t x q2 #1 ids=3", "t x q1 #2 ids=2"});
}

TEST_CASE("each copy has the retain flag that its own subscription asks for") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  mqtt::SubscribeEntry as_published = entry("t");
  as_published.retain_as_published = true;
  client.subscribe(entry("#", 1), 1);
  client.subscribe(as_published, 2);
  fixture.join(v5("p")).publish(retained("t", "x"));
  CHECK(client.all() == Lines{"t x ids=1", "t x retain ids=2"});
}

TEST_CASE("a client of MQTT 3 and a bridge that is away get one copy for all identifiers") {
  Fixture fixture;
  Client& client = fixture.join(v5("c", 100));
  std::uint32_t identifier = 0;
  for (mqtt::SubscribeEntry wanted : {entry("t", 2), entry("#", 2)}) {
    wanted.no_local = wanted.retain_as_published = true;
    client.subscribe(wanted, ++identifier);
  }
  client.disconnect();
  SUBCASE("away") {}
  SUBCASE("MQTT 3") {
    fixture.join(v311("c", false));
  }
  fixture.join(v5("p")).publish("t", "x", 2);
  CHECK(fixture.state().find_session("c")->outgoing.size() == 1);
}

TEST_CASE("filters that share their identifier make one copy") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe(entry("t", 1), 2);
  client.subscribe(entry("t/#"), 2);
  fixture.join(v5("p")).publish("t", "x", 2);
  CHECK(client.all() == Lines{"t x q1 #1 ids=2"});
}

TEST_CASE("[MQTT-3.3.4-4] with more than 16 identifiers a client gets one copy that has all") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  std::string topic = "t";
  for (std::uint32_t id = 1; id <= 17; ++id, topic += "/t")
    client.subscribe(entry(topic + "/#"), id);
  fixture.join(v5("p")).publish(topic, "x");
  const std::vector<std::string> lines = client.all();
  REQUIRE(lines.size() == 1);
  CHECK(std::count(lines[0].begin(), lines[0].end(), ',') == 16);
}

TEST_CASE("[MQTT-3.8.3-3] with No Local a client does not get its own messages") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  mqtt::SubscribeEntry deaf = entry("t", 1);
  deaf.no_local = true;
  client.subscribe(deaf);
  CHECK(client.publish("t", "mine", 1) == ReasonCode::no_matching_subscribers);
  fixture.join(v5("p")).publish("t", "other", 1);
  CHECK(client.all() == Lines{"t other q1 #1"});
}

TEST_CASE("[MQTT-3.3.1-9, -10, -11] Retain Handling: always, only if new, never") {
  Fixture fixture;
  fixture.join(v5("p")).publish(retained("t", "kept", 1));
  Client& client = fixture.join(v5("c"));
  client.subscribe(handling("t", 2));
  CHECK(client.next().empty());
  client.subscribe(handling("t", 1));
  CHECK(client.next().empty());
  client.subscribe(handling("t", 0));
  CHECK(client.next_acknowledged() == "t kept q1 #1 retain");
  client.subscribe(handling("t", 0));
  CHECK(client.next_acknowledged() == "t kept q1 #2 retain");
  client.unsubscribe("t");
  client.subscribe(handling("t", 1));
  CHECK(client.next_acknowledged() == "t kept q1 #3 retain");
}

TEST_CASE(
    "[MQTT-3.3.1-12, -13] Retain As Published keeps the flag of a live message, else it is "
    "cleared") {
  Fixture fixture;
  Client& plain = fixture.join(v5("plain"));
  plain.subscribe("t");
  Client& wants = fixture.join(v5("wants"));
  mqtt::SubscribeEntry as_published = entry("t");
  as_published.retain_as_published = true;
  wants.subscribe(as_published);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(retained("t", "1"));
  publisher.publish("t", "2");
  publisher.publish(retained("t", ""));
  CHECK(plain.all() == Lines{"t 1", "t 2", "t "});
  CHECK(wants.all() == Lines{"t 1 retain", "t 2", "t  retain"});
}

TEST_CASE("a filter that is not well-formed ends the connection: 0x81, of $share 0x82") {
  Fixture fixture;
  for (const std::string_view bad : {"a#", "#/a", "+a", ""}) {
    Client& client = fixture.join(v5("c"));
    client.send(mqtt::Subscribe{1, {}, {entry(bad)}});
    CHECK(client.next() == "DISCONNECT 0x81");
  }
  for (const std::string_view bad : {"$share/g", "$share//a", "$share/+/a", "$share/g/"}) {
    Client& client = fixture.join(v5("c"));
    client.send(mqtt::Subscribe{1, {}, {entry(bad)}});
    CHECK(client.next() == "DISCONNECT 0x82");
  }
}

TEST_CASE("what is over a limit is refused a filter at a time, the others are granted") {
  Config config = quiet();
  config.limits.max_subscriptions = 1;
  config.limits.max_topic_levels = 2;
  Fixture fixture(config);
  Client& client = fixture.join(v5("c"));
  client.send(mqtt::Subscribe{1, {}, {entry("a/b/c"), entry("a"), entry("b"), entry("a")}});
  CHECK(client.next() == "SUBACK #1 0x8F 0x00 0x97 0x00");
}

TEST_CASE("[MQTT311-3.8.4-5] without the right to subscribe: 0x87, in 3.1.1 0x80") {
  auto acl = Acl::parse("topic read ok/#\n");
  REQUIRE(acl);
  Fixture fixture(quiet(), {Anonymous::everywhere, {}, std::make_shared<const Acl>(*acl)});
  CHECK(fixture.join(v5("a")).subscribe("no") == ReasonCode::not_authorized);
  CHECK(fixture.join(v311("b")).subscribe("no") == ReasonCode::unspecified_error);
  CHECK(fixture.join(v5("c")).subscribe("ok/+", 1) == ReasonCode::granted_qos1);
}

TEST_CASE("[MQTT-3.9.2-1] a SUBACK says why a filter is refused, if it fits") {
  Config config = quiet();
  config.limits.max_subscriptions = 1;
  Fixture fixture(config);
  const auto why = [&](mqtt::Connect packet, std::vector<mqtt::SubscribeEntry> entries) {
    Client& client = fixture.join(std::move(packet));
    client.send(mqtt::Subscribe{1, {}, std::move(entries)});
    const auto suback = client.take<mqtt::SubscriptionAck>();
    const std::string* text = suback.properties.text(PropertyId::reason_string);
    return text == nullptr ? std::string() : *text;
  };
  CHECK(why(v5("a"), {entry("a")}).empty());
  CHECK(why(v5("b"), {entry("a"), entry("b")}) == "limits.max_subscriptions is reached");
  const std::vector<mqtt::SubscribeEntry> many(40, entry("a/b"));
  std::vector<mqtt::SubscribeEntry> refused{entry("a")};
  refused.insert(refused.end(), many.begin(), many.end());
  CHECK(why(with(v5("c"), PropertyId::maximum_packet_size, 120U), refused).empty());
  CHECK(why(with(v5("d"), PropertyId::maximum_packet_size, 200U), refused) ==
        "limits.max_subscriptions is reached");
}

TEST_CASE(
    "[MQTT-3.10.4-1, -4, MQTT-3.11.3-2] UNSUBSCRIBE removes exactly the filter, and says if it was "
    "there") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe("t");
  client.subscribe("t/#");
  client.send(mqtt::Unsubscribe{5, {}, {"t", "x", "t/+"}});
  CHECK(client.next() == "UNSUBACK #5 0x00 0x11 0x11");
  client.publish("t/1", "x");
  CHECK(client.all() == Lines{"t/1 x"});
}

TEST_CASE("[MQTT-4.7.1-1] UNSUBSCRIBE from a filter that is not well-formed ends the connection") {
  Fixture fixture;
  for (const char* filter : {"a/#/b", "a+", "$share/g"}) {
    Client& old = fixture.join(v311("c"));
    old.send(mqtt::Unsubscribe{1, {}, {"t", filter}});
    CHECK(old.next() == "closed");
  }
  Client& client = fixture.join(v5("c"));
  client.send(mqtt::Unsubscribe{1, {}, {"a/#/b"}});
  CHECK(client.next() == "DISCONNECT 0x81");
}

TEST_CASE(
    "[MQTT-3.10.4-2, -3] what was queued before UNSUBSCRIBE is still delivered, nothing new") {
  Fixture fixture;
  Client& client = fixture.join(with(v5("c"), PropertyId::receive_maximum, 1U));
  client.subscribe("t", 1);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("t", "1", 1);
  publisher.publish("t", "2", 1);
  client.send(mqtt::Unsubscribe{2, {}, {"t"}});
  publisher.publish("t", "3", 1);
  CHECK(client.next_acknowledged() == "t 1 q1 #1");
  CHECK(client.next() == "UNSUBACK #2 0x00");
  CHECK(client.next_acknowledged() == "t 2 q1 #2");
  CHECK(client.next().empty());
}

TEST_CASE("[MQTT-4.7.2-1] a leading wildcard does not match topics that begin with $") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.subscribe("#");
  client.subscribe("+/x");
  client.publish("$other/x", "1");
  CHECK(client.next().empty());
  client.subscribe("$other/#");
  client.publish("$other/x", "2");
  CHECK(client.all() == Lines{"$other/x 2"});
}

namespace {

mqtt::Connect bridge(std::string_view client_id) {
  mqtt::Connect packet = v311(client_id, false);
  packet.bridge = true;
  return packet;
}

}  // namespace

TEST_CASE("a bridge gets nothing back that it has published, and sees what is retained") {
  Fixture fixture;
  Client& site = fixture.join(bridge("site"));
  site.subscribe("#", 1);
  site.subscribe("$share/g/s", 1);
  Client& other = fixture.join(v311("other"));
  site.send(retained("t", "mine", 1, 7));
  CHECK(site.next() == "PUBACK #7");
  other.publish(retained("t", "theirs"));
  other.publish("t", "plain");
  CHECK(site.all() == Lines{"t theirs retain", "t plain"});
  site.send(retained("t", "mine again"));
  site.subscribe("#", 1);
  CHECK(site.next().empty());  // The retained message is its own, too.
}

TEST_CASE("the subscriptions of a bridge stay those of a bridge over a restart of the broker") {
  Fixture fixture;
  fixture.join(bridge("site")).subscribe("#", 1);
  fixture.restart();
  fixture.join(v5("other")).publish(retained("t", "x", 1));
  Client& site = fixture.join(bridge("site"));
  CHECK(site.connack.session_present);
  CHECK(site.next_acknowledged() == "t x q1 #1 retain");
  site.send(message("t", "mine", 1, 1));
  CHECK(site.all() == Lines{"PUBACK #1"});
}

TEST_CASE("a session that a bridge resumes as the first has the subscriptions of a bridge") {
  Fixture fixture;
  Client& plain = fixture.join(v311("site", false));
  plain.subscribe("t", 1);
  plain.send(message("t", "mine", 1, 1));
  CHECK(plain.next_acknowledged() == "t mine q1 #1");
  Client& site = fixture.join(bridge("site"));
  site.send(message("t", "mine", 1, 2));
  CHECK(site.all() == Lines{"PUBACK #2"});
}

TEST_CASE("a bridge with MQTT 3 has at most 20 messages in flight, as many as Mosquitto takes") {
  Fixture fixture;
  Client& site = fixture.join(bridge("site"));
  site.subscribe("t", 1);
  Client& other = fixture.join(v5("other"));
  for (int i = 0; i < 30; ++i) other.publish("t", "x", 1);
  CHECK(site.drain().size() == 20);
}

TEST_CASE("a packet with very many filters is worked through in pages, others have their turn") {
  constexpr std::size_t kFilters = 2'000;
  Fixture fixture;
  Client& other = fixture.join(v5("o"));
  other.subscribe("o");
  Client& client = fixture.join(v5("c", 100));
  mqtt::Subscribe subscribe{1, {}, {}};
  mqtt::Unsubscribe unsubscribe{3, {}, {}};
  for (std::size_t i = 0; i < kFilters; ++i) {
    subscribe.entries.push_back(entry("t/" + std::to_string(i), 1));
    unsubscribe.filters.push_back("t/" + std::to_string(i));
  }
  const auto check_others = [&] {
    other.publish("o", "x");
    CHECK(other.next() == "o x");
  };
  client.send(std::move(subscribe));
  client.send(message("t/1999", "behind it", 1, 2));
  CHECK(client.next().empty());
  check_others();
  fixture.advance(0ms);
  const auto suback = client.take<mqtt::SubscriptionAck>();
  CHECK(suback.packet_id == 1);
  CHECK(suback.reasons == std::vector(kFilters, static_cast<mqtt::ReasonCode>(1)));
  CHECK(fixture.state().subscriptions().size() == kFilters + 1);
  CHECK(client.all() == std::vector<std::string>{"t/1999 behind it q1 #1", "PUBACK #2"});
  client.send(std::move(unsubscribe));
  CHECK(client.next().empty());
  check_others();
  SUBCASE("to the end") {
    fixture.advance(0ms);
    CHECK(client.take<mqtt::SubscriptionAck>().reasons.size() == kFilters);
    CHECK(fixture.state().subscriptions().size() == 1);
  }
  SUBCASE("and the rest is not done for a client that leaves") {
    client.lose();
    fixture.advance(0ms);
    CHECK(fixture.state().subscriptions().size() > kFilters / 2);
  }
}

TEST_CASE("a filter that is malformed, or too long behind a mount point, is refused at any size") {
  const std::string level(65'520, 'g');
  for (const std::string& filter : {"$share/" + level, "$share/" + level + "/mount/point/t"}) {
    Fixture fixture;
    Client& client = fixture.join(v5("device", 100));
    mqtt::Subscribe packet;
    packet.packet_id = 1;
    packet.entries.push_back(entry(filter));
    fixture.step(Received{client.id(), std::move(packet)});
    CHECK(client.take<mqtt::Disconnect>().reason == mqtt::ReasonCode::protocol_error);
    CHECK(fixture.state().find_session("device")->filters.empty());
  }
}
