#include "server/net/hub.hpp"

#include "config/config.hpp"
#include "mqtt/encode.hpp"
#include "mqtt/frame.hpp"
#include "tests/unit/server/net/loopback.hpp"

#include <array>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace tandemq {
namespace {

using mqtt::QoS;
using tests::Loopback;

std::string encoded(mqtt::Packet packet, mqtt::Version version = mqtt::Version::v311) {
  std::string bytes;
  mqtt::encode(packet, version, bytes);
  return bytes;
}

std::string connect_v5() {
  mqtt::Connect packet;
  packet.version = mqtt::Version::v5;
  packet.client_id = "c";
  return encoded(std::move(packet), mqtt::Version::v5);
}

// How many whole packets of the type there are at the front of `bytes`.
std::size_t packets_in(ByteView bytes, mqtt::PacketType type) {
  std::size_t count = 0;
  for (;;) {
    const mqtt::Frame frame = mqtt::cut_frame(bytes, 1U << 28U);
    if (frame.status != mqtt::FrameStatus::complete) return count;
    const auto first = static_cast<std::uint8_t>(bytes.front());
    if ((first >> 4U) == static_cast<std::uint8_t>(type)) ++count;
    bytes.remove_prefix(frame.size);
  }
}

OtherPacket pingresp() {
  return std::make_unique<mqtt::Packet>(mqtt::Ping{mqtt::PacketType::pingresp});
}

}  // namespace

TEST_CASE("the two ends of a connection are told, and that they are no more") {
  Loopback loop;
  auto peer = loop.connect();
  auto other = loop.connect();
  REQUIRE(loop.ends.size() == 2);
  const FourTuple ends = loop.ends.begin()->second;
  CHECK_FALSE(ends.ours.address.is_v6);
  CHECK(ends.ours.address.bytes == std::array<std::uint8_t, 16>{127, 0, 0, 1});
  CHECK(ends.theirs.address == ends.ours.address);
  CHECK(ends.theirs.port != ends.ours.port);
  CHECK_FALSE((ends == loop.ends.rbegin()->second));
  peer->close();
  other->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 2; }));
  CHECK(loop.ends.empty());
}

TEST_CASE("a client that has just been accepted when the node stops is disconnected") {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0);
  {
    asio::io_context io;
    Hub hub(io, 0, ListenerLimits(Config{}), HubCallbacks{[](std::vector<Event>&) {}});
    hub.offer(ends[0], std::make_unique<Origin>());
  }
  char byte = 0;
  CHECK(::recv(ends[1], &byte, 1, MSG_DONTWAIT) == 0);
  ::close(ends[1]);
}

TEST_CASE("packets of a client become events, and its end is the last one") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  peer->send(encoded(mqtt::Ping{}) + encoded(mqtt::Ping{}).substr(0, 1));
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  peer->send(encoded(mqtt::Ping{}).substr(1));
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 2; }));
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(std::holds_alternative<Closed>(loop.events.back()));
  CHECK(loop.last<Closed>().connection == id);
  CHECK(loop.hub.counters().connections == 0);
}

TEST_CASE("what is put out for a connection that is gone reaches nobody") {
  Loopback loop;
  auto first = loop.connect();
  const ConnectionId gone = loop.last<Opened>().connection;
  first->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  auto second = loop.connect();
  const ConnectionId alive = loop.last<Opened>().connection;
  REQUIRE(connection_slot(alive) == connection_slot(gone));
  loop.put_out(gone, pingresp());
  loop.put_out(alive, mqtt::Ack{mqtt::PacketType::puback, 5, {}, {}});
  REQUIRE(loop.run_until([&] { return second->read() && second->received.size() >= 4; }));
  CHECK(second->received == encoded(mqtt::Ack{mqtt::PacketType::puback, 5, {}, {}}));
}

TEST_CASE("a large payload arrives as it was, among small packets") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  std::string payload(3'000'000, '\0');
  for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<char>(i * 7 / 3);
  loop.put_out(id, pingresp());
  loop.deliver(id, QoS::at_least_once, "big", payload);
  loop.put_out(id, pingresp());
  mqtt::Publish publish;
  publish.qos = QoS::at_least_once;
  publish.packet_id = 1;
  publish.topic = "big";
  publish.payload = payload;
  const std::string ping = encoded(mqtt::Ping{mqtt::PacketType::pingresp});
  const std::string expected = ping + encoded(std::move(publish)) + ping;
  REQUIRE(loop.run_until([&] { return peer->read() && peer->received.size() >= expected.size(); }));
  CHECK(peer->received == expected);
}

