#include "broker/telemetry/topic_meter.hpp"

#include "base/excerpt.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

struct WatchedMeter {
  WatchedMeter() { open({}); }

  void open(std::vector<std::string> branches) {
    meter.begin(std::make_shared<TopicWatch>(TopicWatch{std::move(branches), {}}), now);
  }
  void add(const std::string& topic, const std::string& payload = "1") {
    meter.add({topic, payload, payload.size()}, now);
  }
  [[nodiscard]] std::string value(const std::string& topic) const {
    const TopicMeter::Node* const node = meter.find(topic);
    return std::string(node ? meter.value_of(*node).value_or("no value") : "no node");
  }
  // Adds topics of 500 bytes below the branch until one is left out, and returns their number.
  std::uint32_t fill(const std::string& branch) {
    for (std::uint32_t count = 0;; ++count) {
      const std::string topic = branch + std::to_string(count) + std::string(490, 'x');
      add(topic);
      if (meter.find(topic) == nullptr) return count;
    }
  }

  TopicMeter meter;
  Instant now{1'000'000};
};

}  // namespace

TEST_CASE("the meter keeps the beginning of each last value, and counts for all branches") {
  WatchedMeter watched;
  for (const char* topic : {"a/b/c", "a/b/c", "a/b", "a//", "/x", "/"}) watched.add(topic, topic);
  CHECK(watched.meter.find("a")->messages_below == 4);
  CHECK(watched.meter.find("a")->topics_below == 3);
  CHECK(watched.meter.find("")->topics_below == 2);
  CHECK(watched.value("a") == "no value");
  CHECK(watched.value("a/") == "no value");
  for (const char* topic : {"a/b/c", "a/b", "a//", "/x", "/"}) {
    CHECK(watched.value(topic) == topic);
    CHECK(std::string(watched.meter.name_of(*watched.meter.find(topic))) == topic);
  }
  watched.add("a/b/c", std::string(1'000, 'v'));
  CHECK(watched.value("a/b/c") == std::string(TopicMeter::kValueBytesMax, 'v'));
  CHECK(watched.meter.find("a/b/c")->payload_bytes == 1'000);
  CHECK(watched.value("a/b") == "a/b");
  watched.add("a/b/c", "");
  CHECK(watched.value("a/b/c").empty());
}

TEST_CASE("names that differ in one byte or only in length are different topics") {
  WatchedMeter watched;
  std::size_t count = 0;
  for (std::size_t size = 1; size <= 50; ++size)
    for (std::size_t place = 0; place <= size; ++place, ++count) {
      std::string topic(size, 'x');
      if (place < size) topic[place] = 'y';
      watched.add(topic);
    }
  CHECK(watched.meter.nodes().size() == count + 1);
}

TEST_CASE("100,000 short topics fit with their values") {
  WatchedMeter watched;
  for (int i = 0; i < 100'000; ++i)
    watched.add("plant/" + std::to_string(i % 100) + "/" + std::to_string(i), std::to_string(i));
  CHECK_FALSE(watched.meter.has_left_out());
  CHECK(watched.meter.find("plant")->topics_below == 100'000);
  CHECK(watched.value("plant/0/0") == "0");
}

TEST_CASE("a full meter says so, keeps its topics, and makes room for a branch that is opened") {
  WatchedMeter watched;
  watched.add("slow/t", "21");
  watched.add(std::string(65'000, 'x'));
  CHECK(watched.value(excerpt(std::string(65'000, 'x'))) == "1");
  const std::uint32_t kept = watched.fill("flood/");
  CHECK(watched.meter.has_left_out());
  CHECK(watched.meter.find("flood")->topics_below == kept);
  CHECK(watched.meter.find("flood")->messages_below == kept + 1);
  watched.add("hall/t");
  CHECK(watched.value("hall") == "no node");

  watched.open({"flood/"});
  CHECK(watched.fill("flood/more") > 1'000);
  CHECK(watched.meter.memory_size() <= TopicMeter::kBytesMax);
  const std::uint64_t generation = watched.meter.generation();
  watched.open({"hall/"});
  CHECK(watched.meter.generation() != generation);
  CHECK(watched.meter.find("flood")->topics_below == kept);
  watched.add("hall/t", "22");
  CHECK(watched.value("hall/t") == "22");
  CHECK(watched.value("slow/t") == "21");
}

TEST_CASE("a value without space of its own is kept until later ones overwrite it") {
  WatchedMeter watched;
  const std::string large(TopicMeter::kValueBytesMax, 'v');
  for (int i = 0; i < 9'000; ++i) watched.add(std::to_string(i), large);
  watched.add("late", "21");
  CHECK(watched.value("late") == "21");
  for (int i = 0; i < 9'000; ++i) watched.add("busy", large);
  CHECK(watched.value("late") == "no value");
  CHECK(watched.value("busy") == large);
  CHECK(watched.value("0") == large);
  CHECK_FALSE(watched.meter.has_left_out());
}

TEST_CASE("a tap limits the topic and its subtopics separately, and keeps the newest value") {
  TopicTap tap("hall");
  Instant now{1'000'000};
  const auto offer = [&](const char* topic, const std::string& payload) {
    Message message;
    message.topic = topic;
    message.payload = payload;
    if (tap.wants(topic)) tap.put(message, payload.size(), "p", 1, now);
  };
  for (const char* topic : {"hallway", "hal", "ball", "hall/t"})
    offer(topic, std::string(999, 'x'));
  TopicTap::Taken taken = tap.take(now);
  REQUIRE(taken.samples.size() == 1);
  CHECK(taken.samples[0].message.payload.size() == TopicTap::kBelowBytesMax);
  CHECK(taken.samples[0].payload_bytes == 999);
  CHECK_FALSE(taken.has_skipped);

  const auto flood_for_a_second = [&] {
    for (int i = 0; i < 1'000; ++i) offer("hall/t", "x");
    for (int i = 0; i < 1'000; ++i) offer("hall", std::to_string(i));
    return tap.take(now += 1s);
  };
  CHECK(flood_for_a_second().samples.size() == 2 * TopicTap::kBurst + 1);
  taken = flood_for_a_second();
  CHECK(taken.samples.size() == 5 + 20 + 1);
  CHECK(taken.samples.back().message.payload == "999");
  CHECK(taken.has_skipped);
}

}  // namespace tandemq
