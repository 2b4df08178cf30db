#include "server/net/net_thread.hpp"

#include "config/config.hpp"
#include "tests/unit/server/net/loopback.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <asio/post.hpp>
#include <doctest/doctest.h>

using namespace tandemq;

namespace {

const std::string kConnect("\x10\x0c\x00\x04MQTT\x04\x02\x00\x00\x00\x00", 14);

std::string two_bytes(int number) {
  return {static_cast<char>(number >> 8), static_cast<char>(number & 0xFF)};
}

// A NetThread, with the test's thread as a core that acknowledges each PUBLISH.
struct Echo {
  Echo() { net.start(); }

  HubCallbacks callbacks() {
    HubCallbacks made;
    made.core = &core;
    made.put_events = [this](std::vector<Event>& events) {
      const bool is_on_core = core.get_executor().running_in_this_thread();
      asio::post(core, [this, is_on_core, batch = std::exchange(events, {})] {
        (is_on_core ? read_on_core : read_on_thread) += batch.size();
        answer(batch);
      });
    };
    return made;
  }
  void answer(const std::vector<Event>& events) {
    Outputs outputs;
    for (const Event& event : events) {
      const auto* received = std::get_if<Received>(&event);
      if (received == nullptr) continue;
      if (const auto* publish = std::get_if<mqtt::Publish>(&received->packet)) {
        outputs.list.emplace_back(received->connection,
                                  mqtt::Ack{mqtt::PacketType::puback, publish->packet_id, {}, {}});
      } else {
        outputs.list.emplace_back(received->connection, Accepted{mqtt::Version::v311});
      }
    }
    net.execute(std::move(outputs));
    net.events_processed(events.size());
  }
  std::unique_ptr<tests::Peer> connect() {
    const auto [accepted, client] = tests::make_connection();
    net.hub().offer(accepted, std::make_unique<Origin>());
    auto peer = std::make_unique<tests::Peer>(client);
    peer->send(kConnect);
    return peer;
  }
  template <class Condition>
  bool run_until(Condition done) {
    const auto deadline = std::chrono::steady_clock::now() + 30s;
    while (!done()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      core.run_one_for(200us);
    }
    return true;
  }

  asio::io_context core{kOneThread};
  asio::executor_work_guard<asio::io_context::executor_type> guard{core.get_executor()};
  std::size_t read_on_core = 0;
  std::size_t read_on_thread = 0;
  NetThread net{0, ListenerLimits(Config{}), callbacks()};
};

}  // namespace

TEST_CASE("connections that change threads under traffic lose nothing, and keep their order") {
  Echo echo;
  std::vector<std::unique_ptr<tests::Peer>> peers;
  std::string expected;
  for (int i = 0; i < 4; ++i) peers.push_back(echo.connect());
  int packet_id = 0;
  for (int move = 0; move < 100; ++move) {
    const bool shares = move % 2 == 0;
    for (int i = 0; i < 10; ++i) {
      const std::string id = two_bytes(++packet_id);
      expected += "\x40\x02" + id;
      for (const auto& peer : peers) peer->send(std::string("\x32\x05\x00\x01t", 5));
      if (i == 5) echo.net.hub().share_core_thread(shares);  // In the middle of a packet.
      for (const auto& peer : peers) peer->send(id);
      echo.core.poll_one();
    }
    REQUIRE(echo.run_until([&] { return echo.net.hub().loop().is_on_core() == shares; }));
    if (move % 5 != 0) continue;  // The other moves find answers under way.
    const std::string id = two_bytes(++packet_id);
    expected += "\x40\x02" + id;
    for (const auto& peer : peers) {
      peer->send(std::string("\x32\x05\x00\x01t", 5) + id);
      REQUIRE(echo.run_until([&] { return peer->read() && peer->received == expected; }));
    }
  }
  for (const auto& peer : peers)
    CHECK(echo.run_until([&] { return peer->read() && peer->received == expected; }));
  CHECK(echo.read_on_core >= 40);
  CHECK(echo.read_on_thread >= 40);
}

TEST_CASE("a timer of a hub runs on the thread that has the hub when it expires") {
  Echo echo;
  HubLoop& loop = echo.net.hub().loop();
  std::thread::id ran_on;
  loop.post([&] {
    loop.after(0ms, [&] { ran_on = std::this_thread::get_id(); });
    loop.move_to(echo.core);
  });
  REQUIRE(echo.run_until([&] { return ran_on != std::thread::id(); }));
  CHECK(ran_on == std::this_thread::get_id());
}
