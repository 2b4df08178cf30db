#include "base/fill_forecast.hpp"

#include "base/format.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr double kExtrapolationMax = 30;
constexpr Milliseconds kWarningHorizon = 1h;
constexpr Milliseconds kWarningEvidence = 30s;
constexpr Milliseconds kToothMemory = 6h;
constexpr double kToothMargin = 1.25;  // The next tooth may be somewhat larger.

}  // namespace

void FillForecast::add(double room, Instant now) {
  if (room < room_ || series_[0].periods == 0) lowest_ = room;
  room_ = room;
  const double regained = room - lowest_;
  if (now - tooth_.at > kToothMemory) tooth_ = {};
  if (regained * kToothMargin >= tooth_.room) tooth_ = {std::max(regained, tooth_.room), now};
  for (std::size_t i = 0; i < series_.size(); ++i) {
    Series& series = series_[i];
    const bool begins = now >= series.ends_at;
    if (begins) {
      std::shift_left(series.peaks.begin(), series.peaks.end(), 1);
      series.ends_at = now + kPeriods[i];
      ++series.periods;
    }
    if (begins || room > series.peaks.back().room) series.peaks.back() = {room, now};
  }
}

// A burst can raise two of the four rates, so the second lowest is still the trend.
double FillForecast::Series::rate() const {
  if (periods < peaks.size()) return 0;
  std::array<double, kSteps> rates{};
  for (std::size_t i = 0; i < kSteps; ++i) {
    rates[i] = (peaks[i].room - peaks[i + 1].room) / to_seconds(peaks[i + 1].at - peaks[i].at);
    if (rates[i] <= 0) return 0;
  }
  std::ranges::partial_sort(rates, rates.begin() + 2);
  return rates[1];
}

std::optional<Milliseconds> FillForecast::estimate(Milliseconds span_min, double noise) const {
  for (const Series& series : series_) {
    const double rate = series.rate();
    const Milliseconds span = series.peaks.back().at - series.peaks.front().at;
    const double loss = series.peaks.front().room - series.peaks.back().room;
    if (rate <= 0 || span < span_min || loss <= noise) continue;
    const double left_s = std::max(room_, 0.0) / rate;
    if (left_s <= kExtrapolationMax * to_seconds(span))
      return std::chrono::round<Milliseconds>(std::chrono::duration<double>(left_s));
  }
  return std::nullopt;
}

bool FillForecast::needs_warning(bool is_raised, double noise) const {
  const double tooth = tooth_.room * kToothMargin;
  if (tooth < room_) noise = std::max(noise, tooth);  // Otherwise, even a tooth would not fit.
  const std::optional<Milliseconds> left =
      is_raised ? time_left() : estimate(kWarningEvidence, noise);
  return left && *left < kWarningHorizon * (is_raised ? 2 : 1);
}

std::string describe_time_left(Milliseconds time) {
  return "full in about " + format_duration_roughly(std::max<Milliseconds>(time, 1s), 2);
}

}  // namespace tandemq
