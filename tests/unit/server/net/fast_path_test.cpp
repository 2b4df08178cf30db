#include "server/net/fast_path.hpp"

#include "config/config.hpp"
#include "mqtt/encode.hpp"
#include "server/net/tls/tls_stream.hpp"
#include "tests/unit/broker/packets.hpp"
#include "tests/unit/server/net/loopback.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

using tests::Loopback;
using tests::Peer;

std::string bytes_of(const mqtt::Packet& packet, mqtt::Version version = mqtt::Version::v311) {
  std::string bytes;
  mqtt::encode(packet, version, bytes);
  return bytes;
}

RouteRef route_to(std::shared_ptr<RouteLease> lease, const std::vector<ConnectionId>& receivers) {
  auto route = std::make_shared<FastRoute>(FastRoute{std::move(lease), "t", {}});
  for (const ConnectionId id : receivers) route->receivers.push_back({id, {}, {}});
  return route;
}

// A publisher with a route for "t" to a receiver at the same hub. The test plays the core.
struct Pair {
  Pair() {
    loop.put_out(from, route_to(lease, {ConnectionId::none, to}));
    REQUIRE(loop.run_until([&] { return loop.count<Receiving>() == 1; }));
  }

  std::unique_ptr<Peer> join(ConnectionId& id) {
    auto peer = loop.connect();
    id = loop.last<Opened>().connection;
    const std::size_t before = loop.count<Received>();
    peer->send(bytes_of(v311("c")));
    REQUIRE(loop.run_until([&] { return loop.count<Received>() > before; }));
    loop.put_out(id, Accepted{mqtt::Version::v311});
    return peer;
  }
  void process_events() {
    loop.hub.events_processed(loop.events.size() - std::exchange(taken, loop.events.size()));
  }
  [[nodiscard]] std::size_t to_core() const { return loop.count<Received>() - 2; }
  bool receives(const std::string& bytes) {
    return loop.run_until([&] { return receiver->read() && receiver->received == bytes; });
  }

  Loopback loop{{}, false, true};
  std::size_t taken = 0;
  ConnectionId from{};
  ConnectionId to{};
  std::unique_ptr<Peer> publisher = join(from);
  std::unique_ptr<Peer> receiver = join(to);
  std::shared_ptr<RouteLease> lease = std::make_shared<RouteLease>();
};

// The FastPath of a hub, with what it delivers and passes on.
struct Path {
  explicit Path(std::uint8_t sink)
      : path(loop, events, sink,
             {[this](ConnectionId id, mqtt::PublishParts& parts) {
                delivered.emplace_back(id, parts.payload);
              },
              [this](std::uint8_t, ForwardBatch&& batch) { passed.push_back(std::move(batch)); },
              [] {}}) {}

  asio::io_context io;
  HubLoop loop{io};
  EventQueue events;
  ClientSocket client{make_connection_id(0, 1, 0), -1};
  std::vector<std::pair<ConnectionId, std::string>> delivered;
  std::vector<ForwardBatch> passed;
  FastPath path;
};

}  // namespace

TEST_CASE(
    "a padded Remaining Length takes a route with MQTT 3.1.1, and is left to the decoder with 5") {
  Path hub(0);
  FastPath::Publisher& publisher = hub.path.add(
      hub.client, route_to(std::make_shared<RouteLease>(), {make_connection_id(0, 1, 1)}), "");
  const ByteView frame("\x30\x84\x00\x00\x01t\x00", 7);
  CHECK_FALSE(hub.path.forward(publisher, frame, 3, mqtt::Version::v5));
  CHECK(hub.path.forward(publisher, frame, 3, mqtt::Version::v311));
  CHECK(hub.delivered.size() == 1);
}

TEST_CASE("on the core thread, a read with too many deliveries leaves the rest to the core") {
  Pair pair;
  pair.loop.put_out(pair.from, route_to(std::make_shared<RouteLease>(),
                                        std::vector<ConnectionId>(1'000, ConnectionId::none)));
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Receiving>() == 2; }));
  pair.process_events();
  std::string bytes;
  for (int i = 0; i < 600; ++i) bytes += bytes_of(message("t", ""));
  pair.publisher->send(bytes);
  REQUIRE(pair.loop.run_until([&] { return pair.to_core() > 0; }));
  CHECK(pair.to_core() == 100);
  CHECK(pair.loop.last<Forwarded>().count == 500);
}

TEST_CASE("messages on a route reach the receiver, and the core gets only their count") {
  Pair pair;
  pair.process_events();
  const std::string three =
      bytes_of(message("t", "a")) + bytes_of(message("t", "")) + bytes_of(message("t", "bc"));
  pair.publisher->send(three);
  REQUIRE(pair.receives(three));
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Forwarded>() == 1; }));
  CHECK(pair.loop.last<Forwarded>().count == 3);
  CHECK(pair.loop.last<Forwarded>().bytes == 3);
  CHECK(pair.loop.last<Forwarded>().sample.empty());
  CHECK(pair.to_core() == 0);
}

TEST_CASE("a route that is sampled reports the beginning and the size of its last payload") {
  Pair pair;
  pair.loop.put_out(
      pair.from,
      RouteRef(std::make_shared<FastRoute>(FastRoute{std::make_shared<RouteLease>(), "t", {}, 4})));
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Receiving>() == 2; }));
  pair.process_events();
  pair.publisher->send(bytes_of(message("t", "first")) + bytes_of(message("t", "second")));
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Forwarded>() == 1; }));
  CHECK(pair.loop.last<Forwarded>().sample == "seco");
  CHECK(pair.loop.last<Forwarded>().last_bytes == 6);
}

