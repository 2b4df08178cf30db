// The rule: a message that is routed in pages has the same result as one that is routed at once,
// and no record has only a part of it.
#include "access/acl.hpp"
#include "broker/messages/route.hpp"
#include "broker/operate.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace tandemq;

namespace {

void route_in_pages(Fixture& fixture) {
  fixture.context().ongoing.slice_is_over = [] { return true; };
  fixture.context().ongoing.broadcast_subscriptions = 1;
}

// Runs the ticks for all deferred work. Returns the number of those that were pages of a broadcast.
std::size_t finish_pages(Fixture& fixture) {
  Primary& primary = fixture.primary();
  std::size_t pages = 0;
  for (int i = 0; i < 10'000 && primary.broker().has_deferred(); ++i) {
    primary.tick(fixture.now);
    if (primary.broker().is_broadcasting()) {
      ++pages;
      CHECK_FALSE(primary.seal(fixture.now));
    } else {
      fixture.settle();
    }
  }
  return pages;
}

struct BroadcastResult {
  std::uint64_t digest = 0;
  std::vector<std::vector<std::string>> packets;  // By client.
  std::vector<std::uint64_t> drops;
  std::size_t pages = 0;
};

Client& join_receiver(Fixture& fixture, std::mt19937& random, const std::string& name) {
  mqtt::Connect connect = v5(name, random() % 4 == 0 ? 0 : 1'000);
  if (random() % 4 == 0)
    connect = with(std::move(connect), mqtt::PropertyId::maximum_packet_size, 100U);
  if (random() % 2 == 0) connect = with(std::move(connect), mqtt::PropertyId::receive_maximum, 1U);
  Client& client = fixture.join(std::move(connect));
  for (const char* const filter : {"all/#", "all/+", "$share/g/all/#"}) {
    const int qos = static_cast<int>(random() % 3);
    const auto identifier = static_cast<std::uint32_t>(random() % 3);
    if (random() % 2 == 0) client.subscribe(entry(filter, qos), identifier);
  }
  if (random() % 3 == 0) client.disconnect();
  return client;
}

BroadcastResult play_broadcasts(unsigned seed, bool in_pages) {
  std::mt19937 random(seed);
  Config config = quiet();
  config.limits.max_queued_messages = 3;
  config.queue_full.usual = static_cast<QueueFull>(seed % 4);
  config.mqtt.queue_qos0 = random() % 2 == 0;
  const auto rules = Acl::parse("topic deny all/secret\ntopic readwrite #\n");
  Fixture fixture(config, {Anonymous::everywhere,
                           {},
                           random() % 2 == 0 ? std::make_shared<const Acl>(*rules) : nullptr});
  std::vector<Client*> clients;
  for (int i = 0; i < 12; ++i)
    clients.push_back(&join_receiver(fixture, random, std::to_string(i)));
  if (in_pages) route_in_pages(fixture);
  BroadcastResult result;
  for (int i = 0; i < 8; ++i) {
    const std::string payload(random() % 4 == 0 ? 200 : 1, static_cast<char>('a' + i));
    const char* const topic = random() % 6 == 0 ? "all/secret" : "all/x";
    mqtt::Publish packet = message(topic, payload, static_cast<int>(random() % 3), 1);
    packet.retain = random() % 3 == 0;
    mqtt::Connect connect = v5("p" + std::to_string(i), 1'000);
    const bool is_will = random() % 4 == 0;
    if (is_will) {
      connect = with_will(std::move(connect), will("all/x", payload));
      connect.will->qos = packet.qos;
    }
    Client& publisher = *clients.emplace_back(&fixture.join(std::move(connect)));
    is_will ? publisher.lose() : publisher.send(packet);
    result.pages += finish_pages(fixture);
  }
  for (Client* const client : clients) result.packets.push_back(client->all());
  for (const DropReason reason :
       {DropReason::queue_full, DropReason::not_authorized, DropReason::packet_too_large})
    result.drops.push_back(fixture.drops(reason));
  result.digest = fixture.state().digest();
  return result;
}

void leave_two_receivers(Fixture& fixture) {
  for (const char* const name : {"r1", "r2"}) {
    Client& receiver = fixture.join(v5(name, 1'000));
    receiver.subscribe("all", 2);
    receiver.disconnect();
  }
}

}  // namespace

TEST_CASE("a broadcast in pages has the same result as routing at once") {
  std::size_t pages = 0;
  for (unsigned seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    const BroadcastResult at_once = play_broadcasts(seed, false);
    const BroadcastResult paged = play_broadcasts(seed, true);
    CHECK(at_once.pages == 0);
    CHECK(paged.packets == at_once.packets);
    CHECK(paged.drops == at_once.drops);
    CHECK(paged.digest == at_once.digest);
    pages += paged.pages;
  }
  CHECK(pages > 10'000);
}

TEST_CASE("no message overtakes a broadcast") {
  Fixture fixture;
  leave_two_receivers(fixture);
  Client& watch = fixture.join(v5("watch"));
  watch.subscribe("#");
  route_in_pages(fixture);
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  for (const char* const topic : {"all", "one"}) {
    Message sent;
    sent.topic = topic;
    sent.payload = "x";
    CHECK(publish_message(step, sent) == Routed::broadcast);
  }
  finish_pages(fixture);
  CHECK(watch.all() == std::vector<std::string>{"all x", "one x"});
}

TEST_CASE("a broker that stops completes its broadcast first") {
  Fixture fixture;
  leave_two_receivers(fixture);
  Client& publisher = fixture.join(v5("p", 1'000));
  route_in_pages(fixture);
  publisher.send(message("all", "x", 2, 1));
  fixture.primary().tick(fixture.now);
  REQUIRE(fixture.primary().is_between_pages());
  fixture.primary().broker().disconnect_clients(fixture.now, fixture.primary().effects());
  fixture.settle();
  CHECK(publisher.next() == "PUBREC #1");
  CHECK(fixture.state().queued_count() == 2);
}

TEST_CASE("a broadcast does not begin if its publisher has been closed in the same step") {
  Fixture fixture;
  leave_two_receivers(fixture);
  Client& publisher = fixture.join(v5("p", 1'000));
  route_in_pages(fixture);
  publisher.send(message("all", "x", 2, 1));
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  REQUIRE(kick(step, "p"));
  finish_pages(fixture);
  CHECK(publisher.next().starts_with("DISCONNECT"));
  CHECK(fixture.state().queued_count() == 0);
}

TEST_CASE("a publisher whose broadcast is refused again and again still times out") {
  Config config = quiet();
  config.limits.max_queued_messages = 1;
  config.queue_full.usual = QueueFull::block;
  Fixture fixture(config);
  leave_two_receivers(fixture);
  Client& publisher = fixture.join(v5("p"));
  publisher.publish("all", "first", 1);
  route_in_pages(fixture);
  publisher.send(message("all", "second", 1, 2));
  for (int retries = 0; retries < 4; ++retries) {
    finish_pages(fixture);
    CHECK_FALSE(publisher.closed());
    fixture.advance(config.limits.block_timeout / 4);
    fixture.context().backpressure.room_made = true;
    fixture.settle();
  }
  CHECK(publisher.closed());
}
