#include "sink/kafka/importer.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <random>
#include <set>

#include <doctest/doctest.h>

using namespace tandemq;
using kafka::Importer;
using mqtt::PacketType;
using mqtt::ReasonCode;
using Values = std::vector<std::string>;

namespace {

// One partition of Kafka, a broker with the rules for QoS 2 and positions, and an importer.
class Plant {
 public:
  explicit Plant(std::uint32_t seed = 1) : random(seed) {}

  void produce(const std::string& key, const std::string& value, std::int64_t gap = 0) {
    records[high] = {high, ++clock_ms, key, value, {}};
    high += 1 + gap;
  }

  // Loses the packets that are under way, like a failover or a killed process.
  void reconnect() {
    welcome.session_present = importer.has_value();
    const auto stored = position.empty() ? std::nullopt : kafka::parse_position(position);
    importer.emplace(route_, 0, welcome, stored, Importer::Start{from_earliest, 1, clock_ms});
    packets_.clear();
    is_backed_off_ = false;
  }

  void step() {
    now_ += 100ms;
    Importer::Actions actions = importer->poll(now_);
    std::ranges::move(actions.packets, std::back_inserter(packets_));
    std::ranges::move(actions.incidents, std::back_inserter(incidents));
    if (actions.read_from) cursor_ = *actions.read_from;
    if (actions.locate) return importer->on_located(bounds(actions.locate_time_ms));
    for (auto count = random() % 300; count > 0 && importer->wants_records(); --count) fetch();
    for (auto count = random() % 3'000; count > 0 && !packets_.empty(); --count) {
      std::visit([this](const auto& packet) { handle(packet); }, packets_.front());
      packets_.pop_front();
    }
  }

  void settle() {
    if (!importer) reconnect();
    for (int i = 0; i < 200 || !packets_.empty(); ++i) step();
  }

  std::minstd_rand random;
  std::map<std::int64_t, kafka::Record> records;
  std::int64_t low = 0;
  std::int64_t high = 0;
  std::int64_t clock_ms = 1'000;
  bool from_earliest = true;
  SinkWelcome welcome;
  std::optional<Importer> importer;
  std::string position;
  std::set<std::uint16_t> open_ids;
  std::set<std::string> denied;
  std::size_t room = SIZE_MAX;  // The number of messages at which the queue is full.
  Values published;
  std::vector<kafka::Incident> incidents;

 private:
  kafka::Bounds bounds(std::optional<std::int64_t> time_ms) const {
    if (!time_ms) return {low, high};
    for (const auto& [offset, record] : records)
      if (record.time_ms >= *time_ms) return {low, high, offset};
    return {low, high, high};
  }

  void fetch() {
    if (cursor_ < low || cursor_ > high) return importer->on_error("", now_);
    const auto next = records.lower_bound(cursor_);
    if (next == records.end()) return importer->on_end(cursor_ = high);
    cursor_ = next->first + 1;
    importer->on_record(kafka::Record(next->second));
  }

  void handle(const mqtt::Publish& packet) {
    if (packet.qos == mqtt::QoS::at_least_once) {
      position = packet.payload;
      is_backed_off_ = false;
      return importer->on_ack({PacketType::puback, packet.packet_id, {}, {}}, now_);
    }
    ReasonCode reason = ReasonCode::success;
    if (open_ids.contains(packet.packet_id)) {
      REQUIRE(packet.dup);
    } else if (is_backed_off_ || published.size() >= room) {
      is_backed_off_ = true;
      reason = ReasonCode::quota_exceeded;
    } else if (denied.contains(packet.topic)) {
      reason = ReasonCode::not_authorized;
    } else {
      open_ids.insert(packet.packet_id);
      published.push_back(packet.payload);
    }
    importer->on_ack({PacketType::pubrec, packet.packet_id, reason, {}}, now_);
  }
  void handle(const mqtt::Ack& pubrel) { open_ids.erase(pubrel.packet_id); }
  template <class Packet>
  void handle(const Packet&) {
    FAIL("an unexpected packet");
  }

  const kafka::InRoute route_{"orders", "in/{key}"};
  Instant now_;
  std::deque<mqtt::Packet> packets_;
  std::int64_t cursor_ = 0;
  bool is_backed_off_ = false;
};

}  // namespace

