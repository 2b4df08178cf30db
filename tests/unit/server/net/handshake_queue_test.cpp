#include "server/net/handshake_queue.hpp"

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

HandshakeQueue::Address address_number(std::size_t number) {
  return client_network("10.0.0." + std::to_string(number) + ":1");
}

// A HandshakeQueue beside a plain record of the handshakes of each address.
struct CheckedQueue {
  void add(std::size_t address) {
    const auto id = static_cast<ConnectionId>(address_of.size());
    address_of.push_back(address);
    waiting[address].insert(id);
    queue.add(id, address_number(address));
  }
  void remove(ConnectionId id) {
    waiting[address_of[number(id)]].erase(id);
    running[address_of[number(id)]].erase(id);
    queue.remove(id);
  }
  void start_next() {
    std::size_t total = 0;
    std::size_t most = 0;
    std::size_t fewest = SIZE_MAX;
    for (const auto& [address, ids] : waiting) {
      total += running[address].size();
      most = std::max(most, running[address].size());
      if (!ids.empty()) fewest = std::min(fewest, running[address].size());
    }
    REQUIRE(total <= running_max);
    REQUIRE(queue.has_waiting() == (fewest != SIZE_MAX));
    const auto start = queue.start_next(running_max);
    REQUIRE(start.has_value() ==
            (fewest != SIZE_MAX && (total < running_max || most > fewest + 1)));
    if (!start) return;
    const std::size_t address = address_of[number(start->begins)];
    REQUIRE(running[address].size() == fewest);
    REQUIRE(start->begins == *waiting[address].begin());
    REQUIRE(start->evicted.has_value() == (total == running_max));
    if (start->evicted) {
      std::set<ConnectionId>& busiest = running[address_of[number(*start->evicted)]];
      REQUIRE(busiest.size() == most);
      REQUIRE(*start->evicted == *busiest.begin());
      busiest.erase(busiest.begin());
    }
    running[address].insert(waiting[address].extract(start->begins));
  }

  std::size_t running_max = 0;
  HandshakeQueue queue{};
  std::vector<std::size_t> address_of{};  // By connection id.
  std::map<std::size_t, std::set<ConnectionId>> waiting{};
  std::map<std::size_t, std::set<ConnectionId>> running{};
};

}  // namespace

TEST_CASE("a handshake is evicted only if its address has more than its share") {
  std::mt19937 random(1);
  for (int run = 0; run < 100; ++run) {
    CheckedQueue checked{1 + random() % 12};
    const std::size_t addresses = 1 + random() % 6;
    checked.add(0);
    for (int step = 0; step < 200; ++step) {
      const auto choice = random() % 5;
      if (choice == 0) {
        checked.remove(static_cast<ConnectionId>(random() % checked.address_of.size()));
      } else if (choice <= 2) {
        checked.add(random() % 2 == 0 ? 0 : random() % addresses);
      } else {
        checked.start_next();
      }
    }
  }
}

TEST_CASE("an address whose handshakes fail at once delays another one by a single handshake") {
  HandshakeQueue queue;
  for (std::uint32_t id = 1; id <= 1'000; ++id) queue.add(ConnectionId{id}, address_number(1));
  queue.add(ConnectionId{0}, address_number(2));
  queue.remove(queue.start_next(10).value().begins);
  CHECK(queue.start_next(10).value().begins == ConnectionId{0});
}

}  // namespace tandemq