TEST_CASE("a stream of large and small packets becomes events in order, and its end comes last") {
  Loopback loop;
  const auto ends = tests::make_connection();
  const tests::Peer peer(ends.second);
  loop.hub.offer(ends.first, std::make_unique<Origin>());
  REQUIRE(loop.run_until([&] { return loop.count<Opened>() == 1; }));
  loop.put_out(loop.last<Opened>().connection, Accepted{mqtt::Version::v311, 0, true, 1});
  // With 65,529 bytes of payload, a packet fills one read exactly.
  const std::array<std::size_t, 6> sizes{10, 65'529, 65'530, 65'536, 70'000, 130'000};
  std::mt19937 random(1);
  std::vector<std::string> sent;
  std::string stream;
  for (int i = 0; i < 100; ++i) {
    mqtt::Publish packet;
    packet.topic = "t";
    packet.payload.assign(sizes[random() % sizes.size()], static_cast<char>(i));
    sent.push_back(packet.payload);
    stream += encoded(std::move(packet));
  }
  ByteView rest = stream;
  const auto send_more = [&] {
    const ssize_t size = ::send(ends.second, rest.data(), rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (size > 0) rest.remove_prefix(static_cast<std::size_t>(size));
    return rest.empty();
  };
  REQUIRE(loop.run_until(send_more));
  peer.shut_output();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(std::holds_alternative<Closed>(loop.events.back()));
  std::vector<std::string> arrived;
  for (const Event& event : loop.events)
    if (const auto* received = std::get_if<Received>(&event))
      arrived.push_back(std::get<mqtt::Publish>(received->packet).payload);
  CHECK((arrived == sent));
}

TEST_CASE("[MQTT-3.3.2-12] a topic alias stands for the topic after its first use") {
  Loopback loop;
  auto peer = loop.connect();
  peer->send(connect_v5());
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, Accepted{mqtt::Version::v5, 1});
  const std::string topic = "a/topic/of/some/length";
  loop.deliver(id, QoS::at_most_once, topic, "1");
  loop.deliver(id, QoS::at_most_once, topic, "2");
  loop.deliver(id, QoS::at_most_once, "other", "3");
  REQUIRE(loop.run_until(
      [&] { return peer->read() && packets_in(peer->received, mqtt::PacketType::publish) == 3; }));
  CHECK(peer->received.find(topic) == peer->received.rfind(topic));
  CHECK(peer->received.find("other") != std::string::npos);
}

TEST_CASE("QoS 0 beyond the bound of an outbox is dropped and told, QoS 1 is not dropped") {
  LimitsConfig limits;
  limits.outbox_bytes = 100'000;
  Loopback loop(limits);
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  const std::string payload(7'000, 'x');
  std::size_t delivered = 0;
  REQUIRE(loop.run_until([&] {
    for (int i = 0; i < 10; ++i, ++delivered) loop.deliver(id, QoS::at_most_once, "t", payload);
    return loop.count<OutboxDropped>() > 0;
  }));
  loop.deliver(id, QoS::at_least_once, "one", payload);
  CHECK(loop.last<OutboxDropped>().topic == "t");
  const auto dropped = [&] {
    std::size_t count = 0;
    for (const Event& event : loop.events) {
      if (const auto* drop = std::get_if<OutboxDropped>(&event)) count += drop->count;
    }
    return count;
  };
  REQUIRE(loop.run_until([&] {
    return peer->read() &&
           packets_in(peer->received, mqtt::PacketType::publish) == delivered - dropped() + 1;
  }));
  CHECK(loop.count<OutboxOverflowed>() == 0);
}

TEST_CASE("a sink has a larger outbox") {
  LimitsConfig limits;
  limits.outbox_bytes = 100'000;
  Loopback loop(limits);
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, Accepted{mqtt::Version::v311, 0, true, 0, true});
  const std::string payload(1'000, 'x');
  REQUIRE(loop.run_until([&] {
    for (int i = 0; i < 100; ++i) loop.deliver(id, QoS::at_most_once, "t", payload);
    return loop.count<OutboxDropped>() > 0;
  }));
  // With 400 KB waiting, 300 KB more would disconnect any other client.
  for (int i = 0; i < 300; ++i) loop.deliver(id, QoS::at_least_once, "t", payload);
  loop.deliver(id, QoS::at_least_once, "t", "last");
  REQUIRE(loop.run_until([&] { return peer->read() && peer->received.ends_with("last"); }));
  CHECK(loop.count<OutboxOverflowed>() == 0);
}

TEST_CASE("an outbox far beyond its bound is told once") {
  LimitsConfig limits;
  limits.outbox_bytes = 50'000;
  Loopback loop(limits);
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  const auto flood = [&] {
    for (int i = 0; i < 100; ++i)
      loop.deliver(id, QoS::at_least_once, "t", std::string(7'000, 'x'));
  };
  REQUIRE(loop.run_until([&] {
    flood();
    return loop.count<OutboxOverflowed>() > 0;
  }));
  flood();
  loop.put_out(id, Close{"too slow"});
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.count<OutboxOverflowed>() == 1);
  CHECK(loop.last<Closed>().cause == "too slow");
}

TEST_CASE("large payloads that wait for a slow client are not copied into its outbox") {
  LimitsConfig limits;
  limits.outbox_bytes = 50'000;
  Loopback loop(limits);
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  constexpr std::size_t kCount = 3'000;  // 30 MB: copies would overflow the outbox.
  const std::string payload(10'000, 'x');
  for (std::size_t i = 0; i < kCount; ++i) loop.deliver(id, QoS::at_least_once, "t", payload);
  REQUIRE(loop.run_until(
      [&] { return peer->read() && peer->received.size() > kCount * payload.size(); }));
  CHECK(loop.count<OutboxOverflowed>() == 0);
}

TEST_CASE("a client is read while one window of large payloads waits for it, but not with more") {
  LimitsConfig limits;
  limits.outbox_bytes = 50'000;
  Loopback loop(limits);
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  constexpr std::uint16_t kWindow = 200;
  loop.put_out(id, Accepted{mqtt::Version::v311, 0, true, kWindow});
  const auto deliver_window = [&] {  // 40 MB: more than the kernel's buffers hold.
    const std::string payload(200'000, 'x');
    for (int i = 0; i < kWindow; ++i) loop.deliver(id, QoS::at_least_once, "t", payload);
  };
  deliver_window();
  peer->send(encoded(mqtt::Ping{}));
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  deliver_window();
  peer->send(encoded(mqtt::Ping{}));
  auto other = loop.connect();
  other->send(encoded(mqtt::Ping{}));
  REQUIRE(loop.run_until([&] { return loop.last<Received>().connection != id; }));
  CHECK(loop.count<Received>() == 2);
}

TEST_CASE("a client is not read while the broker forbids it") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, ReadFrom{false});
  peer->send(encoded(mqtt::Ping{}));
  auto other = loop.connect();
  other->send(encoded(mqtt::Ping{}));
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  CHECK(loop.last<Received>().connection != id);
  loop.put_out(id, ReadFrom{true});
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 2; }));
  CHECK(loop.last<Received>().connection == id);
}

