#include "server/core/runner.hpp"

#include "config/config.hpp"
#include "tests/unit/storage/store/memory_store.hpp"

#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr std::size_t kCostlySteps = 12;

Config with_frequent_pings() {
  Config config;
  config.replication.peer = "standby:1";
  config.replication.heartbeat_interval = 1ms;
  config.replication.timeout = 600'000ms;
  return config;
}

// A primary with a standby. As with a PeerLink, a ping leaves in a handler of the io_context.
struct BusyCore {
  BusyCore() {
    primary.start(clock.now());
    primary.broker().context().sites.demanded = [this](const std::string& filter) {
      filters.push_back(filter);
      costly_step();
    };
    runner.add_sink({[](Outputs&&) {}, [this](std::size_t count) { events_taken += count; }});
    runner.lead(config,
                {primary, feed, store, nullptr, [this](Instant) { send_pings(); }, nullptr});
    runner.run([this](Primary&, Instant now) { feed.connected(Hello{}, 1, now); });
  }

  void send_pings() {
    for (const Frame& frame : feed.take_frames())
      if (std::holds_alternative<Ping>(frame)) asio::post(io, [this] { ++pings; });
  }
  // Takes longer than a time slice, and so also longer than the interval of pings.
  void costly_step() {
    pings_before.push_back(pings);
    for (const TimeSlice slice; !slice.is_over();) {
    }
    pings_after.push_back(pings);
    if (pings_after.size() == kCostlySteps) io.stop();
  }
  void run() {
    const auto guard = asio::make_work_guard(io);
    runner.loop();
  }

  const Config config = with_frequent_pings();
  asio::io_context io{1};
  Clock clock;
  ConnectionLog log{std::make_shared<Logger>()};
  State state;
  MemoryStore store;
  Primary primary{
      state,      config,     std::make_shared<const Access>(Policy{Anonymous::everywhere, {}, {}}),
      Term{1, 1}, Position{}, Lsn{0}};
  Feed feed{state, config.replication, Term{1, 1}, Position{}, false, 1};
  std::size_t pings = 0;                  // That have left.
  std::vector<std::size_t> pings_before;  // At the start of each costly step,
  std::vector<std::size_t> pings_after;   // and at its end.
  std::vector<std::string> filters;
  std::size_t events_taken = 0;
  Runner runner{io, clock, log};
};

constexpr ConnectionId kBusyClient = make_connection_id(0, 1, 0);

std::vector<Event> connect_events() {
  mqtt::Connect connect;
  connect.client_id = "c";
  std::vector<Event> events;
  events.emplace_back(Opened{kBusyClient, std::make_unique<Origin>()});
  events.emplace_back(Received{kBusyClient, std::move(connect)});
  return events;
}

void add_subscribe(std::vector<Event>& events, std::size_t number) {
  mqtt::Subscribe packet;
  packet.packet_id = 1;
  packet.entries.emplace_back().filter = std::to_string(number);
  events.emplace_back(Received{kBusyClient, std::move(packet)});
}

}  // namespace

TEST_CASE("a busy core sends pings between its steps, and none while it is stuck in a step") {
  BusyCore core;
  SUBCASE("one batch of events") {
    std::vector<Event> events = connect_events();
    for (std::size_t i = 0; i < kCostlySteps; ++i) add_subscribe(events, i);
    core.runner.put_events(0, events);
    core.run();
    CHECK(core.events_taken == 2 + kCostlySteps);
  }
  SUBCASE("commands") {
    for (std::size_t i = 0; i < kCostlySteps; ++i)
      core.runner.post([&core](Primary&, Instant) { core.costly_step(); });
    core.run();
  }
  SUBCASE("the deferred rest of a step") {
    core.runner.post([&core](Primary& primary, Instant now) {
      Step step(primary.broker().context(), now, primary.effects());
      for (std::size_t i = 0; i < kCostlySteps; ++i)
        step.run_or_defer([&core](Step&) { core.costly_step(); });
    });
    core.run();
  }
  REQUIRE(core.pings_before.size() == kCostlySteps);
  CHECK(core.pings_before.back() > core.pings_before.front());
  CHECK(core.pings_after == core.pings_before);
}

TEST_CASE("events of a hub on the core thread stay in order while the core is busy") {
  BusyCore core;
  std::vector<Event> events = connect_events();
  std::vector<std::string> sent;
  for (std::size_t i = 0; i < kCostlySteps; ++i) {
    add_subscribe(events, i);
    sent.push_back(std::to_string(i));
    if (i % 3 == 2) core.runner.run_events(0, events);
  }
  CHECK(core.filters.size() < kCostlySteps);
  core.run();
  CHECK(core.filters == sent);
  CHECK(core.events_taken == 2 + kCostlySteps);
}

