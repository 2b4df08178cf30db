#include "broker/messages/fast_routes.hpp"

#include "broker/diagnostics/explain.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <functional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

using namespace tandemq;
using mqtt::PropertyId;

namespace {

// A client of a hub.
Client& join_hub(Fixture& fixture, mqtt::Connect packet) {
  Origin origin;
  origin.fast_path = true;
  Client& client = fixture.open(std::move(origin));
  client.send(std::move(packet));
  client.connack = client.take<mqtt::Connack>();
  return client;
}

void flood(Client& publisher, std::string_view topic = "hall/t") {
  for (int i = 0; i <= FastRoutes::kBusyMessages; ++i) publisher.send(message(topic, "x"));
}

// As a hub does it: along the last route, even if that has been revoked.
void send_on_route(Fixture& fixture, const Client& publisher, std::string payload,
                   std::uint16_t id) {
  const RouteRef& route = publisher.routes.back();
  auto message = std::make_shared<Message>();
  message->qos = route->lease->qos;
  message->topic = route->topic;
  message->payload = std::move(payload);
  fixture.step(ReceivedOnRoute{publisher.id(), route, std::move(message), id});
}

bool has_route(const Client& publisher) {
  return !publisher.routes.empty() && !publisher.routes.back()->lease->revoked;
}

Policy with_rules(const std::string& rules) {
  return {Anonymous::everywhere, {}, std::make_shared<const Acl>(*Acl::parse(rules))};
}

// A publisher with a route to one receiver that is connected and one that is away.
struct Busy {
  Busy() {
    receiver.subscribe(entry("hall/#", 1), 7);
    Client& away = join_hub(fixture, v5("away", 1'000));
    away.subscribe("hall/+");
    away.disconnect();
    flood(publisher);
    receiver.drain();
    REQUIRE(has_route(publisher));
  }

  Fixture fixture;
  Client& receiver = join_hub(fixture, v5("receiver", 1'000));
  Client& publisher = join_hub(fixture, v5("publisher"));
};

}  // namespace

TEST_CASE("a busy publisher gets one route for each topic, with its receivers") {
  Busy one;
  flood(one.publisher);
  REQUIRE(one.publisher.routes.size() == 1);
  const FastRoute& route = *one.publisher.routes[0];
  CHECK(route.topic == "hall/t");
  REQUIRE(route.receivers.size() == 2);
  CHECK(route.receivers[0].connection == ConnectionId::none);
  CHECK(route.receivers[1].connection == one.receiver.id());
  CHECK(route.receivers[1].subscription_ids == SubscriptionIds{7});
  one.publisher.send(message("unread", "x"));
  REQUIRE(one.publisher.routes.size() == 2);
  CHECK(one.publisher.routes[1]->receivers.empty());
}

TEST_CASE("a publisher of 100 messages a second gets no route") {
  Fixture fixture;
  Client& publisher = join_hub(fixture, v5("publisher"));
  for (int i = 0; i < 500; ++i) {
    publisher.send(message("t", "x"));
    fixture.advance(10ms);
  }
  CHECK(publisher.routes.empty());
}

TEST_CASE("each change that may concern a route revokes it") {
  using Change = std::function<void(Busy&)>;
  const std::vector<std::pair<std::string, Change>> changes = {
      {"a new subscription", [](auto& one) { one.fixture.join(v5("new")).subscribe("+/t"); }},
      {"a shared one", [](auto& one) { one.fixture.join(v5("new")).subscribe("$share/g/hall/#"); }},
      {"a new identifier", [](auto& one) { one.receiver.subscribe(entry("hall/#"), 8); }},
      {"UNSUBSCRIBE", [](auto& one) { one.receiver.unsubscribe("hall/#"); }},
      {"a receiver leaves", [](auto& one) { one.receiver.lose(); }},
      {"a receiver is back", [](auto& one) { one.fixture.join(v5("away", 1'000)); }},
      {"a session ends", [](auto& one) { one.fixture.join(v5("away", 0, true)); }},
      {"a receiver is taken over", [](auto& one) { one.fixture.join(v5("receiver", 1'000)); }},
      {"the publisher is taken over", [](auto& one) { one.fixture.join(v5("publisher")); }},
      {"QoS 1", [](auto& one) { one.publisher.publish("other", "x", 1); }},
      {"a retained message", [](auto& one) { one.publisher.send(retained("other", "x")); }},
      {"a large message",
       [](auto& one) { one.publisher.publish("hall/t", std::string(kFastPayloadMax + 1, 'x')); }},
      {"a property",
       [](auto& one) {
         one.publisher.send(with(message("hall/t", "x"), PropertyId::message_expiry_interval, 9U));
       }},
      {"a SUBSCRIBE in pages",
       [](auto& one) {
         mqtt::Subscribe packet;
         packet.packet_id = 1;
         for (int i = 0; i < 300; ++i) packet.entries.push_back(entry("f/" + std::to_string(i)));
         one.publisher.send(std::move(packet));
       }},
      {"a reload",
       [](auto& one) {
         one.fixture.primary().broker().reload(quiet(), one.fixture.context().policy.access,
                                               one.fixture.now, one.fixture.primary().effects());
       }},
      {"the end of the lease", [](auto& one) { one.fixture.advance(FastRoutes::kLease); }},
  };
  for (const auto& [what, change] : changes) {
    const std::string name = what;
    CAPTURE(name);
    Busy one;
    change(one);
    CHECK_FALSE(has_route(one.publisher));
  }
}

TEST_CASE("clients that come, subscribe to other topics and go leave a route alone") {
  Busy one;
  Client& other = one.fixture.join(v5("other", 10));
  other.subscribe("yard/#");
  other.publish("hall/t", "x", 1);
  other.unsubscribe("yard/#");
  other.disconnect();
  CHECK(has_route(one.publisher));
}

TEST_CASE("a message that needs more than forwarding gets no route") {
  Fixture fixture(quiet(),
                  with_rules("topic readwrite open/#\ntopic subscribe #\ntopic write unread/#\n"));
  Client& publisher = join_hub(fixture, v5("publisher"));
  std::string topic = "open/t";
  SUBCASE("a shared subscription") {
    join_hub(fixture, v5("receiver")).subscribe("$share/g/open/t");
  }
  SUBCASE("the publisher receives it") {
    publisher.subscribe("open/t");
  }
  SUBCASE("a receiver is not at a hub") {
    fixture.join(v5("receiver")).subscribe("open/t");
  }
  SUBCASE("a receiver takes only small packets") {
    join_hub(fixture, with(v5("receiver"), PropertyId::maximum_packet_size, 1'000U))
        .subscribe("open/t");
  }
  SUBCASE("a receiver has no right to read it") {
    REQUIRE(join_hub(fixture, v5("receiver")).subscribe("#") == mqtt::ReasonCode::success);
    topic = "unread/t";
  }
  SUBCASE("the publisher has no right to publish it") {
    topic = "secret";
  }
  SUBCASE("a trace runs") {
    fixture.context().telemetry.trace.start(Trace::Subject::client, "any",
                                            [](const TraceEvent&) {});
  }
  flood(publisher, topic);
  CHECK(publisher.routes.empty());
}

TEST_CASE("QoS 0 that may be queued gets no route") {
  Config config = quiet();
  config.mqtt.queue_qos0 = true;
  Fixture fixture(config);
  Client& publisher = join_hub(fixture, v5("publisher"));
  flood(publisher);
  CHECK(publisher.routes.empty());
}

TEST_CASE("no route lets a message overtake one that waits for its commit") {
  Busy one;
  one.fixture.holds_commits = true;
  one.publisher.send(message("hall/t", "first", 1, 1));
  flood(one.publisher);
  one.fixture.commit();
  CHECK_FALSE(has_route(one.publisher));
  flood(one.publisher);
  CHECK(has_route(one.publisher));
}

TEST_CASE("a publisher with too many topics has no routes until the lease ends") {
  Busy one;
  for (std::size_t i = 0; i < FastRoutes::kRoutesPerPublisherMax; ++i)
    one.publisher.send(message("tag/" + std::to_string(i), "x"));
  flood(one.publisher);
  CHECK(one.publisher.routes.size() == FastRoutes::kRoutesPerPublisherMax);
  CHECK_FALSE(has_route(one.publisher));
  one.fixture.advance(FastRoutes::kLease);
  CHECK(one.fixture.context().routing.fast.topics.size() == 0);
  flood(one.publisher);
  CHECK(has_route(one.publisher));
}

TEST_CASE("forwarded messages are counted and explained like others") {
  Busy one;
  BrokerContext& context = one.fixture.context();
  const Counters before = context.telemetry.counters;
  const Connection& receiver = *context.clients.connections.find(one.receiver.id());
  const std::uint64_t sent_before = receiver.sent_count;
  one.fixture.advance(100ms);
  one.fixture.step(Forwarded{one.publisher.id(), one.publisher.routes[0], 500, 2'000});
  const Counters& after = context.telemetry.counters;
  CHECK(after.messages_received[0] - before.messages_received[0] == 500);
  CHECK(after.messages_sent[0] - before.messages_sent[0] == 500);
  CHECK(after.bytes_sent - before.bytes_sent == 2'000);
  CHECK(after.messages_on_route == 500);
  CHECK(receiver.sent_count - sent_before == 500);
  CHECK(context.clients.connections.find(one.publisher.id())->received_at == one.fixture.now);

  HistoryCursor cursor = context.telemetry.history.walk("receiver", receiver.session);
  const HistoryRow row = context.telemetry.history.page(cursor, 10, 1).at(0);
  CHECK(row.kind == HistoryKind::publish_out);
  CHECK(row.text == "hall/t");
  CHECK(row.number == 0);
  CHECK(detail_of(row) == "and 499 more");
}

TEST_CASE("a watch of topics replaces the routes with ones that report the last payload") {
  Busy one;
  BrokerContext& context = one.fixture.context();
  const TopicMeter& meter = context.telemetry.topic_meter;
  CHECK(one.publisher.routes.back()->sample_bytes == 0);
  begin_topic_watch(context, std::make_shared<TopicWatch>(), one.fixture.now);
  CHECK_FALSE(has_route(one.publisher));
  flood(one.publisher);
  REQUIRE(has_route(one.publisher));
  CHECK(one.publisher.routes.back()->sample_bytes == TopicMeter::kValueBytesMax);

  const auto watch = std::make_shared<TopicWatch>(TopicWatch{{}, TopicTap("hall/t")});
  begin_topic_watch(context, watch, one.fixture.now);
  flood(one.publisher);
  REQUIRE(has_route(one.publisher));
  CHECK(one.publisher.routes.back()->sample_bytes == kFastPayloadMax);
  watch->tap->take(one.fixture.now);
  const std::uint32_t before = meter.find("hall")->messages_below;
  one.fixture.step(
      Forwarded{one.publisher.id(), one.publisher.routes.back(), 500, 2'000, "21.5", 4});
  CHECK(meter.find("hall")->messages_below - before == 500);
  CHECK(std::string(meter.value_of(*meter.find("hall/t")).value()) == "21.5");
  const TopicTap::Taken taken = watch->tap->take(one.fixture.now);
  CHECK(taken.has_skipped);
  CHECK(taken.samples.at(0).message.payload == "21.5");
  CHECK(taken.samples.at(0).message.publisher == "publisher");
}

TEST_CASE("QoS 1 and 2 on a route reach the same receivers in the same way as without it") {
  using Change = std::function<void(Fixture&, Client&)>;
  const std::vector<Change> changes = {
      [](Fixture&, Client&) {},
      [](Fixture& fixture, Client&) { fixture.join(v5("new", 1'000)).subscribe(entry("+/t", 1)); },
      [](Fixture&, Client& receiver) { receiver.unsubscribe("hall/#"); },
      [](Fixture&, Client& receiver) { receiver.lose(); },
      [](Fixture& fixture, Client&) { fixture.join(v5("away", 0, true)); },
      [](Fixture& fixture, Client&) { fixture.join(v5("publisher")); },
      [](Fixture& fixture, Client&) { fixture.primary().broker().set_disk_low(true); },
  };
  const auto play = [](std::uint8_t qos, const Change& change, bool on_route) {
    Fixture fixture;
    Client& receiver = join_hub(fixture, v5("receiver", 1'000));
    Client& publisher = join_hub(fixture, v5("publisher"));
    Client& away = join_hub(fixture, v5("away", 1'000));
    away.subscribe(entry("hall/+", 2));
    away.disconnect();
    receiver.subscribe(entry("hall/#", 1), 7);
    receiver.subscribe(entry("hall/t", 0), 8);
    for (int i = 0; i < FastRoutes::kBusyMessages + 2; ++i) publisher.publish("hall/t", "x", qos);
    REQUIRE(has_route(publisher));
    receiver.drain();
    change(fixture, receiver);
    for (std::uint16_t id = 1'000; id < 1'003; ++id) {
      if (on_route) {
        send_on_route(fixture, publisher, std::to_string(id), id);
      } else {
        publisher.send(message("hall/t", std::to_string(id), qos, id));
      }
    }
    CHECK(fixture.state().check().empty());
    const Counters& counters = fixture.context().telemetry.counters;
    return std::pair(counters.messages_on_route,
                     std::tuple(fixture.state().digest(), counters.messages_received,
                                counters.messages_sent, receiver.drain(), publisher.drain()));
  };
  for (const std::uint8_t qos : {std::uint8_t{1}, std::uint8_t{2}}) {
    CHECK(play(qos, changes[0], true).first == 3);
    for (std::size_t i = 0; i < changes.size(); ++i) {
      CAPTURE(i);
      CHECK((play(qos, changes[i], true).second == play(qos, changes[i], false).second));
    }
  }
}

TEST_CASE("[MQTT-4.3.3-10] a QoS 2 PUBLISH that is repeated on a route is not delivered again") {
  Fixture fixture;
  Client& receiver = join_hub(fixture, v5("receiver"));
  receiver.subscribe("t");
  Client& publisher = join_hub(fixture, v5("publisher", 1'000));
  for (int i = 0; i < FastRoutes::kBusyMessages + 2; ++i) publisher.publish("t", "x", 2);
  REQUIRE(has_route(publisher));
  receiver.drain();
  fixture.holds_commits = true;
  for (const char* payload : {"1", "1", "2"}) send_on_route(fixture, publisher, payload, 1'000);
  CHECK(receiver.all().empty());
  fixture.commit();
  CHECK(receiver.all() == std::vector<std::string>{"t 1", "t 2"});
  CHECK(publisher.all() == std::vector<std::string>(3, "PUBREC #1000"));
}

TEST_CASE("a message of another QoS revokes the routes of its publisher") {
  Fixture fixture;
  Client& publisher = join_hub(fixture, v5("publisher"));
  for (int i = 0; i < FastRoutes::kBusyMessages + 2; ++i) publisher.publish("t", "x", 1);
  REQUIRE(has_route(publisher));
  CHECK(publisher.routes.back()->lease->qos == mqtt::QoS::at_least_once);
  publisher.send(message("t", "x"));
  CHECK_FALSE(has_route(publisher));
}
