#include "broker/telemetry/queue_levels.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "broker/context.hpp"
#include "config/rule_text.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kVisits = 10'000;   // The most sessions examined in one call.
constexpr std::size_t kFillingLevel = 2;  // 80 %.
constexpr unsigned kFallen = 5;  // The hysteresis in percent, so that a level does not flap.
constexpr Milliseconds kQueueIdleTime = 10s;  // After this, a queue may have stopped growing.
constexpr std::size_t kForecastVisits = 1'000;
constexpr std::size_t kForecastsMax = 10'000;
constexpr double kForecastFrom = 0.005;  // The share of its limit from which a queue is watched.

unsigned percent_of(std::uint64_t part, std::uint64_t whole) {
  return static_cast<unsigned>(std::min<std::uint64_t>(100, part * 100 / whole));
}

unsigned fill_of(const Session& session, QueueLimits most, std::uint64_t more_messages,
                 std::uint64_t more_bytes) {
  const Outgoing& queue = session.outgoing;
  return std::max(percent_of(queue.queued_count() + more_messages, most.messages),
                  percent_of(queue.queued_bytes() + more_bytes, most.bytes));
}

// Returns the number of levels that a queue has reached.
std::size_t level_of(unsigned percent) {
  const auto& levels = QueueLevels::kPercent;
  return static_cast<std::size_t>(std::upper_bound(levels.begin(), levels.end(), percent) -
                                  levels.begin());
}

std::string_view describe_policy(QueueFull policy) {
  switch (policy) {
    case QueueFull::reject:
      return "messages for a full queue are refused";
    case QueueFull::drop_newest:
      return "a full queue gets no new messages";
    case QueueFull::block:
      return "publishers wait for a full queue";
    case QueueFull::drop_oldest:
      break;
  }
  return "a full queue loses its oldest messages";
}

}  // namespace

QueueLimits queue_limits(const BrokerContext& context, const Session& session) {
  const LimitsConfig& limits = context.policy.config.limits;
  if (!session.bridge) return {limits.max_queued_messages, limits.max_queued_bytes};
  return queue_limits(limits, session, context.state.bridge_of(session));
}

QueueLimits queue_limits(const LimitsConfig& limits, const Session& session, const BridgeSet* own) {
  if (!session.bridge) return {limits.max_queued_messages, limits.max_queued_bytes};
  QueueLimits most{limits.bridge_queued_messages, limits.bridge_queued_bytes};
  if (own != nullptr) {
    if (own->queue_messages != 0) most.messages = own->queue_messages;
    if (own->queue_bytes != 0) most.bytes = own->queue_bytes;
  }
  return most;
}

unsigned queue_percent(const BrokerContext& context, const Session& session) {
  return fill_of(session, queue_limits(context, session), 0, 0);
}

void QueueLevels::rise(const Session& session, QueueLimits most, std::size_t message_size) {
  const std::size_t level = level_of(fill_of(session, most, 1, message_size));
  if (level == 0) return;
  std::size_t& reached = levels_[session.id];
  if (level <= reached) return;
  for (; reached < level; ++reached) ++counts_[reached];
  if (level >= kFillingLevel) filling_.insert(session.id);
}

void QueueLevels::lower(std::map<SessionId, std::size_t>::iterator entry, std::size_t level) {
  while (entry->second > level) --counts_[--entry->second];
  if (level < kFillingLevel) filling_.erase(entry->first);
  if (level == 0) levels_.erase(entry);
}

void QueueLevels::forget(SessionId session) {
  if (const auto found = levels_.find(session); found != levels_.end()) lower(found, 0);
  forecasts_.erase(session);
  soon_full_.erase(session);
}

void QueueLevels::forecast(const Session& session, QueueLimits most, Instant now) {
  const auto share = [](std::uint64_t part, std::uint64_t whole) {
    return static_cast<double>(part) / static_cast<double>(whole);
  };
  const double used = std::max(share(session.outgoing.queued_count(), most.messages),
                               share(session.outgoing.queued_bytes(), most.bytes));
  const bool is_crowded = forecasts_.size() >= kForecastsMax;
  if ((used < kForecastFrom || is_crowded) && !forecasts_.contains(session.id)) return;
  FillForecast& trend = forecasts_[session.id];
  trend.add(1 - used, now);
  if (trend.needs_warning(soon_full_.erase(session.id) > 0)) {
    soon_full_.insert(session.id);
  } else if (is_crowded && !trend.time_left()) {
    forecasts_.erase(session.id);
  }
}

Milliseconds QueueLevels::full_in(SessionId session) const {
  const auto found = forecasts_.find(session);
  return found == forecasts_.end() ? 0ms : found->second.time_left().value_or(0ms);
}

