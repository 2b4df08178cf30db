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
  Busy busy;
  flood(busy.publisher);
  REQUIRE(busy.publisher.routes.size() == 1);
  const FastRoute& route = *busy.publisher.routes[0];
  CHECK(route.topic == "hall/t");
  REQUIRE(route.receivers.size() == 2);
  CHECK(route.receivers[0].connection == ConnectionId::none);
  CHECK(route.receivers[1].connection == busy.receiver.id());
  CHECK(route.receivers[1].subscription_ids == SubscriptionIds{7});
  busy.publisher.send(message("unread", "x"));
  REQUIRE(busy.publisher.routes.size() == 2);
  CHECK(busy.publisher.routes[1]->receivers.empty());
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
      {"a new subscription", [](auto& busy) { busy.fixture.join(v5("new")).subscribe("+/t"); }},
      {"a shared one",
       [](auto& busy) { busy.fixture.join(v5("new")).subscribe("$share/g/hall/#"); }},
      {"a new identifier", [](auto& busy) { busy.receiver.subscribe(entry("hall/#"), 8); }},
      {"UNSUBSCRIBE", [](auto& busy) { busy.receiver.unsubscribe("hall/#"); }},
      {"a receiver leaves", [](auto& busy) { busy.receiver.lose(); }},
      {"a receiver is back", [](auto& busy) { busy.fixture.join(v5("away", 1'000)); }},
      {"a session ends", [](auto& busy) { busy.fixture.join(v5("away", 0, true)); }},
      {"a receiver is taken over", [](auto& busy) { busy.fixture.join(v5("receiver", 1'000)); }},
      {"the publisher is taken over", [](auto& busy) { busy.fixture.join(v5("publisher")); }},
      {"QoS 1", [](auto& busy) { busy.publisher.publish("other", "x", 1); }},
      {"a retained message", [](auto& busy) { busy.publisher.send(retained("other", "x")); }},
      {"a large message",
       [](auto& busy) { busy.publisher.publish("hall/t", std::string(kFastPayloadMax + 1, 'x')); }},
      {"a property",
       [](auto& busy) {
         busy.publisher.send(with(message("hall/t", "x"), PropertyId::message_expiry_interval, 9U));
       }},
      {"a SUBSCRIBE in pages",
       [](auto& busy) {
         mqtt::Subscribe packet;
         packet.packet_id = 1;
         for (int i = 0; i < 300; ++i) packet.entries.push_back(entry("f/" + std::to_string(i)));
         busy.publisher.send(std::move(packet));
       }},
      {"a reload",
       [](auto& busy) {
         busy.fixture.primary().broker().reload(quiet(), busy.fixture.context().policy.access,
                                                busy.fixture.now, busy.fixture.primary().effects());
       }},
      {"the end of the lease", [](auto& busy) { busy.fixture.advance(FastRoutes::kLease); }},
  };
  for (const auto& [what, change] : changes) {
    const std::string name = what;
    CAPTURE(name);
    Busy busy;
    change(busy);
    CHECK_FALSE(has_route(busy.publisher));
  }
}

TEST_CASE("clients that come, subscribe to other topics and go leave a route alone") {
  Busy busy;
  Client& other = busy.fixture.join(v5("other", 10));
  other.subscribe("yard/#");
  other.publish("hall/t", "x", 1);
  other.unsubscribe("yard/#");
  other.disconnect();
  CHECK(has_route(busy.publisher));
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
  Busy busy;
  busy.fixture.holds_commits = true;
  busy.publisher.send(message("hall/t", "first", 1, 1));
  flood(busy.publisher);
  busy.fixture.commit();
  CHECK_FALSE(has_route(busy.publisher));
  flood(busy.publisher);
  CHECK(has_route(busy.publisher));
}

TEST_CASE("a publisher with too many topics has no routes until the lease ends") {
  Busy busy;
  for (std::size_t i = 0; i < FastRoutes::kRoutesPerPublisherMax; ++i)
    busy.publisher.send(message("tag/" + std::to_string(i), "x"));
  flood(busy.publisher);
  CHECK(busy.publisher.routes.size() == FastRoutes::kRoutesPerPublisherMax);
  CHECK_FALSE(has_route(busy.publisher));
  busy.fixture.advance(FastRoutes::kLease);
  CHECK(busy.fixture.context().routing.fast.topics.size() == 0);
  flood(busy.publisher);
  CHECK(has_route(busy.publisher));
}

TEST_CASE("forwarded messages are counted and explained like others") {
  Busy busy;
  BrokerContext& context = busy.fixture.context();
  const Counters before = context.telemetry.counters;
  const Connection& receiver = *context.clients.connections.find(busy.receiver.id());
  const std::uint64_t sent_before = receiver.sent_count;
  busy.fixture.advance(100ms);
  busy.fixture.step(Forwarded{busy.publisher.id(), busy.publisher.routes[0], 500, 2'000});
  const Counters& after = context.telemetry.counters;
  CHECK(after.messages_received[0] - before.messages_received[0] == 500);
  CHECK(after.messages_sent[0] - before.messages_sent[0] == 500);
  CHECK(after.bytes_sent - before.bytes_sent == 2'000);
  CHECK(after.messages_on_route == 500);
  CHECK(receiver.sent_count - sent_before == 500);
  CHECK(context.clients.connections.find(busy.publisher.id())->received_at == busy.fixture.now);

  HistoryCursor cursor = context.telemetry.history.walk("receiver", receiver.session);
  const HistoryRow row = context.telemetry.history.page(cursor, 10, 1).at(0);
  CHECK(row.kind == HistoryKind::publish_out);
  CHECK(row.text == "hall/t");
  CHECK(row.number == 0);
  CHECK(detail_of(row) == "and 499 more");
}

TEST_CASE("a watch of topics replaces the routes with ones that report the last payload") {
  Busy busy;
  BrokerContext& context = busy.fixture.context();
  const TopicMeter& meter = context.telemetry.topic_meter;
  CHECK(busy.publisher.routes.back()->sample_bytes == 0);
  begin_topic_watch(context, std::make_shared<TopicWatch>(), busy.fixture.now);
  CHECK_FALSE(has_route(busy.publisher));
  flood(busy.publisher);
  REQUIRE(has_route(busy.publisher));
  CHECK(busy.publisher.routes.back()->sample_bytes == TopicMeter::kValueBytesMax);

  const auto watch = std::make_shared<TopicWatch>(TopicWatch{{}, TopicTap("hall/t")});
  begin_topic_watch(context, watch, busy.fixture.now);
  flood(busy.publisher);
  REQUIRE(has_route(busy.publisher));
  CHECK(busy.publisher.routes.back()->sample_bytes == kFastPayloadMax);
  watch->tap->take(busy.fixture.now);
  const std::uint32_t before = meter.find("hall")->messages_below;
  busy.fixture.step(
      Forwarded{busy.publisher.id(), busy.publisher.routes.back(), 500, 2'000, "21.5", 4});
  CHECK(meter.find("hall")->messages_below - before == 500);
  CHECK(std::string(meter.value_of(*meter.find("hall/t")).value()) == "21.5");
  const TopicTap::Taken taken = watch->tap->take(busy.fixture.now);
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
