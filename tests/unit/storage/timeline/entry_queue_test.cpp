#include "storage/timeline/entry_queue.hpp"

#include <deque>
#include <random>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

TEST_CASE("an entry queue returns the same entries as a deque, including those moved to it") {
  std::mt19937_64 random(1);
  EntryQueue source;
  EntryQueue queue;
  std::deque<Entry> expected;
  for (std::int64_t step = 0; step < 5'000; ++step) {
    const bool grows = step / 500 % 2 == 0;
    if (expected.empty() || random() % 4 < (grows ? 3U : 1U)) {
      expected.push_back({.at = Instant{step},
                          .kind = static_cast<Kind>(random() % std::size_t(Kind::count)),
                          .subject = std::to_string(random()),
                          .count = random(),
                          .data = std::string(random() % 1'500, static_cast<char>(step))});
      if (step % 3 == 0) expected.back().last = Instant{step + 1};
      if (random() % 2 == 0) {
        queue.push_back(expected.back());
      } else {
        source.push_back(expected.back(), 7ms);
        REQUIRE(source.front_kind() == expected.back().kind);
        source.move_front_to(queue, -2ms);
        REQUIRE(source.empty());
        expected.back().at += 5ms;
        if (step % 3 == 0) expected.back().last += 5ms;
      }
    } else {
      expected.pop_front();
      queue.pop_front();
    }
    REQUIRE(queue.size() == expected.size());
    if (expected.empty()) {
      REQUIRE(queue.decoded_bytes() == 0);
      continue;
    }
    for (const std::size_t i : {std::size_t{0}, random() % queue.size(), queue.size() - 1})
      REQUIRE(queue[i] == expected[i]);
  }
}
