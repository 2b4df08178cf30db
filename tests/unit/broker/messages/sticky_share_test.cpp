#include "tests/unit/broker/fixture.hpp"

#include <map>
#include <random>
#include <set>
#include <string>

using namespace tandemq;

namespace {

Config sticky_config(ShareStrategy strategy) {
  Config config = quiet();
  config.mqtt.share_strategy = strategy;
  return config;
}

// Publishes numbered messages for some keys, and checks that they are acknowledged in order.
struct StickyFixture {
  static constexpr unsigned kKeys = 24;

  explicit StickyFixture(ShareStrategy strategy)
      : fixture(sticky_config(strategy)), by_topic(strategy == ShareStrategy::by_topic) {}

  void join(const std::string& id, std::uint32_t expiry_s = 1'000) {
    Client& member = fixture.join(with(v5(id, expiry_s), mqtt::PropertyId::receive_maximum, 5U));
    if (!member.connack.session_present) member.subscribe("$share/g/#", 1);
    members[id] = &member;
    fixture.advance(1ms);
  }
  void end_member(const std::string& id) {
    members.at(id)->send(with(mqtt::Disconnect{}, mqtt::PropertyId::session_expiry_interval, 0U));
    members.erase(id);
    while (fixture.primary().broker().has_deferred())
      fixture.batch([&] { fixture.primary().tick(fixture.now); });
  }
  void publish_round() {
    ++rounds;
    for (unsigned i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i);
      const std::string varying = std::to_string(rounds % 3);
      const std::string id = by_topic ? varying : key;
      Client*& publisher = publishers[id];
      if (publisher == nullptr || publisher->closed()) publisher = &fixture.join(v311(id));
      publisher->publish(by_topic ? key : varying, std::to_string(rounds * kKeys + i), 1);
    }
    fixture.advance(1ms);
  }
  bool work(const std::string& id) {
    const auto packets = members.at(id)->drain();
    for (const mqtt::Packet& packet : packets) {
      const auto& received = std::get<mqtt::Publish>(packet);
      const std::size_t value = std::stoul(received.payload);
      const std::size_t expected = ++done[value % kKeys];
      REQUIRE(value / kKeys == expected);
      workers[value % kKeys].insert(id);
      members.at(id)->acknowledge(received);
    }
    fixture.advance(1ms);
    return !packets.empty();
  }
  void finish_work() {
    for (const auto& member : members)
      while (work(member.first)) continue;
    for (unsigned i = 0; i < kKeys; ++i) CHECK(done[i] == rounds);
  }

  Fixture fixture;
  bool by_topic;
  unsigned rounds = 0;
  std::map<std::string, Client*> members;
  std::map<std::string, Client*> publishers;
  std::map<std::size_t, std::size_t> done;
  std::map<std::size_t, std::set<std::string>> workers;
};

}  // namespace

TEST_CASE("a sticky group keeps its assignment while its members return after a restart") {
  for (const auto strategy : {ShareStrategy::by_publisher, ShareStrategy::by_topic}) {
    StickyFixture scenario(strategy);
    for (const char* id : {"a", "b", "c"}) scenario.join(id);
    scenario.publish_round();
    scenario.finish_work();
    scenario.publish_round();
    scenario.fixture.restart();
    for (const char* id : {"c", "b", "a"}) {
      scenario.join(id);
      scenario.fixture.advance(2s);
      scenario.publish_round();
      while (scenario.work(id)) continue;
    }
    scenario.finish_work();
    std::set<std::string> used;
    for (const auto& key : scenario.workers) {
      CHECK(key.second.size() == 1);
      used.insert(*key.second.begin());
    }
    CHECK(used.size() == 3);
  }
}

TEST_CASE("a sticky group keeps the order while members come and go at random") {
  for (unsigned seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    std::mt19937 generator(seed);
    StickyFixture scenario(seed % 2 == 0 ? ShareStrategy::by_publisher : ShareStrategy::by_topic);
    for (int i = 0; i < 100; ++i) {
      const std::string id = "member" + std::to_string(generator() % 4);
      const auto action = generator() % 10;
      if (!scenario.members.contains(id)) {
        scenario.join(id, seed % 3 == 0 ? 0U : 1'000U);
      } else if (action == 0 && scenario.members.size() > 1) {
        scenario.end_member(id);
      } else if (action == 1) {
        scenario.publish_round();
      } else {
        scenario.work(id);
      }
    }
    scenario.finish_work();
  }
}

TEST_CASE("no new message overtakes a sticky backlog that moves in pages") {
  StickyFixture scenario(ShareStrategy::by_publisher);
  scenario.join("leaver");
  for (int i = 0; i < 25; ++i) scenario.publish_round();
  for (const char* id : {"a", "b"}) scenario.join(id);
  scenario.end_member("leaver");
  scenario.publish_round();
  scenario.finish_work();
  // Without a backlog, the successor shares the publishers with the other member.
  scenario.publish_round();
  CHECK(scenario.work("a"));
  CHECK(scenario.work("b"));
}
