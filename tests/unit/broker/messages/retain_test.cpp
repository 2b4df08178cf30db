#include "broker/messages/retain.hpp"

#include "tests/unit/broker/fixture.hpp"

#include <algorithm>

using namespace tandemq;
using mqtt::PropertyId;
using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

namespace {

void retain_many(Fixture& fixture, int count) {
  Client& publisher = fixture.join(v5("p"));
  fixture.batch([&] {
    for (int i = 0; i < count; ++i)
      publisher.send(retained("t/" + std::to_string(i), "x", 1, static_cast<std::uint16_t>(1 + i)));
  });
}

// Takes and acknowledges what comes; the topics.
std::vector<std::string> topics_of(Client& client, std::size_t most = SIZE_MAX) {
  std::vector<std::string> topics;
  while (topics.size() < most) {
    const std::string line = client.next_acknowledged();
    if (line.empty()) break;
    topics.push_back(line.substr(0, line.find(' ')));
  }
  return topics;
}

std::size_t distinct(std::vector<std::string> topics) {
  std::sort(topics.begin(), topics.end());
  return static_cast<std::size_t>(std::unique(topics.begin(), topics.end()) - topics.begin());
}

}  // namespace

TEST_CASE(
    "[MQTT-3.3.1-5, MQTT-3.3.1-8] a message with RETAIN replaces the one kept, others leave it") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(retained("t", "1", 1));
  publisher.publish(retained("t", "2", 0));
  publisher.publish("t", "3", 1);
  Client& client = fixture.join(v5("c"));
  client.subscribe("t", 2);
  CHECK(client.all() == Lines{"t 2 retain"});
  CHECK(fixture.state().message_count() == 1);
}

TEST_CASE(
    "[MQTT-3.3.1-6, -7] an empty message with RETAIN removes, and is delivered like any other") {
  Fixture fixture;
  Client& live = fixture.join(v5("live"));
  live.subscribe("t");
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(retained("t", "1"));
  publisher.publish(retained("t", ""));
  CHECK(live.all() == Lines{"t 1", "t "});
  CHECK(fixture.state().retained_topics().size() == 0);
  Client& client = fixture.join(v5("c"));
  client.subscribe("t");
  CHECK(client.next().empty());
}

TEST_CASE(
    "a retained message has at most its own QoS, the subscription's identifier, and its "
    "properties") {
  Fixture fixture;
  mqtt::Publish packet = retained("t", "x", 1);
  packet.properties.add_user("k", "v");
  fixture.join(v5("p")).publish(std::move(packet));
  Client& client = fixture.join(v5("c"));
  client.subscribe(entry("#", 2), 9);
  const auto message = client.take<mqtt::Publish>();
  CHECK(describe(message) == "t x q1 #1 retain ids=9");
  CHECK(message.properties.list().size() == 2);
}

TEST_CASE("a retained message expires, and is sent with what is left of its interval") {
  Fixture fixture;
  fixture.join(v5("p")).publish(with(retained("t", "x"), PropertyId::message_expiry_interval, 5U));
  fixture.advance(2s);
  Client& client = fixture.join(v5("c"));
  client.subscribe("t");
  CHECK(client.next() == "t x retain expiry=3");
  fixture.advance(4s);
  CHECK(fixture.state().retained_topics().size() == 0);
  CHECK(fixture.state().message_count() == 0);
}

TEST_CASE("a retained message that replaces an expiring one stays") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(with(retained("t", "1"), PropertyId::message_expiry_interval, 5U));
  publisher.publish(retained("t", "2"));
  fixture.advance(10s);
  CHECK(fixture.state().find_retained("t")->payload == "2");
}

TEST_CASE("with No Local a client does not get back what it has retained") {
  Fixture fixture;
  Client& client = fixture.join(v5("c"));
  client.publish(retained("t", "mine"));
  mqtt::SubscribeEntry deaf = entry("t");
  deaf.no_local = true;
  client.subscribe(deaf);
  CHECK(client.next().empty());
}

