#include "storage/state/queue_depths.hpp"

#include <algorithm>
#include <numeric>
#include <random>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("the deepest of many queues is known after each change") {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): each run is the same.
  std::vector<std::size_t> queues(20);
  QueueDepths depths;
  for (int i = 0; i < 100'000; ++i) {
    std::size_t& queue = queues[random() % queues.size()];
    const auto choice = random() % 100;
    if (choice == 0) {
      depths.end(queue);
      queue = 0;
    } else if (choice < 50 && queue > 0) {
      depths.shrink(--queue);
    } else if (choice == 99) {
      depths.grow(queue += 64, 64);
    } else {
      depths.grow(++queue);
    }
    REQUIRE(depths.deepest() == *std::max_element(queues.begin(), queues.end()));
  }
  CHECK(depths.deepest() > 10);
  CHECK(depths.messages() == std::accumulate(queues.begin(), queues.end(), std::size_t{0}));
  for (const std::size_t queue : queues) depths.end(queue);
  CHECK(depths.deepest() == 0);
  CHECK(depths.messages() == 0);
}

TEST_CASE("the deepest queue is known on both sides of the depth at which a map takes over") {
  constexpr std::size_t kEdge = QueueDepths::kShallowMax;
  QueueDepths depths;
  for (std::size_t depth = 1; depth <= kEdge + 3; ++depth) depths.grow(depth);
  for (std::size_t depth = 1; depth <= kEdge + 1; ++depth) depths.grow(depth);
  for (std::size_t depth = 1; depth <= 5; ++depth) depths.grow(depth);
  CHECK(depths.deepest() == kEdge + 3);
  for (std::size_t depth = kEdge + 3; depth-- > kEdge - 2;) {
    depths.shrink(depth);
    CHECK(depths.deepest() == std::max(depth, kEdge + 1));
  }
  depths.end(kEdge + 1);
  CHECK(depths.deepest() == kEdge - 2);
  depths.end(kEdge - 2);
  CHECK(depths.deepest() == 5);
  CHECK(depths.messages() == 5);
}
