#include "sink/postgresql/commit_watch.hpp"

#include <algorithm>
#include <random>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a loss is reported once, if and only if a new server lacks a committed row") {
  std::mt19937 random(1);
  std::vector<RowKey> table;  // In the order of the commits.
  std::int64_t server = 1;
  CommitWatch watch;
  for (std::int64_t id = 1; id < 2'000; ++id) {
    if (random() % 4 == 0) watch = CommitWatch(watch.position());  // Another sink takes over.
    const bool fails_over = random() % 3 == 0;
    const bool loses = fails_over && !table.empty() && random() % 2 == 0;
    if (fails_over) ++server;
    if (loses) table.resize(random() % table.size());
    if (!fails_over && random() % 20 == 0) table.clear();  // The operator deletes the rows.
    Commit commit{0, server, std::ranges::count(table, watch.row()) > 0};
    if (loses || random() % 2 == 0) {
      commit.row = table.emplace_back(RowKey{static_cast<std::int64_t>(random() % 1'000), id});
      commit.rows = random() % 2;  // 0 if the response to the first attempt was lost.
    } else if (!table.empty() && random() % 2 == 0) {
      commit.row = table[random() % table.size()];  // An old message arrives again.
    }
    watch.observe(commit);
    CAPTURE(id);
    REQUIRE(watch.take_loss().empty() != loses);
  }
}

TEST_CASE("a loss names its row, and an idle sink does not report it again") {
  CommitWatch watch("1500000 7 1");
  watch.observe({0, 2, false});
  CHECK(watch.take_loss().find("(time 1970-01-01T00:00:01.500Z, id 7)") != std::string::npos);
  watch.observe({0, 3, false});
  CHECK(watch.take_loss().empty());
}

TEST_CASE("the position of another program names no row to watch") {
  for (const char* position : {"", "1 2", "1 2 3 4", "-1 2 3", "a b c"})
    CHECK(CommitWatch(position).position() == CommitWatch().position());
}
