#include "storage/timeline/recorder.hpp"

#include "tests/unit/storage/timeline/take_entries.hpp"

#include <algorithm>
#include <map>
#include <random>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

TEST_CASE("the recorder sums equal drops, and keeps the order of a client's connections") {
  Recorder recorder;
  for (const int time : {1, 2})
    for (const Kind kind : {Kind::dropped, Kind::connected, Kind::disconnected})
      recorder.add(
          {.at = Instant{time}, .kind = kind, .subject = "pump", .text = std::to_string(time)});
  const std::vector<Entry> entries = take_entries(recorder);
  REQUIRE(entries.size() == 5);
  CHECK(entries[0] == Entry{Instant{1}, Instant{2}, Kind::dropped, "", "pump", "", "", "2", 2});
  CHECK(entries[3].kind == Kind::connected);
  CHECK(entries[3].last == Instant{});
  CHECK(recorder.empty());
}

TEST_CASE("the recorder names each device of a fleet, even after a noisy client") {
  Recorder recorder;
  const std::string text(80, 't');
  for (int i = 0; i < 30'000; ++i)
    recorder.add({.kind = Kind::disconnected, .subject = "noisy", .text = text});
  for (int i = 0; i < 19'000; ++i)
    recorder.add({.kind = Kind::disconnected, .subject = std::to_string(i), .text = text});
  const std::vector<Entry> entries = take_entries(recorder);
  CHECK(entries.size() == 19'000 + 65);
  CHECK(entries.back().subject == "18999");
}

TEST_CASE(
    "the recorder keeps exact totals of any flood in bounded memory, and blames no bystander") {
  std::mt19937_64 random(1);
  for (const unsigned clients : {3U, 1'000'000U}) {
    for (const unsigned codes : {3U, 1'000'000U}) {
      Recorder recorder;
      std::map<std::string, std::uint64_t> by_client;
      std::uint64_t total = 0;
      for (int i = 0; i < 6'000; ++i) {
        const Entry entry{.kind = Kind::dropped,
                          .subject = std::to_string(random() % clients),
                          .topic = std::to_string(random() % 500),
                          .code = std::to_string(random() % codes),
                          .text = std::string(3'000, 't'),
                          .count = 1 + random() % 3};
        total += entry.count;
        by_client[entry.subject] += entry.count;
        recorder.add(entry);
      }
      const Entry takeover{.kind = Kind::role, .subject = "b", .code = "took_over"};
      recorder.add(takeover);
      std::vector<Entry> entries = take_entries(recorder);
      CHECK(entries.back() == takeover);
      entries.pop_back();
      CHECK(entries.size() * kEntryTextMax <= Recorder::kKindBytesMax);
      for (const Entry& entry : entries) {
        total -= entry.count;
        if (entry.subject.empty()) continue;
        REQUIRE(by_client[entry.subject] >= entry.count);
        by_client[entry.subject] -= entry.count;
      }
      CHECK(total == 0);
    }
  }
}

TEST_CASE("the recorder sums the repeated events of a fleet by device, even when it is full") {
  for (const std::size_t devices : {10'000U, 30'000U, 50'000U}) {
    Recorder recorder;
    for (const int time : {1, 2, 3})
      for (std::size_t i = 0; i < devices; ++i)
        recorder.add({.at = Instant{time},
                      .kind = Kind::connected,
                      .subject = std::to_string(i),
                      .text = std::to_string(time) + std::string(20, 't')});
    std::map<std::string, std::uint64_t> by_client;
    std::uint64_t total = 0;
    for (const Entry& entry : take_entries(recorder)) {
      total += entry.count;
      if (entry.subject.empty()) continue;
      by_client[entry.subject] += entry.count;
      if (devices == 10'000) REQUIRE(entry.text.starts_with(std::to_string(end_of(entry).ms)));
    }
    CHECK(total == 3 * devices);
    CHECK(by_client.size() >= std::min<std::size_t>(devices, 25'000));
    // These devices come after the entries of their own, and before the sum of the flood.
    for (int i = 5'000; i < 10'000; ++i) REQUIRE(by_client[std::to_string(i)] == 3);
  }
}
