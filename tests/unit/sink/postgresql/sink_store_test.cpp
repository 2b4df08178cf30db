#include "sink/postgresql/sink_store.hpp"

#include <algorithm>
#include <set>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

using Payloads = std::set<std::string>;

// Refuses payloads that begin with "bad". Its encoding lacks the character "\xC4\x80".
struct Table {
  Payloads payloads;
  RefusedRows kept;
  int calls = 0;
  int broken_after = 1'000'000;  // Calls; then a trigger refuses everything.
  bool refuses_probe = false;
  bool is_full = false;
  bool can_keep = true;

  Insertion insert(std::span<const SinkRow> rows) {
    if (++calls > broken_after) return {Insertion::Kind::refused, "trigger", 0, "advice"};
    if (is_full) return {Insertion::Kind::failed, "disk full"};
    for (const SinkRow& row : rows) {
      if (row.payload.starts_with("bad")) return {Insertion::Kind::refused, "bad value"};
      if ((row.topic + row.json).find("\xC4\x80") != std::string::npos)
        return {Insertion::Kind::untranslatable, "no such character"};
    }
    const std::size_t before = payloads.size();
    for (const SinkRow& row : rows) payloads.insert(row.payload);
    return {Insertion::Kind::done, {}, payloads.size() - before};
  }

  Insertion probe() const {
    if (payloads.empty()) return {};
    if (calls > broken_after || refuses_probe)
      return {Insertion::Kind::refused, "trigger", 0, "advice"};
    return {Insertion::Kind::done, {}, 1};
  }

  Insertion keep(const RefusedRows& refused) {
    if (!can_keep) return {Insertion::Kind::refused, "permission denied"};
    kept = refused;
    return {};
  }
};

std::vector<SinkRow> rows(const std::vector<std::string>& payloads) {
  std::vector<SinkRow> all;
  for (const std::string& payload : payloads) {
    SinkRow& row = all.emplace_back();
    row.topic = "t";
    row.payload = row.json = payload;
  }
  return all;
}

StoredRows store(Table& table, std::vector<SinkRow> all, std::size_t attempt = 0) {
  return store_rows(all,
                    {[&](std::span<const SinkRow> part) { return table.insert(part); },
                     [&](std::int64_t) { return table.probe(); },
                     [&](const RefusedRows& refused) { return table.keep(refused); }},
                    attempt);
}

}  // namespace

TEST_CASE("a batch that the database takes is one transaction, and an empty one is none") {
  Table table;
  CHECK(store(table, rows({"a", "b", "c"})).rows == 3);
  CHECK(table.calls == 1);
  CHECK(store(table, {}).failure.empty());
  CHECK(table.calls == 1);
}

TEST_CASE("single refused rows are kept, and stop none of the others") {
  Table table;
  SUBCASE("in an empty table") {}
  SUBCASE("if the table refuses the probe") {
    table.payloads = {"1"};
    table.refuses_probe = true;
  }
  const StoredRows result = store(table, rows({"bad 1", "1", "2", "bad 2", "3"}));
  CHECK(result.failure.empty());
  CHECK(table.payloads == Payloads{"1", "2", "3"});
  REQUIRE(table.kept.rows.size() == 2);
  CHECK(table.kept.rows[1].payload == "bad 2");
  CHECK(table.kept.reasons[1] == "bad value");
  CHECK(result.refused == "The database refuses 2 of the messages, such as one to 't': bad value");
}

TEST_CASE("a batch of refused rows only is kept if the table accepts an earlier row") {
  Table table;
  std::vector<SinkRow> batch = rows(std::vector<std::string>(100, "bad"));
  CHECK(store(table, batch).failure == "bad value");  // An empty table proves nothing.
  batch[70].payload = "good";
  std::size_t attempt = 0;
  while (attempt < 10 && !store(table, batch, attempt).failure.empty()) ++attempt;
  CHECK(table.kept.rows.size() == 99);
  CHECK(store(table, rows({"bad"})).failure.empty());
  CHECK(table.kept.rows.size() == 1);
}

TEST_CASE("rows wait while the table refuses everything, at the cost of a few statements") {
  for (const int broken_after : {0, 2})
    for (const Payloads& earlier : {Payloads{}, Payloads{"earlier"}}) {
      Table table;
      table.payloads = earlier;
      table.broken_after = broken_after;
      std::vector<SinkRow> batch = rows(std::vector<std::string>(500, "1"));
      batch.front().payload = "bad";
      CHECK(store(table, batch).failure == "trigger; advice");
      CHECK(table.kept.rows.empty());
      if (broken_after == 0) CHECK(table.calls < 20);
    }
}

TEST_CASE("a refused row that cannot be kept fails the batch") {
  Table table;
  table.can_keep = false;
  CHECK(store(table, rows({"1", "bad"})).failure ==
        "a refused row (bad value) cannot be kept: permission denied");
}

TEST_CASE("a character that the database lacks stops nothing") {
  Table table;
  std::vector<SinkRow> batch = rows({"1", "\xC4\x80", "2"});
  batch.back().topic = "%\xC4\x80";
  CHECK(store(table, batch).rows == 2);
  REQUIRE(table.kept.rows.size() == 1);
  CHECK(table.kept.rows.front().topic == "%25%C4%80");
}

TEST_CASE("a failure of the server ends the batch at once") {
  Table table;
  table.is_full = true;
  CHECK(store(table, rows({"1", "bad", "3"})).failure == "disk full");
  CHECK(table.calls == 1);
}