TEST_CASE("nothing is read while the core has too many events to work through") {
  Loopback loop({}, false);
  auto peer = loop.connect();
  std::string pings;
  for (std::size_t i = 0; i < EventQueue::kEventsMax; ++i) pings += encoded(mqtt::Ping{});
  peer->send(pings);
  REQUIRE(loop.run_until([&] { return loop.events.size() >= EventQueue::kEventsMax; }));
  const std::size_t before = loop.events.size();
  peer->send(encoded(mqtt::Ping{}));
  auto other = loop.connect();  // Its Opened shows that the loop has turned meanwhile.
  CHECK(loop.events.size() <= before + 2);
  loop.hub.events_processed(loop.events.size());
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == EventQueue::kEventsMax + 1; }));
}

TEST_CASE("nothing is read while the core has too many bytes to work through") {
  Loopback loop({}, false);
  auto peer = loop.connect();
  mqtt::Publish publish;
  publish.topic = "t";
  publish.payload = std::string(32'761, 'x');
  const std::string packet = encoded(std::move(publish));
  REQUIRE(EventQueue::kWindowBytes % packet.size() == 0);
  const std::size_t count = 2 * EventQueue::kWindowBytes / packet.size();
  for (std::size_t sent = 1; sent <= count; ++sent) {
    peer->send(packet);
    REQUIRE(loop.run_until([&] { return loop.count<Received>() == sent; }));
  }
  peer->send(packet);
  auto first = loop.connect();  // Their Opened show that the loop has turned meanwhile.
  auto second = loop.connect();
  CHECK(loop.count<Received>() == count);
  loop.hub.events_processed(loop.events.size());
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == count + 1; }));
}

TEST_CASE("the last packet reaches a client that still sends when it is closed") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  peer->send(std::string(2, '\0') + std::string(100'000, 'x'));
  REQUIRE(loop.run_until([&] { return loop.count<Malformed>() == 1; }));
  loop.put_out(id, std::make_unique<mqtt::Packet>(mqtt::Disconnect{}));
  loop.put_out(id, Close{"malformed"});
  loop.put_out(id, pingresp());  // Too late.
  REQUIRE(loop.run_until([&] { return !peer->read(); }));
  CHECK(peer->received == encoded(mqtt::Disconnect{}));
  CHECK(loop.count<Closed>() == 0);  // It waits for the peer.
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.last<Closed>().cause == "malformed");
  CHECK(loop.count<Received>() == 0);
}

