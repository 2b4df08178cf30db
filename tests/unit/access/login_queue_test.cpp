#include "access/login_queue.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

ConnectionId id(std::uint64_t number) {
  return static_cast<ConnectionId>(number);
}

struct Waiting {
  LoginQueue queue;

  bool put(std::uint64_t number, const std::string& network, bool known = false) {
    return queue.put({id(number), Instant{static_cast<std::int64_t>(number)}}, network, known);
  }
  std::vector<std::uint64_t> take(std::size_t count) {
    std::vector<std::uint64_t> taken;
    while (taken.size() < count) {
      const auto next = queue.take_next();
      if (!next) break;
      taken.push_back(number(*next));
    }
    return taken;
  }
};

using Ids = std::vector<std::uint64_t>;

}  // namespace

TEST_CASE("each address has its turn, however many logins wait from another one") {
  Waiting waiting;
  for (std::uint64_t i = 1; i <= 6'000; ++i) waiting.put(i, "192.0.2.1");
  waiting.put(7'001, "192.0.2.2");
  waiting.put(7'002, "192.0.2.3");
  waiting.put(7'003, "192.0.2.2");
  CHECK(waiting.take(6) == Ids{1, 7'001, 7'002, 2, 7'003, 3});
}

TEST_CASE("clients with a session go first, and each fourth turn is for the others") {
  Waiting waiting;
  for (const std::uint64_t i : {1U, 2U, 3U}) waiting.put(i, "a", false);
  for (const std::uint64_t i : {11U, 12U, 13U, 14U, 15U}) waiting.put(i, "a", true);
  CHECK(waiting.take(99) == Ids{11, 12, 13, 1, 14, 15, 2, 3});
}

TEST_CASE("a login whose client is gone is skipped") {
  Waiting waiting;
  for (const std::uint64_t i : {1U, 2U, 3U}) waiting.put(i, "a");
  CHECK(waiting.queue.oldest() == Instant{1});
  waiting.queue.remove(id(1));
  waiting.queue.remove(id(9));
  CHECK(waiting.queue.oldest() == Instant{2});
  CHECK(waiting.take(99) == Ids{2, 3});
  CHECK(waiting.queue.size() == 0);
  CHECK(waiting.queue.oldest().is_never());
}

TEST_CASE("the queue is bounded, and one address leaves room for others") {
  Waiting waiting;
  std::uint64_t next = 1;
  while (waiting.put(next, "crowd")) ++next;
  CHECK(waiting.queue.size() == LoginQueue::kWaitingMax / 2);
  CHECK(waiting.put(++next, "another"));
  for (int network = 0; network < 40; ++network)
    while (waiting.put(next, std::to_string(network))) ++next;
  CHECK(waiting.queue.size() <= LoginQueue::kWaitingMax);
}