TEST_CASE("no event overtakes the deferred rest of a step") {
  BusyCore core;
  core.runner.run([&core](Primary& primary, Instant) {
    for (std::size_t i = 1; i < kCostlySteps; ++i)
      primary.broker().context().ongoing.deferred.emplace_back([&core](Step&) {
        CHECK(core.filters.empty());
        core.costly_step();
      });
  });
  std::vector<Event> events = connect_events();
  add_subscribe(events, 0);
  core.runner.put_events(0, events);
  core.run();
  CHECK(core.filters.size() == 1);
}

TEST_CASE("a long step is reported with its operation, and a long wait is no step") {
  BusyCore core;
  asio::steady_timer wait(core.io, 100ms);
  wait.async_wait([&core](const asio::error_code&) {
    core.runner.post([](Primary&, Instant) {
      for (const auto began = StepTimer::cpu_time(); StepTimer::cpu_time() - began < 60ms;) {
      }
    });
  });
  asio::steady_timer limit(core.io, 30s);
  limit.async_wait([&core](const asio::error_code&) { core.io.stop(); });
  std::string blamed;
  const auto on_long_step = [&](Milliseconds took, const std::string& operation) {
    CHECK(took >= 60ms);
    blamed = operation;
    core.io.stop();
  };
  core.runner.loop({.long_step = 50ms, .on_long_step = on_long_step});
  CHECK(blamed == "a command or a periodic check");
}

namespace {

// Lets the first sync hang, or the first write if `flush` is false.
void check_hanging_disk(bool flush) {
  asio::io_context io{1};
  const auto guard = asio::make_work_guard(io);
  const Clock clock;
  ConnectionLog log{std::make_shared<Logger>()};
  Runner runner{io, clock, log};
  MemoryStore store;
  std::promise<void> disk_responds;
  std::thread::id writer;
  const auto responds = disk_responds.get_future().share();
  (flush ? store.before_sync : store.before_append) = [&] {
    if (writer == std::thread::id()) writer = std::this_thread::get_id();
    responds.wait();
  };
  auto committer =
      std::make_unique<Committer>(store, Config{}, Committer::Callbacks{[](Lsn, Lsn) {}, [] {}});
  runner.set_committer(committer.get());
  const auto append = [&](Lsn lsn) { committer->append({{{}, lsn, 0}, "record"}, flush); };
  append(1);
  LoopOptions options{.blocked_max = 2ms};
  int stops = 0;
  options.on_stopped = [&] { ++stops; };

  // Each of these handlers runs during the write, because the loop writes first.
  std::function<void()> stop_after_return;
  SUBCASE("the loop returns to its own thread") {
    stop_after_return = [&, own = std::this_thread::get_id()] {
      std::this_thread::get_id() == own ? io.stop() : asio::post(io, stop_after_return);
    };
    asio::post(io, [&] {
      append(2);
      asio::post(io, [&] { disk_responds.set_value(); });
      stop_after_return();
    });
  }
  SUBCASE("the loop stops") {
    asio::post(io, [&] {
      append(2);
      io.stop();
    });
    options.on_stopped = [&] {
      ++stops;
      disk_responds.set_value();
    };
  }
  SUBCASE("the Committer is destroyed") {
    asio::post(io, [&] {
      append(2);
      runner.set_committer(nullptr);
      disk_responds.set_value();
      committer.reset();
      io.stop();
    });
  }
  runner.loop(std::move(options));
  committer.reset();
  CHECK(writer == std::this_thread::get_id());
  CHECK(store.last_lsn() == 2);
  CHECK(stops == 1);
}

}  // namespace

TEST_CASE("the core continues while its own write to the log hangs") {
  check_hanging_disk(false);
}

TEST_CASE("the core continues while its own sync of the log hangs") {
  check_hanging_disk(true);
}

TEST_CASE("the core leaves a sync to the writer thread while it has an output to send") {
  BusyCore core;
  MemoryStore store;
  std::thread::id syncer;
  store.before_sync = [&] {
    if (syncer == std::thread::id()) syncer = std::this_thread::get_id();
    core.io.stop();
  };
  Committer committer(store, Config{}, {[](Lsn, Lsn) {}, [] {}});
  core.runner.set_committer(&committer);
  std::vector<Event> events = connect_events();
  events.back() = Received{kBusyClient, mqtt::Disconnect{}};  // Closing needs no commit.
  core.runner.run_events(0, events);
  committer.append({{{}, 1, 0}, "record"}, true);

  core.run();
  core.runner.set_committer(nullptr);
  committer.stop();

  CHECK(syncer != std::this_thread::get_id());
  CHECK(store.last_lsn() == 1);
}