TEST_CASE("a retained will is marked as one, and still belongs to its client") {
  Fixture fixture;
  mqtt::Will kept = will("t", "dead");
  kept.retain = true;
  fixture.join(with_will(v5("c"), std::move(kept))).lose();
  CHECK(fixture.state().find_retained("t")->is_will());
  Client& client = fixture.join(v5("c"));
  mqtt::SubscribeEntry deaf = entry("t");
  deaf.no_local = true;
  client.subscribe(deaf);
  CHECK(client.next().empty());
  client.publish(retained("t", "alive"));
  CHECK_FALSE(fixture.state().find_retained("t")->is_will());
}

TEST_CASE("many retained messages come in pages, each when the one before is with the kernel") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 1'200; ++i) publisher.publish(retained("t/" + std::to_string(i), "x"));
  Client& client = fixture.join(v5("c"));
  client.answers_asked = false;
  client.subscribe("t/#");
  std::vector<std::size_t> pages{client.all().size()};
  while (client.asked()) {
    client.taken();
    pages.push_back(client.all().size());
  }
  CHECK(pages == std::vector<std::size_t>{500, 500, 200});
}

TEST_CASE("no burst of retained or queued QoS 0 messages is large enough to fill the outbox") {
  enum class Burst : std::uint8_t { one_filter, many_filters, many_packets, queue };
  constexpr std::size_t kCount = 40;
  for (const Burst burst :
       {Burst::one_filter, Burst::many_filters, Burst::many_packets, Burst::queue}) {
    for (const std::size_t size : {1'000U, 30'000U, 300'000U}) {
      Config config = quiet();
      config.limits.outbox_bytes = 100'000;
      config.mqtt.queue_qos0 = true;
      Fixture fixture(config);
      Client& publisher = fixture.join(v5("p"));
      if (burst == Burst::queue) {
        Client& earlier = fixture.join(v5("c", 60));
        earlier.subscribe("t/#");
        earlier.disconnect();
      }
      mqtt::Subscribe all{1, {}, {}};
      for (std::size_t i = 0; i < kCount; ++i) {
        publisher.publish(retained("t/" + std::to_string(i), std::string(size, 'x')));
        all.entries.push_back(entry("t/" + std::to_string(i)));
      }
      Client& client = fixture.open();
      client.answers_asked = false;
      client.send(v5("c", 60));
      if (burst == Burst::one_filter) client.send(mqtt::Subscribe{1, {}, {entry("t/#")}});
      if (burst == Burst::many_filters) client.send(all);
      if (burst == Burst::many_packets)
        for (const auto& filter : all.entries) client.send(mqtt::Subscribe{1, {}, {filter}});
      std::size_t received = 0;
      for (;; client.taken()) {
        fixture.advance(0ms);
        const auto page = static_cast<std::size_t>(std::ranges::count_if(
            client.all(), [](const std::string& line) { return line.starts_with("t/"); }));
        CHECK(page * size <= config.limits.outbox_bytes / 2 + size);
        received += page;
        if (!client.asked()) break;
      }
      CHECK(received == kCount);
    }
  }
}

TEST_CASE("one SUBSCRIBE with many filters gets its retained messages in pages, too") {
  Fixture fixture;
  retain_many(fixture, 400);
  Client& client = fixture.join(v5("c"));
  client.answers_asked = false;
  SUBCASE("of the same filter once") {
    client.send(mqtt::Subscribe{1, {}, std::vector(10'000, entry("t/#"))});
    fixture.advance(0ms);
    CHECK(client.drain().size() == 1 + 400);
    CHECK_FALSE(client.asked());
  }
  SUBCASE("of different filters one after the other") {
    client.send(mqtt::Subscribe{1, {}, {entry("#"), entry("+/#"), entry("+/+"), entry("t/#")}});
    CHECK(client.drain().size() <= 1 + 500);
    std::size_t rest = 0;
    for (; client.asked(); rest += client.drain().size()) client.taken();
    CHECK(rest >= 4 * 400 - 500);
  }
}

TEST_CASE("a page of QoS 1 waits for the acknowledgements of the one before") {
  Config config = quiet();
  config.limits.max_inflight = 10;
  Fixture fixture(config);
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 700; ++i) publisher.publish(retained("t/" + std::to_string(i), "x", 1));
  Client& client = fixture.join(v5("c"));
  client.subscribe("t/#", 1);
  CHECK(client.drain().size() == 10);
  CHECK(fixture.state().find_session("c")->outgoing.size() == 500);
  for (std::uint16_t id = 1; id <= 10; ++id) client.send(ack(mqtt::PacketType::puback, id));
  int count = 10;
  for (std::string line = client.next_acknowledged(); !line.empty();
       line = client.next_acknowledged())
    ++count;
  CHECK(count == 700);
}

TEST_CASE("the retained messages of two filters of one SUBSCRIBE come one filter after the other") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  publisher.publish(retained("a", "1"));
  publisher.publish(retained("b", "2"));
  Client& client = fixture.join(v311("c"));
  client.send(mqtt::Subscribe{1, {}, {entry("b"), entry("a"), entry("+")}});
  CHECK(client.all() ==
        Lines{"SUBACK #1 0x00 0x00 0x00", "a 1 retain", "b 2 retain", "a 1 retain", "b 2 retain"});
}

TEST_CASE("retained messages that a connection did not get any more come with the next one") {
  Fixture fixture;
  retain_many(fixture, 1'700);
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t/#", 1);
  std::vector<std::string> topics = topics_of(first, 700);
  first.lose();
  // One page waits in the queue, at the most. The rest of millions would hold up the broker.
  CHECK(fixture.state().find_session("c")->outgoing.size() <= 500);
  fixture.advance(5s);
  for (const std::string& topic : topics_of(fixture.join(v5("c", 100)))) topics.push_back(topic);
  CHECK(topics.size() == 1'700);
  CHECK(distinct(topics) == 1'700);
}

TEST_CASE("a client that subscribes at each connect does not pile up retained messages") {
  Fixture fixture;
  retain_many(fixture, 700);
  for (int i = 0; i < 5; ++i) {
    Client& client = fixture.join(v5("c", 100));
    client.drain();
    client.subscribe("t/#", 1);
    client.lose();
    CHECK(fixture.state().find_session("c")->outgoing.size() == 500);
  }
  Client& client = fixture.join(v5("c", 100));
  CHECK(topics_of(client).size() == 500 + 700);
}

TEST_CASE("[MQTT-3.10.4-2] UNSUBSCRIBE ends the retained messages of the subscription") {
  Fixture fixture;
  retain_many(fixture, 1'200);
  Client& client = fixture.join(v5("c", 100));
  client.answers_asked = false;
  client.subscribe("t/#", 0);
  CHECK(client.drain().size() == 500);
  client.unsubscribe("t/#");
  client.taken();
  CHECK(client.all().empty());
}

TEST_CASE("[MQTT-3.8.4-3] a new SUBSCRIBE to the same filter sends the retained messages again") {
  Fixture fixture;
  retain_many(fixture, 700);
  Client& client = fixture.join(v5("c"));
  client.answers_asked = false;
  client.subscribe("t/#");
  CHECK(client.drain().size() == 500);
  mqtt::SubscribeEntry again = entry("t/#");
  std::size_t rest = 0;
  SUBCASE("and not the rest of the old ones besides") {
    rest = 700;
  }
  SUBCASE("but for Retain Handling 1, which leaves the old ones to go on") {
    again.retain_handling = 1;
    rest = 200;
  }
  SUBCASE("but for Retain Handling 2, which wants none") {
    again.retain_handling = 2;
  }
  client.subscribe(again);
  std::size_t count = client.drain().size();
  while (client.asked()) {
    client.taken();
    count += client.drain().size();
  }
  CHECK(count == rest);
}

TEST_CASE("retained messages wait for room in the queue of their subscriber") {
  Config config = quiet();
  config.limits.max_queued_messages = 20;
  config.limits.max_inflight = 10;
  Fixture fixture(config);
  retain_many(fixture, 100);
  Client& client = fixture.join(v5("c", 100));
  client.subscribe("t/#", 1);
  CHECK(topics_of(client).size() == 100);
  CHECK(fixture.drops(DropReason::queue_full) == 0);
}

TEST_CASE("the retained messages of a SUBACK continue after a restart, and QoS 2 arrives once") {
  Fixture fixture;
  Client& publisher = fixture.join(v5("p"));
  for (int i = 0; i < 620; ++i) publisher.publish(retained("t/" + std::to_string(i), "x", 2));
  Client& first = fixture.join(v5("c", 100));
  first.subscribe("t/#", 2);
  std::vector<std::string> topics = topics_of(first, 50);
  SUBCASE("from the log") {}
  SUBCASE("from the tables") {
    fixture.advance(30s);
  }
  fixture.restart();
  for (const std::string& topic : topics_of(fixture.join(v5("c", 100)))) topics.push_back(topic);
  CHECK(topics.size() == 620);
  CHECK(distinct(topics) == 620);
  fixture.advance(30s);
  fixture.restart();
  CHECK(fixture.join(v5("c", 100)).next().empty());
}

TEST_CASE("a page of QoS 0 for a persistent session waits for the record of its position") {
  Fixture fixture;
  retain_many(fixture, 700);
  Client& client = fixture.join(v5("c", 100));
  client.answers_asked = false;
  client.subscribe("t/#", 0);
  CHECK(client.drain().size() == 500);
  fixture.holds_commits = true;
  client.taken();
  CHECK(client.drain().empty());
  fixture.commit();
  CHECK(client.drain().size() == 200);
}

TEST_CASE("the rest of the retained messages belongs to the subscription") {
  Fixture fixture;
  retain_many(fixture, 700);
  Client& client = fixture.join(v5("c", 100));
  client.answers_asked = false;
  client.subscribe("t/#", 0);
  CHECK(client.drain().size() == 500);
  bool clean_start = false;
  std::size_t rest = 0;
  SUBCASE("a connection that takes the session over gets it") {
    rest = 200;
  }
  SUBCASE("an UNSUBSCRIBE cancels it, also across a restart") {
    client.unsubscribe("t/#");
    fixture.restart();
  }
  SUBCASE("a clean start cancels it") {
    clean_start = true;
  }
  CHECK(fixture.join(v5("c", 100, clean_start)).drain().size() == rest);
  CHECK(fixture.state().retained_walks(fixture.state().find_session("c")->id) == nullptr);
}

TEST_CASE("the rest of the retained messages obeys the access rules that are in force by then") {
  Fixture fixture;
  retain_many(fixture, 700);
  Client& client = fixture.join(v5("c", 100));
  client.answers_asked = false;
  client.subscribe("t/#", 0);
  CHECK(client.drain().size() == 500);
  const auto rules = Acl::parse("topic deny t/#\n");
  REQUIRE(rules);
  Policy policy{Anonymous::everywhere, {}, std::make_shared<const Acl>(*rules)};
  fixture.primary().broker().reload(quiet(), std::make_shared<const Access>(std::move(policy)),
                                    fixture.now, fixture.primary().effects());
  client.taken();
  CHECK(client.drain().empty());
  CHECK(fixture.drops(DropReason::not_authorized) == 1);
}

TEST_CASE("a SUBSCRIBE that a restart interrupts before its SUBACK keeps its retained messages") {
  Fixture fixture;
  retain_many(fixture, 1);
  mqtt::SubscribeEntry if_new = entry("t/#");
  if_new.retain_handling = 1;
  Client& client = fixture.join(v5("c", 100));
  client.send(mqtt::Subscribe{1, {}, std::vector(1'000, if_new)});
  CHECK(client.next().empty());
  fixture.restart();
  CHECK(fixture.join(v5("c", 100)).all() == Lines{"t/0 x retain"});
}