TEST_CASE("each record is published once and in order, across gaps, reconnects and full queues") {
  // Some gaps give the next record the packet id of an earlier one.
  const std::int64_t gaps[] = {1, kafka::kImportWindow - 1, kafka::kImportWindow,
                               kafka::kImportPacketIds - 1, kafka::kImportPacketIds - 40};
  for (std::uint32_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    Plant plant(seed);
    Values all;
    while (all.size() < 1'000) {
      all.push_back(std::to_string(all.size()));
      plant.produce("k", all.back(), plant.random() % 80 == 0 ? gaps[plant.random() % 5] : 0);
    }
    plant.reconnect();
    for (int i = 0; i < 5'000 && plant.published.size() < all.size(); ++i) {
      plant.room = plant.published.size() + plant.random() % 60;
      plant.step();
      if (plant.random() % 12 == 0 && !plant.position.empty()) plant.reconnect();
    }
    plant.settle();
    CHECK((plant.published == all));
    CHECK(plant.open_ids.empty());
    CHECK(plant.incidents.empty());
  }
}

TEST_CASE("without a position, a partition begins at its end unless the settings say otherwise") {
  Plant plant;
  plant.from_earliest = false;
  plant.produce("k", "old");
  plant.settle();
  plant.produce("k", "new");
  plant.reconnect();
  plant.settle();
  CHECK(plant.published == Values{"new"});
  CHECK(plant.position == "1 2 1 1002 1");

  plant.position.clear();  // The operator deletes it while the broker remembers an id.
  plant.open_ids = {kafka::packet_id_of(0)};
  plant.from_earliest = true;
  plant.reconnect();
  plant.settle();
  CHECK(plant.published == Values{"new", "old", "new"});
}

TEST_CASE("a record that can never be published is reported, and stops none behind it") {
  Plant plant;
  plant.welcome.packet_size_max = 100;
  plant.denied = {"in/secret"};
  plant.produce("a/#", "invalid");
  plant.produce("a", std::string(100, 'x'));
  plant.produce("secret", "1");
  plant.produce("secret", "2");
  plant.produce("a", "good");
  plant.settle();
  CHECK(plant.published == Values{"good"});
  REQUIRE(plant.incidents.size() == 4);
  CHECK(plant.incidents[0].text ==
        "the record at offset 0 of orders, partition 0, because its key 'a/#' gives no valid MQTT "
        "topic");
  CHECK(plant.importer->problem().empty());
}

TEST_CASE("records wait while no topic is allowed, or while the queue is full") {
  Plant plant;
  SUBCASE("no right") {
    plant.denied = {"in/a", "in/b"};
  }
  SUBCASE("no room") {
    plant.room = 0;
  }
  for (const char* value : {"a1", "b1", "a2"}) plant.produce({value[0]}, value);
  plant.settle();
  CHECK(
      plant.importer->problem().starts_with("the record at offset 0 of orders, partition 0 waits"));
  plant.denied.clear();
  plant.room = SIZE_MAX;
  plant.settle();
  CHECK(plant.published == Values{"a1", "b1", "a2"});
  CHECK(plant.incidents.empty());
  CHECK(plant.importer->problem().empty());
}

TEST_CASE("records that Kafka has deleted unread are counted, but a commit marker is not") {
  Plant plant;
  plant.produce("k", "first", 1);
  plant.settle();
  std::uint64_t lost = 0;
  SUBCASE("only records that were read") {}
  SUBCASE("five more") {
    for (; lost < 5; ++lost) plant.produce("k", "lost");
  }
  plant.records.clear();
  plant.low = plant.high;
  plant.produce("k", "last");
  plant.reconnect();
  plant.settle();
  CHECK(plant.published == Values{"first", "last"});
  CHECK((plant.incidents.empty() ? 0 : plant.incidents.front().count) == lost);
}

TEST_CASE("a topic that was created again or truncated continues with its first newer record") {
  Plant plant;
  Values expected = {"0", "1", "2"};
  for (const std::string& value : expected) plant.produce("k", value);
  plant.settle();
  std::size_t added = 1;
  SUBCASE("created again, and shorter") {
    plant.high = 0;
  }
  SUBCASE("created again, and longer by now") {
    plant.high = 0;
    added = 5;
  }
  SUBCASE("truncated") {
    plant.high = 1;
  }
  plant.records.erase(plant.records.lower_bound(plant.high), plant.records.end());
  for (; added > 0; --added) plant.produce("k", expected.emplace_back("new"));
  plant.reconnect();
  plant.settle();
  CHECK(plant.published == expected);
  REQUIRE(plant.incidents.size() == 1);
  CHECK(plant.incidents.front().text.find("created again or truncated") != std::string::npos);
}

TEST_CASE("only five numbers in their ranges are a position") {
  const kafka::ImportPosition position{1, 2, -1, 4, 5};
  CHECK((kafka::parse_position(kafka::format_position(position)) == position));
  for (const char* text : {"", "1 2", "1 2 3 4 5 6", "-1 2 3 4 5", "1 9223372036854775807 3 4 5"})
    CHECK_FALSE(kafka::parse_position(text));
}