TEST_CASE("a hub whose loop has stopped sends its last packets, and ends all connections") {
  Loopback loop;
  const auto unknown = loop.connect();
  const auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, std::make_unique<mqtt::Packet>(mqtt::Disconnect{}));
  loop.put_out(id, Close{"the server stops"});
  loop.hub.finish();
  Loopback idle;  // Only provides the wait, so that `loop` does not run again.
  REQUIRE(idle.run_until([&] { return !peer->read() && !unknown->read(); }));
  CHECK(peer->received == encoded(mqtt::Disconnect{}));
}

TEST_CASE("whoever asks is told when everything is with the kernel") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, NotifyWhenSent{});
  REQUIRE(loop.run_until([&] { return loop.count<SentAll>() == 1; }));
  const std::string payload(20'000'000, 'x');
  loop.deliver(id, QoS::at_least_once, "t", payload);
  loop.put_out(id, NotifyWhenSent{});
  auto other = loop.connect();
  CHECK(loop.count<SentAll>() == 1);
  REQUIRE(loop.run_until([&] { return peer->read() && loop.count<SentAll>() == 2; }));
}

TEST_CASE("later output does not delay the response to NotifyWhenSent") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.deliver(id, QoS::at_least_once, "t", "first");
  loop.put_out(id, NotifyWhenSent{});
  loop.deliver(id, QoS::at_least_once, "t", std::string(20'000'000, 'x'));
  CHECK(loop.run_until([&] { return loop.count<SentAll>() == 1; }));
}

TEST_CASE("a client that hangs up before its CONNECT is read is known to have done so") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  peer->send(connect_v5() + encoded(mqtt::Ping{}, mqtt::Version::v5));
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 2; }));
  REQUIRE(loop.events.size() == 4);
  CHECK(std::holds_alternative<HungUp>(loop.events[1]));
  loop.put_out(id, Accepted{mqtt::Version::v5, 0});
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.events.size() == 5);
}

TEST_CASE("a client that hangs up while it waits for its CONNACK is told of once") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  peer->send(connect_v5());
  REQUIRE(loop.run_until([&] { return loop.count<Received>() == 1; }));
  peer->send(encoded(mqtt::Ping{}, mqtt::Version::v5));
  auto other = loop.connect();
  CHECK(loop.count<Received>() == 1);  // Later input waits for the answer,
  peer->close();
  REQUIRE(loop.run_until([&] { return loop.count<HungUp>() == 1; }));
  CHECK(std::holds_alternative<HungUp>(loop.events.back()));
  CHECK(loop.count<Received>() == 2);  // or for the end.
  loop.put_out(id, Close{"gone"});
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(loop.count<HungUp>() == 1);
}

TEST_CASE("a DISCONNECT before the client's end is read though nothing can be sent to it") {
  Loopback loop;
  auto peer = loop.connect();
  const ConnectionId id = loop.last<Opened>().connection;
  loop.put_out(id, ReadFrom{false});
  loop.deliver(id, QoS::at_least_once, "t", std::string(20'000'000, 'x'));
  peer->send(encoded(mqtt::Disconnect{}));
  peer->close();  // With unread input: a reset.
  loop.put_out(id, ReadFrom{true});
  REQUIRE(loop.run_until([&] { return loop.count<Closed>() == 1; }));
  CHECK(std::holds_alternative<Closed>(loop.events.back()));
}

TEST_CASE("strangers that send much before their login cannot take all memory") {
  Loopback loop;
  // 130,000 bytes of a CONNECT that is a little longer.
  const std::string most = std::string("\x10\xCE\xF7\x07", 4) + std::string(129'996, '\0');
  std::vector<std::unique_ptr<tests::Peer>> strangers;
  std::size_t closed = 0;
  for (int i = 0; i < 270; ++i) {
    const std::uint64_t before = loop.hub.counters().bytes_received;
    strangers.push_back(loop.connect());
    strangers.back()->send(most);
    REQUIRE(loop.run_until([&] {
      if (loop.hub.counters().bytes_received == before + most.size()) return true;
      const bool is_closed = !strangers.back()->read();
      if (is_closed) ++closed;
      return is_closed;
    }));
  }
  for (const auto& stranger : strangers) stranger->close();
  REQUIRE(loop.run_until([&] { return loop.hub.counters().connections == 0; }));
  CHECK(closed == 270 - 33'554'432 / 130'000);
}

}  // namespace tandemq