TEST_CASE("a message does not overtake a packet that is on its way to the core") {
  Pair pair;
  pair.process_events();
  const std::string first = bytes_of(message("t", "1"));
  pair.publisher->send(first + bytes_of(message("other", "2")) + bytes_of(message("t", "3")));
  REQUIRE(pair.loop.run_until([&] { return pair.to_core() == 2; }));
  CHECK(std::holds_alternative<Forwarded>(pair.loop.events[pair.taken]));
  CHECK(pair.loop.hub.events_awaited() == pair.loop.events.size());

  const std::string fourth = bytes_of(message("t", "4"));
  pair.publisher->send(fourth);
  pair.loop.io.restart();
  pair.loop.io.poll();
  CHECK(pair.receives(first));
  pair.process_events();
  CHECK(pair.receives(first + fourth));
  CHECK(pair.to_core() == 2);
}

TEST_CASE("after its lease is revoked, a route is not used") {
  Pair pair;
  pair.process_events();
  pair.lease->revoked = true;
  pair.publisher->send(bytes_of(message("t", "x")));
  REQUIRE(pair.loop.run_until([&] { return pair.to_core() == 1; }));
  CHECK(pair.receives(""));
}

TEST_CASE("the last messages of a publisher are reported before its end") {
  Pair pair;
  pair.process_events();
  pair.publisher->send(bytes_of(message("t", "x")));
  pair.publisher->close();
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Closed>() == 1; }));
  CHECK(pair.loop.count<Forwarded>() == 1);
  CHECK(std::holds_alternative<Closed>(pair.loop.events.back()));
}

TEST_CASE("only a plain message to a topic with a route is forwarded") {
  Path hub(0);
  const ConnectionId to = make_connection_id(0, 1, 1);
  auto& publisher = hub.path.add(hub.client, route_to(std::make_shared<RouteLease>(), {to}), "");
  const auto forwards = [&](const std::string& frame) {
    return hub.path.forward(publisher, frame, frame.size() < 130 ? 2 : 3, mqtt::Version::v5);
  };
  const auto v5_bytes = [](const mqtt::Packet& packet) {
    return bytes_of(packet, mqtt::Version::v5);
  };
  CHECK(forwards(v5_bytes(message("t", std::string(kFastPayloadMax, 'x')))));
  CHECK_FALSE(forwards(v5_bytes(message("t", std::string(kFastPayloadMax + 1, 'x')))));
  CHECK_FALSE(forwards(v5_bytes(message("u", "x"))));
  CHECK_FALSE(forwards(v5_bytes(message("t", "x", 1, 1))));
  CHECK_FALSE(forwards(v5_bytes(retained("t", "x"))));
  CHECK_FALSE(forwards(v5_bytes(with(message("t", "x"), mqtt::PropertyId::topic_alias, 1U))));
  CHECK_FALSE(forwards(bytes_of(message("t", ""))));  // It lacks the length of the properties.
  CHECK(hub.delivered.size() == 1);
}

TEST_CASE("the hub builds a message of QoS 1 that has a route, and keeps the order of packets") {
  Pair pair;
  const auto lease = std::make_shared<RouteLease>();
  lease->qos = mqtt::QoS::at_least_once;
  pair.loop.put_out(pair.from, route_to(lease, {pair.to}));
  mqtt::Publish repeated = message("t", "dup", 1, 4);
  repeated.dup = true;
  const std::size_t first = pair.loop.events.size();
  pair.publisher->send(bytes_of(message("u", "no route", 1, 1)) +
                       bytes_of(message("t", "built", 1, 2)) +
                       bytes_of(message("t", "QoS 2", 2, 3)) + bytes_of(repeated) +
                       bytes_of(message("t", "QoS 0")) + std::string("\x32\x05\0\1t\0\0", 7));
  REQUIRE(pair.loop.run_until([&] { return pair.loop.count<Malformed>() == 1; }));  // Packet id 0.
  CHECK(pair.to_core() == 4);
  const auto& built = std::get<ReceivedOnRoute>(pair.loop.events.at(first + 1));
  CHECK(built.packet_id == 2);
  CHECK(built.message->qos == mqtt::QoS::at_least_once);
  CHECK(built.message->topic == "t");
  CHECK(built.message->payload == "built");
  CHECK(pair.receives(""));
}

TEST_CASE("each hub delivers to its own receivers, and a slow hub holds back the publisher") {
  Path first(0);
  Path second(1);
  const ConnectionId near = make_connection_id(0, 1, 1);
  const ConnectionId far = make_connection_id(1, 1, 0);
  auto& publisher =
      first.path.add(first.client, route_to(std::make_shared<RouteLease>(), {near, far}), "");
  const std::string payload(kFastPayloadMax, 'x');
  const std::string frame = bytes_of(message("t", payload));
  std::size_t count = 0;
  for (; !first.path.congested(); ++count) {
    REQUIRE(count * payload.size() < 10'000'000);
    REQUIRE(first.path.forward(publisher, frame, 3, mqtt::Version::v311));
    first.path.pass_on();
  }
  for (const ForwardBatch& batch : first.passed) second.path.on_forwarded(batch);
  CHECK(first.delivered == std::vector(count, std::pair(near, payload)));
  CHECK(second.delivered == std::vector(count, std::pair(far, payload)));
  for (const ForwardBatch& batch : second.passed) first.path.on_forwarded(batch);
  CHECK_FALSE(first.path.congested());
}

}  // namespace tandemq
