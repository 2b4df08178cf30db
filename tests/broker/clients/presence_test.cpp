#include "broker/clients/presence.hpp"

#include "base/json.hpp"
#include "broker/operate.hpp"
#include "journal/acknowledgements.hpp"
#include "tests/broker/lab.hpp"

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

void switch_client_events(Lab& lab, bool is_on) {
  lab.primary().broker().reload(with_client_events(is_on), lab.context().policy.access, lab.now,
                                lab.primary().effects());
  lab.settle();
}

// A persistent subscriber, which checks that the events of each client id alternate.
struct PresenceChecker {
  explicit PresenceChecker(Lab& fixture) : lab(fixture) {
    reconnect();
    client->subscribe(kClientEventFilter, 1);
  }

  void reconnect() { client = &lab.join(v5("checker", 100'000)); }

  // Acknowledges the new events, and returns them as "id:reason " or "id:connected ".
  std::string read() {
    std::string summary;
    for (auto packets = client->drain(); !packets.empty(); packets = client->drain()) {
      lab.batch([&] {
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
    lab.advance(1s);
    read();
    std::set<std::string> connected;
    lab.state().for_each_session([&](const Session& session) {
      if (lab.context().clients.connections.of(session.id) != nullptr)
        connected.insert(session.client_id);
    });
    CHECK((online == connected));
    CHECK(lab.state().entry_group(EntryGroup::presence_notes).snapshot().size() ==
          connected.size());
  }

  Lab& lab;
  Client* client = nullptr;
  std::set<std::string> online{"checker"};
  std::string topic;  // The topic of the last event.
  Json event;
};

}  // namespace

TEST_CASE("client events are off by default, and a clean session then makes no record") {
  Lab lab;
  PresenceChecker checker(lab);
  const std::size_t records = lab.records().size();
  lab.join(v5("pump")).disconnect();
  lab.advance(1s);
  CHECK(checker.read().empty());
  CHECK(lab.records().size() == records);
}

TEST_CASE("client events name the reason, and a takeover ends the old connection first") {
  Lab lab(with_client_events());
  PresenceChecker checker(lab);
  lab.join(v311("a")).disconnect();
  lab.join(v5("a", 100)).lose();
  CHECK(checker.read() == "a:connected a:normal a:connected a:tcp_closed ");
  lab.join(v5("a", 100));
  mqtt::Connect silent = v311("a");
  silent.keep_alive_s = 1;
  lab.join(std::move(silent));
  lab.advance(2s);
  CHECK(checker.read() == "a:connected a:takenover a:connected a:keepalive_timeout ");
  lab.join(v5("a"));
  CHECK(lab.connect(with_will(v5("a"), will("$SYS/brokers/x/clients/b/connected", "{}"))).closed());
  Step step(lab.context(), lab.now, lab.primary().effects());
  CHECK(kick(step, "a"));
  lab.settle();
  CHECK(checker.read() == "a:connected a:kicked ");
}

TEST_CASE("every client id becomes one harmless topic level, and is exact in the payload") {
  Lab lab(with_client_events());
  PresenceChecker checker(lab);
  const std::map<std::string, std::string> levels = {
      {"a/+/#", "a%2F%2B%2F%23"},    {"a%2F", "a%252F"},
      {"\"\\\n", "\"\\%0A"},         {"\xC3\xA4", "\xC3\xA4"},
      {"\xEF\xBF\xBF", "%EF%BF%BF"}, {std::string(65'535, 'x'), std::string(509, 'x') + "..."}};
  for (const auto& level : levels) {
    lab.join(v5(level.first));
    CHECK(checker.read() == level.first + ":connected ");
    CHECK(checker.topic == "$SYS/brokers/tandemq/clients/" + level.second + "/connected");
  }
}

TEST_CASE("a client event and its CONNACK wait for the commit, also on a nearly full disk") {
  Lab lab(with_client_events());
  Client& clean = lab.join(v5("clean"));
  PresenceChecker checker(lab);
  clean.subscribe(kClientEventFilter, 0);
  lab.primary().broker().set_disk_low(true);
  lab.holds_commits = true;
  Client& pump = lab.connect(v311("pump"));
  CHECK(pump.all().empty());
  CHECK(clean.all().empty());
  CHECK(checker.read().empty());
  lab.commit();
  CHECK(pump.all().size() == 1);
  CHECK(clean.all().size() == 1);
  CHECK(checker.read() == "pump:connected ");
}

TEST_CASE("a full queue drops and counts client events, and keeps nobody from connecting") {
  for (const QueueFull policy : {QueueFull::drop_oldest, QueueFull::reject, QueueFull::block}) {
    Config config = with_client_events();
    config.limits.max_queued_messages = 2;
    config.queue_full.usual = policy;
    Lab lab(config);
    PresenceChecker checker(lab);
    checker.client->lose();
    for (const char* const id : {"a", "b", "c"}) lab.join(v5(id));
    CHECK(lab.drops(DropReason::queue_full) == 2);
  }
}

TEST_CASE("a restart between two pages of client events loses and repeats none") {
  Lab lab(with_client_events());
  PresenceChecker checker(lab);
  lab.batch([&] {
    for (int i = 0; i < 100; ++i) lab.connect(v311(std::to_string(i) + std::string(2'000, 'x')));
  });
  checker.expect_true_set();
  CHECK(lab.state().config().snapshot().empty());
  std::size_t before = 101;
  for (int restarts = 0; restarts < 2; ++restarts) {
    lab.restart();
    lab.advance(0ms);
    const std::size_t left = lab.state().entry_group(EntryGroup::presence_notes).snapshot().size();
    CHECK(left > 0);
    CHECK(left < before);
    before = left;
  }
  lab.restart();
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
    Lab lab(with_client_events());
    PresenceChecker checker(lab);
    std::map<std::string, Client*> clients;
    for (int i = 0; i < 200; ++i) {
      const std::string id = std::to_string(generator() % 8);
      const auto choice = generator() % 12;
      if (choice < 5) {
        clients[id] = &lab.join(v311(id, choice < 3));
      } else if (choice < 8) {
        if (clients.contains(id) && !clients[id]->closed()) clients[id]->lose();
      } else if (choice < 10) {
        switch_client_events(lab, choice == 8);
      } else if (choice == 10) {
        lab.restart();
        checker.reconnect();
      } else if (lab.context().policy.config.mqtt.client_events) {
        checker.expect_true_set();
      }
      checker.read();
    }
    switch_client_events(lab, true);
    checker.expect_true_set();
  }
}
