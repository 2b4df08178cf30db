#include "storage/timeline/samples.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace tandemq;
using namespace tandemq::timeline;

namespace {

float value_of(const Sample& sample, std::string_view key) {
  const auto* const found = std::ranges::find(Sample::kNames, key);
  return sample.values.at(static_cast<std::size_t>(found - Sample::kNames.begin()));
}

Instant tick(std::uint64_t number) {
  return Instant{1'796'000'000'000} + static_cast<std::int64_t>(number) * Sampler::kInterval;
}

// Returns stored and reread samples. The n-th has n queued messages, 10 received ones and one drop.
std::deque<Sample> series(std::uint64_t count) {
  Sampler sampler;
  Entry entry;
  for (std::uint64_t i = 0; i <= count; ++i) {
    Sampler::Stats stats;
    stats.queued = stats.deepest_queue = stats.disk_free_bytes = stats.dropped = i;
    stats.received = 10 * i;
    if (const auto sample = sampler.take(stats, tick(i), tick(i))) append_sample(entry, *sample);
  }
  const std::vector<Sample> samples = samples_of(entry);
  return {samples.begin(), samples.end()};
}

}  // namespace

TEST_CASE("a sample has rates and levels, and a total that restarts has no rate") {
  const Sample sample = series(1).at(0);
  CHECK(sample.at.ms == tick(1).ms);
  CHECK(value_of(sample, "received_per_s") == 1);
  CHECK(value_of(sample, "queued") == 1);
  Sampler sampler;
  Sampler::Stats stats;
  stats.received = 30;
  CHECK_FALSE(sampler.take(stats, tick(0), tick(0)).has_value());
  CHECK_FALSE(sampler.is_due(tick(1) - 1ms));
  CHECK(sampler.is_due(tick(1)));
  CHECK(value_of(sampler.take({}, tick(1), tick(1)).value(), "received_per_s") == 0);
}

TEST_CASE("a slow commit among a hundred does not move the p99, two do") {
  Histogram commits({1'000'000, 50'000'000});
  Sampler sampler;
  const auto take = [&](std::uint64_t number) {
    Sampler::Stats stats;
    stats.commit_ns = commits.snapshot();
    return sampler.take(stats, tick(number), tick(number));
  };
  commits.observe(50'000'000);  // This one precedes the first stats, so it does not count.
  take(0);
  for (int i = 0; i < 99; ++i) commits.observe(1'000);
  commits.observe(50'000'000);
  CHECK(value_of(take(1).value(), "commit_p99_ms") == 1);
  for (int i = 0; i < 98; ++i) commits.observe(1'000);
  commits.observe(50'000'000), commits.observe(50'000'000);
  CHECK(value_of(take(2).value(), "commit_p99_ms") == 50);
}

TEST_CASE("a row of a chart has averages and worst values") {
  const Sample row = chart_of(series(10), 4).at(0).sample;
  CHECK(row.at.ms == tick(1).ms);
  CHECK(value_of(row, "queued") == doctest::Approx(2));
  CHECK(value_of(row, "deepest_queue") == 3);
  CHECK(value_of(row, "disk_free_bytes") == 1);
  CHECK(chart_of({}, 4).empty());
}

TEST_CASE("a chart of any size keeps each drop and each gap, and counts a repeat once") {
  std::deque<Sample> samples = series(100);
  samples.erase(samples.begin() + 20, samples.begin() + 60);
  samples.push_back(samples.front());
  for (std::size_t rows_max = 1; rows_max < 70; ++rows_max) {
    const std::vector<ChartRow> rows = chart_of(samples, rows_max);
    CHECK(rows.size() <= rows_max);
    std::uint64_t dropped = 0;
    Milliseconds gaps{};
    for (const ChartRow& row : rows) dropped += row.sample.dropped(), gaps += row.gap;
    CHECK(dropped == 60);
    CHECK(gaps.count() == 400'000);
  }
}

TEST_CASE("a sample that is cut short is ignored") {
  Entry entry;
  append_sample(entry, series(1).at(0));
  while (!entry.data.empty()) {
    entry.data.pop_back();
    CHECK(samples_of(entry).empty());
  }
}
