#include "base/packed_map.hpp"

#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a packed map behaves like a std::map while it grows and empties") {
  std::mt19937_64 random(1);
  for (const std::size_t padding_max : {1U, 40U, 700U}) {  // The last exceeds a block.
    const auto random_key = [&] {
      const std::size_t number = random() % 600;
      if (number == 0) return std::string();
      return static_cast<char>(number) + std::string(number % padding_max, '\0');
    };
    PackedMap map;
    std::map<std::string, std::string> expected;
    for (int step = 0; step < 12'000; ++step) {
      const std::string key = random_key();
      const auto found = expected.find(key);
      const auto earlier = found == expected.end() ? std::nullopt : std::optional(found->second);
      REQUIRE(map.find(key) == earlier);
      if (step / 3'000 % 2 == 0 && random() % 4 != 0) {
        expected[key].assign(random() % 12, static_cast<char>(step));
        REQUIRE(map.put(key, expected[key]) == earlier);
      } else {
        expected.erase(key);
        REQUIRE(map.erase(key) == earlier);
      }
      REQUIRE(map.size() == expected.size());
      if (step % 10 != 0) continue;
      const std::string from = random_key();
      const std::size_t count = random() % 80;
      std::vector<PackedMap::Entry> page;
      for (auto next = expected.lower_bound(from); next != expected.end() && page.size() < count;)
        page.emplace_back(*next++);
      REQUIRE(map.page(from, count) == page);
    }
  }
}

TEST_CASE("a packed map merges its blocks when most keys are erased, in either order") {
  for (const bool ascends : {true, false}) {
    PackedMap map;
    for (int i = 10'000; i < 20'000; ++i) map.put(std::to_string(i), "value");
    for (int i = 0; i < 10'000; ++i)
      if (i % 20 != 0) map.erase(std::to_string(ascends ? 10'000 + i : 19'999 - i));
    CHECK(map.size() == 500);
    CHECK(map.block_count() <= 50);
  }
}
