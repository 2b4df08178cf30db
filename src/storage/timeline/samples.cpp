#include "storage/timeline/samples.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace tandemq::timeline {
namespace {

constexpr double kNsPerMs = 1e6;
constexpr double kStoredPerUnit = 1'000;
constexpr Milliseconds kChartGapMin = 1s;  // Less is the drift of the wall clock.

consteval std::size_t sample_index(std::string_view key) {
  return static_cast<std::size_t>(std::ranges::find(Sample::kNames, key) - Sample::kNames.begin());
}

// Returns the 99th percentile between two snapshots in milliseconds, as the bound of a bucket.
double p99_ms(const Histogram::Snapshot& before, const Histogram::Snapshot& now) {
  const std::uint64_t count = now.count - before.count;
  if (count == 0 || before.counts.size() != now.counts.size()) return 0;
  const std::uint64_t wanted = count - count / 100;
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < now.bounds.size(); ++i) {
    seen += now.counts[i] - before.counts[i];
    if (seen >= wanted) return static_cast<double>(now.bounds[i]) / kNsPerMs;
  }
  return static_cast<double>(now.bounds.back()) / kNsPerMs;
}

void merge_sample(Sample& merged, const Sample& next) {
  merged.covered += next.covered;
  const auto weight = static_cast<float>(to_seconds(next.covered) / to_seconds(merged.covered));
  for (std::size_t i = 0; i < merged.values.size(); ++i) {
    float& value = merged.values[i];
    switch (i) {
      case sample_index("deepest_queue"):
      case sample_index("commit_p99_ms"):
      case sample_index("fsync_p99_ms"):
        value = std::max(value, next.values[i]);
        break;
      case sample_index("disk_free_bytes"):
        value = std::min(value, next.values[i]);
        break;
      default:
        value += (next.values[i] - value) * weight;
    }
  }
}

}  // namespace

std::uint64_t Sample::dropped() const {
  const double rate = values[sample_index("dropped_per_s")];
  return static_cast<std::uint64_t>(std::llround(rate * to_seconds(covered)));
}

std::optional<Sample> Sampler::take(Stats stats, Instant now, Instant wall) {
  const Milliseconds covered = now - std::exchange(taken_at_, now);
  const double seconds = to_seconds(covered);
  const std::optional<Stats> before = std::exchange(before_, std::move(stats));
  if (!before || seconds <= 0) return std::nullopt;
  const Stats& after = *before_;
  const auto rate = [&](std::uint64_t Stats::*count) {
    return static_cast<double>(after.*count - std::min(*before.*count, after.*count)) / seconds;
  };
  const auto level = [&](std::uint64_t Stats::*value) { return static_cast<double>(after.*value); };
  const std::array<double, Sample::kNames.size()> values = {
      level(&Stats::connections),
      rate(&Stats::connects),
      rate(&Stats::received),
      rate(&Stats::sent),
      level(&Stats::queued),
      level(&Stats::deepest_queue),
      rate(&Stats::dropped),
      p99_ms(before->commit_ns, after.commit_ns),
      p99_ms(before->fsync_ns, after.fsync_ns),
      level(&Stats::memory_bytes),
      level(&Stats::disk_free_bytes),
      level(&Stats::lag_records)};
  Sample sample{wall, covered, {}};
  std::transform(values.begin(), values.end(), sample.values.begin(),
                 [](double value) { return static_cast<float>(value); });
  return sample;
}

void append_sample(Entry& entry, const Sample& sample) {
  entry.kind = Kind::sample;
  (entry.data.empty() ? entry.at : entry.last) = sample.at;
  std::string fields;
  Writer writer(fields);
  write_time(writer, sample.at);
  writer.u32(static_cast<std::uint32_t>(sample.covered.count()));
  for (const double value : sample.values)
    writer.varint(static_cast<std::uint64_t>(std::llround(value * kStoredPerUnit)));
  Writer(entry.data).varint_bytes(fields);
}

std::vector<Sample> samples_of(const Entry& entry) {
  std::vector<Sample> samples;
  for (Reader reader(entry.data); reader.size() > 0;) {
    Reader fields(reader.varint_bytes());
    Sample sample{read_time(fields), Milliseconds(fields.u32()), {}};
    for (float& value : sample.values)
      value = static_cast<float>(static_cast<double>(fields.varint()) / kStoredPerUnit);
    if (!fields.ok() || sample.covered == 0ms) break;
    samples.push_back(sample);
  }
  return samples;
}

std::vector<ChartRow> chart_of(std::deque<Sample> samples, std::size_t rows_max) {
  std::ranges::sort(samples, {}, &Sample::at);
  const auto is_repeat = [](const Sample& left, const Sample& right) {
    return left.at == right.at;
  };
  samples.erase(std::unique(samples.begin(), samples.end(), is_repeat), samples.end());
  std::vector<ChartRow> rows;
  if (samples.empty() || rows_max == 0) return rows;
  const Instant first = samples.front().at;
  Milliseconds period = 1ms;
  if (samples.size() > rows_max)
    period += (samples.back().at - first) / static_cast<std::int64_t>(rows_max);
  Instant previous = first;
  for (const Sample& sample : samples) {
    if (rows.empty() || (sample.at - first) / period != (previous - first) / period) {
      rows.push_back({sample});
    } else {
      merge_sample(rows.back().sample, sample);
    }
    const Milliseconds gap = sample.at - std::exchange(previous, sample.at) - sample.covered;
    if (gap >= kChartGapMin) rows.back().gap += gap;
  }
  return rows;
}

}  // namespace tandemq::timeline
