#include "broker/telemetry/samples.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

constexpr Instant kMorning{1'796'000'000'000};

float value_of(const Samples::Sample& sample, std::string_view name) {
  const auto* const found = std::find(Samples::kNames.begin(), Samples::kNames.end(), name);
  REQUIRE(found != Samples::kNames.end());
  return sample.values[static_cast<std::size_t>(found - Samples::kNames.begin())];
}

Instant at(std::int64_t number) {
  return kMorning + number * Samples::kInterval;
}

// So many samples, the n-th with n messages waiting and 10 n received in all.
Samples samples_of(std::uint64_t count) {
  Samples samples;
  for (std::uint64_t i = 0; i <= count; ++i) {
    Samples::Stats stats;
    stats.queued = stats.deepest_queue = i;
    stats.received = 10 * i;
    samples.record(std::move(stats), at(static_cast<std::int64_t>(i)));
  }
  return samples;
}

}  // namespace

TEST_CASE("a sample has rates of what is counted, levels of the rest, and is due every 10 s") {
  Samples samples = samples_of(1);
  CHECK_FALSE(samples.is_due(at(2) - 1ms));
  CHECK(samples.is_due(at(2)));
  const auto rows = samples.since(Instant{}, 100);
  REQUIRE(rows.size() == 1);
  CHECK(rows[0].at == at(1));
  CHECK(value_of(rows[0], "received_per_s") == 1);
  CHECK(value_of(rows[0], "queued") == 1);
}

TEST_CASE("a count that began again has no rate below zero") {
  Samples samples = samples_of(3);
  samples.record({}, at(4));
  CHECK(value_of(samples.since(at(4), 1).at(0), "received_per_s") == 0);
}

TEST_CASE("a slow commit among a hundred does not move the p99, two do") {
  Histogram commits({1'000'000, 50'000'000});
  Samples samples;
  const auto take = [&](std::int64_t number) {
    Samples::Stats stats;
    stats.commit_ns = commits.snapshot();
    samples.record(std::move(stats), at(number));
    return samples.since(at(number), 1);
  };
  commits.observe(50'000'000);  // Before the first look: it counts no more.
  take(0);
  for (int i = 0; i < 99; ++i) commits.observe(1'000);
  commits.observe(50'000'000);
  CHECK(value_of(take(1).at(0), "commit_p99_ms") == 1);
  for (int i = 0; i < 98; ++i) commits.observe(1'000);
  commits.observe(50'000'000), commits.observe(50'000'000);
  CHECK(value_of(take(2).at(0), "commit_p99_ms") == 50);
}

TEST_CASE("only 24 hours are kept") {
  const Samples samples = samples_of(Samples::kKept + 5);
  const auto rows = samples.since(Instant{}, SIZE_MAX);
  CHECK(rows.size() == Samples::kKept);
  CHECK(rows.front().at == at(6));
}

TEST_CASE("neighbours are put together until there are few enough") {
  const Samples samples = samples_of(10);
  const auto rows = samples.since(at(1), 4);
  REQUIRE(rows.size() == 4);
  CHECK(rows[0].at == at(1));
  CHECK(value_of(rows[0], "queued") == 2);         // Of 1, 2 and 3.
  CHECK(value_of(rows[0], "deepest_queue") == 3);  // The highest one.
  CHECK(value_of(rows[3], "queued") == 10);
  CHECK(samples.since(at(11), 4).empty());
}

TEST_CASE("the standby gets all samples, piece by piece, and each once") {
  Samples primary = samples_of(100);
  Samples standby = samples_of(3);  // Of an earlier link.
  std::size_t pieces = 0;
  for (std::string piece; !(piece = primary.take_unshared(1'000)).empty(); ++pieces) {
    CHECK(piece.size() <= 1'000);
    standby.apply_shared(piece);
    standby.apply_shared(piece);
  }
  CHECK(pieces > 1);
  CHECK(standby.since(Instant{}, SIZE_MAX) == primary.since(Instant{}, SIZE_MAX));
  primary.share_all();
  CHECK_FALSE(primary.take_unshared(1'000).empty());
  standby.apply_shared("torn");
  CHECK(standby.since(Instant{}, SIZE_MAX).size() == 100);
}
