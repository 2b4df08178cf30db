#include "broker/telemetry/samples.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace tandemq {
namespace {

constexpr double kNsPerMs = 1e6;
constexpr std::size_t kSampleBytes = 8 + 4 * Samples::kNames.size();
// Whether merged samples use the maximum of each value, instead of the average.
constexpr std::array<bool, Samples::kNames.size()> kTakesHighest = {
    false, false, false, false, false, true, false, true, true, false, false, false};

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

Samples::Sample merged_of(std::deque<Samples::Sample>::const_iterator begin, std::size_t count) {
  Samples::Sample one = *begin;
  for (std::size_t i = 1; i < count; ++i)
    for (std::size_t k = 0; k < one.values.size(); ++k) {
      const float value = begin[static_cast<std::ptrdiff_t>(i)].values[k];
      one.values[k] = kTakesHighest[k] ? std::max(one.values[k], value) : one.values[k] + value;
    }
  for (std::size_t k = 0; k < one.values.size(); ++k)
    if (!kTakesHighest[k]) one.values[k] /= static_cast<float>(count);
  return one;
}

}  // namespace

bool Samples::is_due(Instant now) const {
  return now - taken_at_ >= kInterval;
}

void Samples::record(Stats stats, Instant now) {
  const double seconds = to_seconds(now - taken_at_);
  taken_at_ = now;
  const std::optional<Stats> before = std::exchange(before_, std::move(stats));
  if (!before || seconds <= 0) return;
  const Stats& after = *before_;
  const auto rate = [&](std::uint64_t Stats::*count) {
    return static_cast<double>(after.*count - std::min(*before.*count, after.*count)) / seconds;
  };
  const auto level = [&](std::uint64_t Stats::*value) { return static_cast<double>(after.*value); };
  const std::array<double, kNames.size()> values = {level(&Stats::connections),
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
  Sample sample{now, {}};
  std::transform(values.begin(), values.end(), sample.values.begin(),
                 [](double value) { return static_cast<float>(value); });
  put(sample);
}

void Samples::put(const Sample& sample) {
  if (!samples_.empty() && sample.at <= samples_.back().at) return;
  samples_.push_back(sample);
  if (samples_.size() > kKept) samples_.pop_front();
}

std::vector<Samples::Sample> Samples::since(Instant since, std::size_t count_max) const {
  auto next = std::partition_point(samples_.begin(), samples_.end(),
                                   [since](const Sample& one) { return one.at < since; });
  const auto count = static_cast<std::size_t>(samples_.end() - next);
  std::vector<Sample> rows;
  if (count == 0 || count_max == 0) return rows;
  const std::size_t together = count / count_max + (count % count_max == 0 ? 0 : 1);
  for (std::size_t left = count; left > 0;) {
    const std::size_t size = std::min(together, left);
    rows.push_back(merged_of(next, size));
    next += static_cast<std::ptrdiff_t>(size);
    left -= size;
  }
  return rows;
}

std::string Samples::take_unshared(std::size_t bytes_max) {
  std::string bytes;
  Writer writer(bytes);
  auto next = std::partition_point(samples_.begin(), samples_.end(),
                                   [this](const Sample& one) { return one.at <= shared_; });
  for (; next != samples_.end() && bytes.size() + kSampleBytes <= bytes_max; ++next) {
    writer.u64(static_cast<std::uint64_t>(next->at.ms));
    for (const float value : next->values) writer.u32(std::bit_cast<std::uint32_t>(value));
    shared_ = next->at;
  }
  return bytes;
}

void Samples::apply_shared(ByteView samples) {
  Reader reader(samples);
  while (reader.size() >= kSampleBytes) {
    Sample sample;
    sample.at.ms = static_cast<std::int64_t>(reader.u64());
    for (float& value : sample.values) value = std::bit_cast<float>(reader.u32());
    put(sample);
  }
}

}  // namespace tandemq