void QueueLevels::poll(const BrokerContext& context, Instant now) {
  auto entry = levels_.lower_bound(next_);
  for (std::size_t visits = 0; visits < kVisits && entry != levels_.end(); ++visits) {
    const auto here = entry++;
    const unsigned percent = queue_percent(context, *context.state.session(here->first));
    const std::size_t level = level_of(percent + kFallen);
    if (level < here->second) lower(here, level);
  }
  next_ = entry == levels_.end() ? SessionId{} : entry->first;
  if (next_forecast_ >= context.state.session_slots()) next_forecast_ = 0;
  const std::size_t end =
      std::min<std::size_t>(context.state.session_slots(), next_forecast_ + kForecastVisits);
  for (; next_forecast_ < end; ++next_forecast_) {
    const Session* session = context.state.session(static_cast<SessionId>(next_forecast_));
    if (session != nullptr && (session->outgoing.queued_count() > 0 || !forecasts_.empty()))
      forecast(*session, queue_limits(context, *session), now);
  }
}

QueueReport inspect_queue(const BrokerContext& context, const Session& session, Instant now) {
  const Outgoing& queue = session.outgoing;
  QueueReport report;
  report.client_id = session.client_id;
  report.percent = queue_percent(context, session);
  report.messages = queue.queued_count();
  report.inflight = queue.inflight_count();
  report.bytes = queue.queued_bytes();
  report.away_since = session.suspended_at;
  report.policy = session.bridge ? QueueFull::drop_oldest : context.policy.config.queue_full.usual;
  report.bridge = session.bridge;
  report.has_rules = !context.policy.config.queue_full.rules.empty();
  report.topic_policy = report.policy;
  if (report.messages == 0) return report;
  const MessageRef& newest = queue[queue.size() - 1].message();
  if (report.has_rules && !report.bridge && newest) {
    report.topic = excerpt(newest->topic);
    report.topic_policy = context.policy.queue_full.of_topic(newest->topic);
  }
  if (report.percent >= QueueReport::kFullPercent) return report;
  report.full_in = context.telemetry.queue_levels.full_in(session.id);
  // The queue has grown since its oldest message was published.
  const MessageRef& oldest = queue[queue.inflight_count()].message();
  const Instant since = oldest ? oldest->published_at : session.suspended_at;
  const Milliseconds took = since.is_never() ? 0ms : now - since;
  if (took <= 0ms) return report;
  const Milliseconds idle = newest ? now - newest->published_at : 0ms;
  if (idle > kQueueIdleTime && 2 * idle > took) return report;
  report.per_hour =
      report.messages * std::uint64_t{1h / 1ms} / static_cast<std::uint64_t>(took.count());
  return report;
}

std::vector<QueueReport> list_fullest_queues(const BrokerContext& context, Instant now,
                                             std::size_t count) {
  std::vector<std::pair<unsigned, const Session*>> all;
  for (const auto& [id, level] : context.telemetry.queue_levels.sessions()) {
    if (all.size() == kVisits) break;
    const Session* session = context.state.session(id);
    all.emplace_back(queue_percent(context, *session), session);
  }
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(count, all.size()));
  std::partial_sort(all.begin(), end, all.end(),
                    [](const auto& a, const auto& b) { return a.first > b.first; });
  std::vector<QueueReport> fullest;
  for (auto one = all.begin(); one != end; ++one)
    fullest.push_back(inspect_queue(context, *one->second, now));
  return fullest;
}

std::string describe_queue(const QueueReport& report, std::string (*show)(std::int64_t ms)) {
  constexpr std::uint64_t kSecondsAnHour = 3'600;
  std::string text =
      fmt::format("the queue of '{}' is {} % full ({} messages, {} bytes)",
                  excerpt(report.client_id), report.percent, report.messages, report.bytes);
  text += report.away_since.is_never()
              ? "; the client is connected and reads them too slowly"
              : "; the client has been offline since " + show(report.away_since.ms);
  if (report.per_hour >= kSecondsAnHour) {
    text += fmt::format("; it grows by {} messages a second", report.per_hour / kSecondsAnHour);
  } else if (report.per_hour > 0) {
    text += fmt::format("; it grows by {} messages an hour", report.per_hour);
  }
  if (report.full_in > 0ms)
    text += (report.per_hour > 0 ? " and is " : "; it is ") + describe_time_left(report.full_in);
  text += fmt::format("; {}", describe_policy(report.topic_policy));
  if (report.bridge) return text;
  if (report.topic_policy != report.policy)
    return fmt::format("{} (queue_full = {} for '{}')", text, name(report.topic_policy),
                       report.topic);
  return fmt::format("{} (queue_full = {}){}", text, name(report.policy),
                     report.has_rules ? ", except for topics with a rule of their own" : "");
}

}  // namespace tandemq
