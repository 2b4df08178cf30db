#include "admin/monitoring/drop_runs.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("only a long run of drops is summed, and no message goes uncounted") {
  for (std::size_t length = 1; length < 30; ++length) {
    std::vector<timeline::Entry> drops;
    Instant now{1'000'000};
    const auto drop = [&](const char* client, const char* reason, Seconds pause) {
      now += pause;
      drops.push_back({.at = now,
                       .kind = timeline::Kind::dropped,
                       .subject = client,
                       .topic = std::to_string(now.ms),
                       .code = reason,
                       .count = 2});
    };
    for (std::size_t i = 0; i < length; ++i) drop("a", "queue_full", 60s);
    drop("b", "queue_full", 0s);
    drop("a", "expired", 0s);
    drop("a", "queue_full", 61s);
    const std::vector<timeline::Entry> rows = sum_drop_runs(drops);
    const bool is_long = length > 20;
    REQUIRE(rows.size() == (is_long ? 1 : length) + 3);
    CHECK((rows.front().topic == "#") == is_long);
    CHECK(timeline::end_of(rows[rows.size() - 4]).ms == drops[length - 1].at.ms);
    std::uint64_t messages = 0;
    for (const timeline::Entry& row : rows) messages += row.count;
    CHECK(messages == 2 * drops.size());
  }
}

}  // namespace tandemq
