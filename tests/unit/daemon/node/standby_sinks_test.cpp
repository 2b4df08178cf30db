#include "daemon/node/standby_sinks.hpp"

#include "sink/standby_reporter.hpp"

#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <doctest/doctest.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr Instant kStart{1'700'000'000'000};

struct StandbyFixture {
  StandbyFixture() { listeners.emplace_back().port = port; }

  SinkProblems poll(Instant now = kStart) {
    sinks.poll(listeners, now);
    return sinks.problems();
  }

  asio::io_context io;
  // Keeps other tests from using the same port, and so the same socket.
  asio::ip::tcp::acceptor reserved{io, {asio::ip::address_v4::loopback(), 0}};
  const std::uint16_t port = reserved.local_endpoint().port();
  std::vector<ListenerConfig> listeners;
  std::vector<std::string> lines;
  StandbySinks sinks{[this](const std::string& text) { lines.push_back(text); }};
};

}  // namespace

TEST_CASE("a standby has the problem of each sink until the sink ends it or stops repeating it") {
  StandbyFixture standby;
  CHECK(standby.poll().empty());
  StandbyReporter kafka(standby.io, standby.port, "$sink/kafka");
  StandbyReporter postgresql(standby.io, standby.port, "$sink/postgresql");
  const std::string longest(512, 'x');
  kafka.set("a wrong password");
  kafka.set(longest);
  postgresql.set("no table");
  CHECK(standby.poll() == SinkProblems{{"$sink/kafka", longest}, {"$sink/postgresql", "no table"}});
  postgresql.set("");
  CHECK(standby.poll(kStart + 14s) == SinkProblems{{"$sink/kafka", longest}});
  CHECK(standby.poll(kStart + 15s).empty());
  CHECK(standby.lines.empty());
}

TEST_CASE("a sink repeats its problem for a standby that starts later") {
  StandbyFixture standby;
  StandbyReporter kafka(standby.io, standby.port, "$sink/kafka");
  kafka.set("a wrong password");
  CHECK(standby.poll().empty());
  REQUIRE(standby.io.run_one() == 1);
  CHECK(standby.poll() == SinkProblems{{"$sink/kafka", "a wrong password"}});
  kafka.set("");
  standby.io.run();  // Returns because nothing is repeated any more.
  CHECK(standby.poll().empty());
}

TEST_CASE("a standby ignores the reports of other users, and keeps a bounded number") {
  StandbyFixture standby;
  const Descriptor socket = open_standby_reports(standby.port).value();
  send_standby_report(standby.port, {"$sink/kafka", "forged"});
  auto received = receive_standby_report(socket);
  REQUIRE(received.has_value());
  CHECK(received->uid == ::getuid());
  received->uid = 4'000'000'000;
  standby.sinks.on_report(*received, kStart);
  standby.sinks.on_report(*received, kStart + 1h);
  CHECK(standby.sinks.problems().empty());
  CHECK(standby.lines.size() == 1);
  for (int i = 0; i < 100; ++i) standby.sinks.on_report({0, {std::to_string(i), "why"}}, kStart);
  CHECK(standby.sinks.problems().size() == StandbySinks::kProblemsMax);
}

TEST_CASE("a socket for reports that is in use is logged once, and opened when it is free") {
  StandbyFixture standby;
  Descriptor other = open_standby_reports(standby.port).value();
  standby.poll();
  standby.poll();
  REQUIRE(standby.lines.size() == 1);
  CHECK(standby.lines.front().find("@tandemq/sink/") != std::string::npos);
  other.reset();
  standby.poll();
  send_standby_report(standby.port, {"$sink/kafka", "why"});
  CHECK(standby.poll().size() == 1);
  standby.sinks.close();
  CHECK(standby.sinks.problems().empty());
  CHECK(open_standby_reports(standby.port).has_value());
}

}  // namespace tandemq
