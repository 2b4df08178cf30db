#include "broker/messages/resent_pubrels.hpp"

#include "broker/diagnostics/problem_watch.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <random>
#include <set>

namespace tandemq {
namespace {

// A QoS 2 subscriber that detects duplicates by their packet ids.
struct ExactSubscriber {
  ExactSubscriber(Fixture& broker, std::uint32_t receive_maximum)
      : fixture(broker), window(receive_maximum) {
    connect();
    client->subscribe("t", 2);
  }

  void connect() {
    client = &fixture.join(with(v5("c", 100'000), mqtt::PropertyId::receive_maximum, window));
    quota.clear();
  }
  void publish(std::size_t count) {
    Client& publisher = fixture.join(v5("p"));
    fixture.batch([&] {
      for (std::uint16_t id = 1; id <= count; ++id)
        publisher.send(message("t", std::to_string(published++), 2, id));
    });
  }
  // Reads the packets that have arrived, and responds if `responds`. Returns their number.
  std::size_t read(bool responds = true) {
    fixture.advance(50ms);
    const std::vector<mqtt::Packet> packets = client->drain();
    std::vector<mqtt::Ack> responses;
    for (const mqtt::Packet& packet : packets) {
      if (const auto* delivery = std::get_if<mqtt::Publish>(&packet)) {
        quota.insert(delivery->packet_id);
        if (held.insert(delivery->packet_id).second)
          REQUIRE(delivery->payload == std::to_string(received++));
        responses.push_back(ack(mqtt::PacketType::pubrec, delivery->packet_id));
      } else if (const std::uint16_t id = std::get<mqtt::Ack>(packet).packet_id;
                 held.erase(id) > 0 || conforms) {
        responses.push_back(ack(mqtt::PacketType::pubcomp, id));
      }
    }
    REQUIRE(quota.size() <= window);
    if (!responds) return packets.size();
    fixture.batch([&] {
      for (const mqtt::Ack& response : responses) {
        if (response.type == mqtt::PacketType::pubcomp) quota.erase(response.packet_id);
        client->send(response);
      }
    });
    return packets.size();
  }
  // Receives a window of messages, and loses the connection together with their PUBCOMPs.
  void lose_pubcomps() {
    publish(window);
    read();
    read(false);
    connect();
  }
  [[nodiscard]] std::size_t open() const {
    return fixture.state().find_session("c")->outgoing.size();
  }

  Fixture& fixture;
  const std::uint32_t window;
  Client* client = nullptr;
  bool conforms = false;          // Whether a PUBREL with an unknown id gets its PUBCOMP.
  std::set<std::uint16_t> held;   // The ids that await PUBREL.
  std::set<std::uint16_t> quota;  // The ids that use the send quota of this connection.
  std::size_t published = 0;
  std::size_t received = 0;
};

}  // namespace

TEST_CASE("QoS 2 arrives once and in order through random cuts, also if PUBRELs are ignored") {
  for (std::uint32_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    Fixture fixture;
    ExactSubscriber subscriber(fixture, 1 + seed % 5);
    subscriber.conforms = seed % 2 == 0;
    for (int cut = 0; cut < 12; ++cut) {
      subscriber.publish(random() % 6);
      for (auto reads = random() % 4; reads > 0; --reads) subscriber.read();
      if (random() % 4 != 0) subscriber.read(false);
      if (random() % 4 == 0) fixture.restart();
      subscriber.connect();
    }
    while (subscriber.read() > 0) continue;
    CHECK(subscriber.received == subscriber.published);
    CHECK(subscriber.held.empty());
    if (subscriber.conforms) CHECK(subscriber.open() == 0);
  }
}

TEST_CASE("a late PUBCOMP is awaited without a deadline, and frees no place of another message") {
  Fixture fixture;
  ExactSubscriber subscriber(fixture, 1);
  subscriber.lose_pubcomps();
  subscriber.publish(2);
  fixture.advance(1h);
  CHECK(subscriber.client->all() == std::vector<std::string>{"PUBREL #1", "t 1 q2 #2"});
  CHECK(subscriber.open() == 3);
  subscriber.client->send(ack(mqtt::PacketType::pubcomp, 1));
  CHECK(subscriber.open() == 2);
  CHECK(subscriber.client->next().empty());
}

TEST_CASE("ignored PUBRELs neither shrink the window nor pile up, however often that happens") {
  Fixture fixture;
  ExactSubscriber subscriber(fixture, 100);
  for (std::size_t round = 1; round <= 23; ++round) {
    subscriber.lose_pubcomps();
    REQUIRE(subscriber.received == subscriber.published);
    REQUIRE(subscriber.open() == std::min<std::size_t>(100 * round, 1'100));
  }
}

TEST_CASE("ignored PUBRELs are named, and are not taken for a client that hangs") {
  Fixture fixture;
  ExactSubscriber subscriber(fixture, 1);
  subscriber.lose_pubcomps();
  subscriber.publish(20);
  ProblemWatch watch;
  const Problems& problems = fixture.context().telemetry.notes.problems;
  watch.poll(fixture.context(), fixture.now);
  CHECK_FALSE(problems.is_open(ProblemKind::pubrel_ignored, "c"));
  for (const bool hangs : {false, true}) {
    for (int i = 0; i < 20; ++i) {
      if (!hangs) subscriber.read();
      fixture.advance(5s);
      watch.poll(fixture.context(), fixture.now);
    }
    CHECK(problems.is_open(ProblemKind::pubrel_ignored, "c"));
    CHECK(problems.is_open(ProblemKind::unacknowledged, "c") == hangs);
  }
}

}  // namespace tandemq
