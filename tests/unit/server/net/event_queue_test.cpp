#include "server/net/event_queue.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("the event queue is congested while two windows of input are unprocessed") {
  EventQueue queue;
  for (int window = 0; window < 2; ++window) {
    CHECK_FALSE(queue.congested());
    queue.pending().emplace_back(Receiving{});
    queue.count_input(100);
    queue.end_window_if_full(100);
  }
  CHECK(queue.congested());
  CHECK(queue.awaited() == 2);
  queue.hand_over([](std::vector<Event>&) {});
  queue.on_processed(1);
  CHECK_FALSE(queue.congested());
}

TEST_CASE("an event that is added during a handover waits for the next one") {
  EventQueue queue;
  queue.pending().emplace_back(Receiving{});
  queue.hand_over([&](std::vector<Event>& batch) {
    queue.pending().emplace_back(Receiving{});
    CHECK(batch.size() == 1);
  });
  queue.on_processed(1);
  CHECK(queue.pending().size() == 1);
  CHECK(queue.is_processed(1));
  CHECK_FALSE(queue.is_processed(queue.await_all()));
}

}  // namespace tandemq
