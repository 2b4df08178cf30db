#include "broker/clients/presence.hpp"

#include "base/json.hpp"
#include "broker/operate.hpp"
#include "storage/journal/acknowledgements.hpp"
#include "tests/unit/broker/fixture.hpp"

#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace tandemq;

namespace {

Config with_client_events(bool is_on = true) {
  Config config = quiet();
  config.mqtt.client_events = is_on;
  return config;
}

void switch_client_events(Fixture& fixture, bool is_on) {
  fixture.primary().broker().reload(with_client_events(is_on), fixture.context().policy.access,
                                    fixture.now, fixture.primary().effects());
  fixture.settle();
}

// A persistent subscriber, which checks that the events of each client id alternate.
struct PresenceChecker {
  explicit PresenceChecker(Fixture& scenario) : fixture(scenario) {
    reconnect();
    client->subscribe(kClientEventFilter, 1);
  }

  void reconnect() { client = &fixture.join(v5("checker", 100'000)); }

  // Acknowledges the new events, and returns them as "id:reason " or "id:connected ".
  std::string read() {
    std::string summary;
    for (auto packets = client->drain(); !packets.empty(); packets = client->drain()) {
      fixture.batch([&] {
        for (const mqtt::Packet& packet : packets) summary += take(std::get<mqtt::Publish>(packet));
      });
    }
    return summary;
  }

  std::string take(const mqtt::Publish& packet) {
    client->acknowledge(packet);
    topic = packet.topic;
    event = parse_json(packet.payload).value();
    const std::string id = event.at("clientid").get<std::string>();
    const bool alternates =
        topic.ends_with("/connected") ? online.insert(id).second : online.erase(id) == 1;
    CHECK_MESSAGE(alternates, topic);
    return id + ":" + event.value("reason", "connected") + " ";
  }

  void expect_true_set() {
    fixture.advance(1s);
    read();
    std::set<std::string> connected;
    fixture.state().for_each_session([&](const Session& session) {
      if (fixture.context().clients.connections.of(session.id) != nullptr)
        connected.insert(session.client_id);
    });
    CHECK((online == connected));
    CHECK(fixture.state().entry_group(EntryGroup::presence_notes).snapshot().size() ==
          connected.size());
  }

  Fixture& fixture;
  Client* client = nullptr;
  std::set<std::string> online{"checker"};
  std::string topic;  // The topic of the last event.
  Json event;
};

}  // namespace

TEST_CASE("client events are off by default, and a clean session then makes no record") {
  Fixture fixture;
  PresenceChecker checker(fixture);
  const std::size_t records = fixture.records().size();
  fixture.join(v5("pump")).disconnect();
  fixture.advance(1s);
  CHECK(checker.read().empty());
  CHECK(fixture.records().size() == records);
}

TEST_CASE("client events name the reason, and a takeover ends the old connection first") {
  Fixture fixture(with_client_events());
  PresenceChecker checker(fixture);
  fixture.join(v311("a")).disconnect();
  fixture.join(v5("a", 100)).lose();
  CHECK(checker.read() == "a:connected a:normal a:connected a:tcp_closed ");
  fixture.join(v5("a", 100));
  mqtt::Connect silent = v311("a");
  silent.keep_alive_s = 1;
  fixture.join(std::move(silent));
  fixture.advance(2s);
  CHECK(checker.read() == "a:connected a:takenover a:connected a:keepalive_timeout ");
  fixture.join(v5("a"));
  CHECK(fixture.connect(with_will(v5("a"), will("$SYS/brokers/x/clients/b/connected", "{}")))
            .closed());
  Step step(fixture.context(), fixture.now, fixture.primary().effects());
  CHECK(kick(step, "a"));
  fixture.settle();
  CHECK(checker.read() == "a:connected a:kicked ");
}

TEST_CASE("every client id becomes one harmless topic level, and is exact in the payload") {
  Fixture fixture(with_client_events());
  PresenceChecker checker(fixture);
  const std::map<std::string, std::string> levels = {
      {"a/+/#", "a%2F%2B%2F%23"},    {"a%2F", "a%252F"},
      {"\"\\\n", "\"\\%0A"},         {"\xC3\xA4", "\xC3\xA4"},
      {"\xEF\xBF\xBF", "%EF%BF%BF"}, {std::string(65'535, 'x'), std::string(509, 'x') + "..."}};
  for (const auto& level : levels) {
    fixture.join(v5(level.first));
    CHECK(checker.read() == level.first + ":connected ");
    CHECK(checker.topic == "$SYS/brokers/tandemq/clients/" + level.second + "/connected");
  }
}

TEST_CASE("a client event and its CONNACK wait for the commit, also on a nearly full disk") {
  Fixture fixture(with_client_events());
  Client& clean = fixture.join(v5("clean"));
  PresenceChecker checker(fixture);
  clean.subscribe(kClientEventFilter, 0);
  fixture.primary().broker().set_disk_low(true);
  fixture.holds_commits = true;
  Client& pump = fixture.connect(v311("pump"));
  CHECK(pump.all().empty());
  CHECK(clean.all().empty());
  CHECK(checker.read().empty());
  fixture.commit();
  CHECK(pump.all().size() == 1);
  CHECK(clean.all().size() == 1);
  CHECK(checker.read() == "pump:connected ");
}

TEST_CASE("a full queue drops and counts client events, and keeps nobody from connecting") {
  for (const QueueFull policy : {QueueFull::drop_oldest, QueueFull::reject, QueueFull::block}) {
    Config config = with_client_events();
    config.limits.max_queued_messages = 2;
    config.queue_full.usual = policy;
    Fixture fixture(config);
    PresenceChecker checker(fixture);
    checker.client->lose();
    for (const char* const id : {"a", "b", "c"}) fixture.join(v5(id));
    CHECK(fixture.drops(DropReason::queue_full) == 2);
  }
}

TEST_CASE("a restart between two pages of client events loses and repeats none") {
  Fixture fixture(with_client_events());
  PresenceChecker checker(fixture);
  fixture.batch([&] {
    for (int i = 0; i < 100; ++i)
      fixture.connect(v311(std::to_string(i) + std::string(2'000, 'x')));
  });
  checker.expect_true_set();
  CHECK(fixture.state().config().snapshot().empty());
  std::size_t before = 101;
  for (int restarts = 0; restarts < 2; ++restarts) {
    fixture.restart();
    fixture.advance(0ms);
    const std::size_t left =
        fixture.state().entry_group(EntryGroup::presence_notes).snapshot().size();
    CHECK(left > 0);
    CHECK(left < before);
    before = left;
  }
  fixture.restart();
  checker.reconnect();
  checker.expect_true_set();
}

TEST_CASE("a lost record with only notes of clients and token keys has acknowledged nothing") {
  OpenedRecord record;
  record.mutations.emplace_back(
      ConfigPut{client_note_key(EntryGroup::presence_notes, std::string(32, 'h')), "note"});
  record.mutations.emplace_back(
      ConfigPut{client_note_key(EntryGroup::login_notes, std::string(32, 'h')), "note"});
  record.mutations.emplace_back(ConfigPut{config_note_key(ConfigNote::provider_keys), "keys"});
  CHECK_FALSE(acknowledges(record));
}

TEST_CASE("client events lead to the true set through random visits, restarts and switches") {
  for (std::uint32_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    std::mt19937 generator(seed);
    Fixture fixture(with_client_events());
    PresenceChecker checker(fixture);
    std::map<std::string, Client*> clients;
    for (int i = 0; i < 200; ++i) {
      const std::string id = std::to_string(generator() % 8);
      const auto choice = generator() % 12;
      if (choice < 5) {
        clients[id] = &fixture.join(v311(id, choice < 3));
      } else if (choice < 8) {
        if (clients.contains(id) && !clients[id]->closed()) clients[id]->lose();
      } else if (choice < 10) {
        switch_client_events(fixture, choice == 8);
      } else if (choice == 10) {
        fixture.restart();
        checker.reconnect();
      } else if (fixture.context().policy.config.mqtt.client_events) {
        checker.expect_true_set();
      }
      checker.read();
    }
    switch_client_events(fixture, true);
    checker.expect_true_set();
  }
}
