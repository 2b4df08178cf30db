#include "broker/telemetry/connection_history.hpp"

#include "tests/broker/lab.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr Instant kStart{1'700'000'000'000};

}  // namespace

TEST_CASE("a client's last visits are known, and those of another one cannot push them out") {
  ConnectionHistory visits;
  visits.add("press-7", kStart, HistoryKind::refused, 0x86, "user name or password is wrong");
  for (int i = 0; i < 5'000; ++i) {
    const std::string other = "c" + std::to_string(i % 100);
    visits.add(other, kStart + Seconds(i), HistoryKind::opened, 0, "192.0.2.7:50123");
    visits.add(other, kStart + Seconds(i), HistoryKind::suspended, 0, "closed by the client");
  }
  const auto rows = visits.of("press-7");
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].kind == HistoryKind::refused);
  CHECK(rows[0].detail == 0x86);
  CHECK(rows[0].text == "user name or password is wrong");
  const auto busy = visits.of("c7");
  CHECK(busy.size() >= 12);
  CHECK(busy.back().kind == HistoryKind::suspended);
  CHECK(busy.back().at == kStart + 4'907s);
  CHECK(visits.of("nobody").empty());
}

TEST_CASE("memory is bounded: the client that was quiet longest makes place") {
  ConnectionHistory visits;
  const std::string long_id(70'000, 'x');
  visits.add(long_id, kStart, HistoryKind::opened, 0, std::string(70'000, 't'));
  CHECK(visits.of(long_id)[0].text.size() == ConnectionHistory::kTextMax);
  for (std::size_t i = 0; i < ConnectionHistory::kClientsMax; ++i)
    visits.add("c" + std::to_string(i), kStart, HistoryKind::opened, 0, "");
  CHECK(visits.size() == ConnectionHistory::kClientsMax);
  CHECK(visits.of(long_id).empty());
  CHECK(visits.of("c0").size() == 1);
}

TEST_CASE("a standby learns the visits, and bytes that are cut short do no harm") {
  ConnectionHistory primary;
  for (int i = 0; i < 100; ++i)
    primary.add("c" + std::to_string(i), kStart, HistoryKind::opened, 0, "192.0.2.7:1");
  ConnectionHistory standby;
  for (std::string some = primary.take_unshared(300); !some.empty();
       some = primary.take_unshared(300)) {
    standby.apply_shared(some);
    for (std::size_t size = 0; size < some.size(); ++size) {
      ConnectionHistory cut;
      cut.apply_shared(ByteView(some).substr(0, size));
      cut.add("c0", kStart, HistoryKind::opened, 0, std::string(200, 'a'));
    }
  }
  CHECK(standby.size() == 100);
  CHECK(standby.of("c99")[0].text == "192.0.2.7:1");
}

TEST_CASE("a refused device is still known when messages have filled the events many times") {
  Lab lab(quiet(), {Anonymous::nowhere, {}, {}});
  lab.context().telemetry.history = History(256);
  lab.connect(v5("press-7"));
  Origin origin;
  origin.admin = true;  // Needs no password.
  Client& busy = lab.open(std::move(origin));
  busy.send(v5("busy"));
  for (int i = 0; i < 1'000; ++i) busy.publish("t", "x");
  HistoryCursor cursor = lab.context().telemetry.history.walk("press-7", SessionId::none);
  CHECK(lab.context().telemetry.history.page(cursor, 1'000, 1).empty());
  const auto rows = lab.context().telemetry.notes.connections.of("press-7");
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].kind == HistoryKind::refused);
}

}  // namespace tandemq
