#include "broker/diagnostics/problem_watch.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/prefetch.hpp"
#include "broker/clients/revocation.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/messages/resent_pubrels.hpp"
#include "broker/sparkplug/sparkplug.hpp"
#include "broker/telemetry/client_events.hpp"
#include "config/options/options.hpp"
#include "mqtt/topic/name.hpp"
#include "mqtt/topic/near_miss.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <variant>

namespace tandemq {
namespace {

constexpr std::size_t kQueuesMax = 100;  // The most full queues per poll.
constexpr std::size_t kBlockedMax = 50;  // The most blocked publishers per poll.
constexpr std::size_t kSessionsMax = 1'000;
constexpr std::size_t kWatchedSessionsMax = 1'000;
constexpr std::size_t kOrphanPage = 1'000;                          // Sessions per poll.
constexpr std::size_t kObservationCost = 20 * SearchBudget::kItem;  // One Problems::record().

std::string_view loss_of(const QueueReport& report) {
  if (report.has_rules && !report.bridge && report.topic.empty()) return "";
  switch (report.topic_policy) {
    case QueueFull::drop_newest:
      return "; new ones are lost";
    case QueueFull::reject:
      return "; new ones are refused";
    case QueueFull::block:
      return "; publishers of new ones must wait";
    case QueueFull::drop_oldest:
      break;
  }
  return "; the oldest ones are lost";
}

// Returns a text such as "; plc-b and 2 more cannot publish".
std::string describe_publishers(const std::set<std::string>& publishers) {
  if (publishers.empty()) return {};
  const std::size_t others = publishers.size() - 1;
  return fmt::format("; {}{} cannot publish", *publishers.begin(),
                     others == 0 ? "" : fmt::format(" and {} more", others));
}

std::string limit_text(const BrokerContext& context, Limit limit) {
  std::string text(key(limit));
  const ConfigOption* option = find_option(text);
  const std::string value = option == nullptr ? "0" : value_of(context.policy.config, *option);
  // With 0, the listener has its own limit.
  return value == "0" ? text : fmt::format("{} = {}", text, value);
}

void check_limit_hits(BrokerContext& context, Instant now) {
  for (const LimitHits::Hit& hit : context.telemetry.limit_hits.take_recent()) {
    const bool slows = effect_of(hit.limit) == LimitEffect::pauses_publisher;
    const ProblemKind kind = slows ? ProblemKind::rate_limited : ProblemKind::limit;
    const std::string text = limit_text(context, hit.limit);
    context.telemetry.notes.problems.record({kind, hit.subject, {}, text, {}, hit.count}, now);
  }
}

// Reports a shortage of connections, of memory, or of processors for password checks.
void check_load(BrokerContext& context, Instant now) {
  constexpr std::uint64_t kManyPercent = 85;  // As in the Prometheus rules.
  constexpr Milliseconds kLongLoginWait = 1s;
  constexpr std::uint64_t kSubscriptionShare = 5;
  const auto record = [&](ProblemKind kind, std::string_view detail, std::string_view other = {}) {
    context.telemetry.notes.problems.record(
        {kind, context.policy.config.node_id, {}, detail, other, 0}, now);
  };
  const std::uint64_t used = context.clients.admission.clients();
  const std::uint64_t most = context.policy.limits.of(0).max_connections;
  if (most > 0 && used * 100 >= most * kManyPercent)
    record(ProblemKind::connections_near_limit, std::to_string(used), std::to_string(most));
  const MemoryPressure& memory = context.backpressure.memory;
  if (memory.holds_publishers())
    record(ProblemKind::memory_pressure, memory.refuses_connections()
                                             ? "it refuses new clients"
                                             : "it pauses the clients that publish most");
  const std::uint64_t subscribed = context.state.subscription_bytes();
  if (memory.max_bytes() > 0 && subscribed > memory.max_bytes() / kSubscriptionShare)
    record(ProblemKind::subscription_memory, format_bytes(subscribed));
  if (const Milliseconds wait = context.logins.longest_wait(now); wait >= kLongLoginWait)
    record(ProblemKind::slow_logins, format_duration(wait));
}

// Returns the queues that will soon be full, and then the others that have reached 80 %.
std::vector<SessionId> endangered_queues(const QueueLevels& levels) {
  std::vector<SessionId> all;
  for (const SessionId id : levels.soon_full()) {
    if (all.size() == kSessionsMax) break;
    all.push_back(id);
  }
  for (const SessionId id : levels.filling()) {
    if (all.size() == 2 * kSessionsMax) break;
    if (!levels.soon_full().contains(id)) all.push_back(id);
  }
  return all;
}

// Problems with a queue are over when its session has ended, or when it has had room for a while.
void resolve_queue_problems(BrokerContext& context, Instant now) {
  constexpr Milliseconds kQuietPeriod = 10s;  // A queue that fills in bursts is one problem.
  Problems& problems = context.telemetry.notes.problems;
  for (const ProblemKind kind : {ProblemKind::queue_full, ProblemKind::queue_near_limit,
                                 ProblemKind::publisher_blocked, ProblemKind::unacknowledged}) {
    for (const Problem& problem : problems.open(kind)) {
      const std::string& client_id =
          kind == ProblemKind::publisher_blocked ? problem.other : problem.subject;
      const Session* session = context.state.find_session(client_id);
      const bool ended = session == nullptr && client_id.size() < Problems::kTextMax;
      const bool has_room = session != nullptr && kind != ProblemKind::unacknowledged &&
                            !context.telemetry.queue_levels.sessions().contains(session->id);
      // A new primary needs a while to make its own forecast.
      const bool awaits_forecast = has_room && problem.is_copy &&
                                   kind == ProblemKind::queue_near_limit &&
                                   session->outgoing.queued_count() > 0;
      if (ended || (has_room && !awaits_forecast && now - problem.last >= kQuietPeriod))
        problems.resolve(kind, problem.subject);
    }
  }
}

// Returns the session of the drop's client, or null if it has none.
const Session* session_of_drop(const State& state, const Drop& drop) {
  const Session* then = state.session(drop.session);
  const bool is_same = then != nullptr && excerpt(then->client_id) == drop.client_id;
  return is_same ? then : state.find_session(drop.client_id);
}

// Reports a queue that has lost a message but does not look full, because it has drained since or
// its messages are large. With `reject`, the drop names the publisher instead.
void note_overflow(BrokerContext& context, const Session& session, const Drop& drop, Instant now) {
  if (!context.telemetry.queue_levels.sessions().contains(session.id) ||
      queue_percent(context, session) >= QueueReport::kFullPercent ||
      (!session.bridge && context.policy.queue_full.of_topic(drop.topic) == QueueFull::reject))
    return;
  Problems& problems = context.telemetry.notes.problems;
  problems.end(ProblemKind::queue_near_limit, session.client_id);
  problems.record({ProblemKind::queue_full, session.client_id, {}, "it has lost messages", {}, 0},
                  now);
}

void note_sparkplug_drop(BrokerContext& context, const Drop& drop, Instant now) {
  const bool is_slow =
      drop.reason == DropReason::outbox_full || drop.reason == DropReason::queue_full;
  if (!is_slow && drop.reason != DropReason::packet_too_large) return;
  const SparkplugTopic topic = parse_sparkplug(drop.topic);
  if (!topic.is_from_node()) return;
  const auto node = context.sparkplug.nodes.find(node_name(topic));
  // A full queue may also refuse the publisher.
  if (node == context.sparkplug.nodes.end() || node->second.client_id == drop.client_id) return;
  context.telemetry.notes.problems.record(
      {ProblemKind::sparkplug_dropped,
       node->first,
       {},
       drop.client_id,
       is_slow ? "reads too slowly" : "does not accept packets of that size",
       drop.count},
      now);
}

std::string_view without_share(std::string_view filter) {
  const auto shared = split_shared(filter);
  return shared ? shared->filter : filter;
}

// Reports each of the topics that the session does not get although a filter nearly matches.
// Returns the work. A session with more filters than one budget allows is not reported, because a
// later filter may match; `tandemqctl explain` searches all of them.
std::size_t note_near_misses(Problems& problems, const Session& session,
                             const std::vector<std::string>& topics, Instant now) {
  // '+' matches an empty level, so a filter may be twice as long as its topic.
  constexpr std::size_t kFilterBytesMax = 2 * Unmatched::kTopicBytesMax + 64;
  constexpr std::size_t kMisspellingCost = 20;  // For each byte.
  struct Found {
    bool matched = false;
    NearMiss miss = NearMiss::none;
    std::string_view filter;
  };
  std::array<Found, Unmatched::kPendingMax> found{};
  SearchBudget budget;
  for (const std::string& filter : session.filters) {
    if (budget.is_spent()) return budget.spent();
    budget.spend(SearchBudget::kItem + filter.size() / 8);
    const std::string_view inner = without_share(filter);
    if (inner.size() > kFilterBytesMax) continue;
    for (std::size_t i = 0; i < topics.size(); ++i) {
      if (found[i].matched) continue;
      const std::size_t bytes = inner.size() + topics[i].size();
      budget.spend(bytes);
      if (!may_be_misspelled(inner, topics[i])) continue;
      budget.spend(SearchBudget::kItem + 2 * bytes);
      found[i].matched = matches(inner, topics[i]);
      if (found[i].matched || found[i].miss != NearMiss::none) continue;
      budget.spend(kMisspellingCost * bytes);
      found[i] = {false, misspelling(inner, topics[i]), filter};  // Levels may differ on purpose.
    }
  }
  for (std::size_t i = 0; i < topics.size(); ++i) {
    if (found[i].matched || found[i].miss == NearMiss::none) continue;
    budget.spend(kObservationCost);
    const std::string text =
        fmt::format("{}' {}", excerpt(found[i].filter), describe_near_miss(found[i].miss));
    problems.record({ProblemKind::filter_mismatch, session.client_id, {}, topics[i], text}, now);
  }
  return budget.spent();
}

// The password files also reveal removals that the log does not know, as after an import.
bool is_orphan(const BrokerContext& context, const Session* session) {
  if (session == nullptr || session->connected() || session->user_name.empty() ||
      session->outgoing.size() == 0)
    return false;
  return needs_listed_user(context.policy) ? !context.policy.access->lists_user(session->user_name)
                                           : has_outlived_user(context, *session);
}

// The blocked publishers of each full receiver.
using BlockedPublishers = std::map<SessionId, std::set<std::string>>;

// Records a problem if full receivers keep the publisher from publishing to the topic.
void record_blocked_publisher(BrokerContext& context, BlockedPublishers& blocked,
                              std::string_view publisher, std::string_view topic,
                              SearchBudget& budget, Instant now) {
  if (budget.is_spent()) return;
  publisher = Problems::cut(publisher);
  const Session* named = nullptr;
  std::size_t count = 0;
  for (const Session* receiver : full_sessions(context, topic, budget)) {
    if (Problems::cut(receiver->client_id) == publisher) continue;
    if (++count > kQueuesMax) break;
    budget.spend(SearchBudget::kItem);
    blocked[receiver->id].emplace(publisher);
    named = receiver;
  }
  if (named != nullptr)
    context.telemetry.notes.problems.record(
        {ProblemKind::publisher_blocked, publisher, {}, topic, named->client_id}, now);
}

// The checks with a result return the work that they have done.
std::size_t check_queues(BrokerContext& context, BlockedPublishers& blocked, Instant now) {
  SearchBudget budget;
  for (std::size_t i = 0; i < std::min(context.backpressure.blocked.size(), kBlockedMax); ++i) {
    const Connection* publisher = context.clients.connections.find(context.backpressure.blocked[i]);
    if (publisher == nullptr) continue;
    record_blocked_publisher(context, blocked, publisher->client_id, blocked_topic(*publisher),
                             budget, now);
  }
  std::map<ProblemKind, std::size_t> counts;  // Full queues must not hide those that are filling.
  for (const SessionId id : endangered_queues(context.telemetry.queue_levels)) {
    const Session& session = *context.state.session(id);
    const bool full = queue_percent(context, session) >= QueueReport::kFullPercent;
    const ProblemKind kind = full ? ProblemKind::queue_full : ProblemKind::queue_near_limit;
    if (++counts[kind] > kQueuesMax) continue;
    const QueueReport report = inspect_queue(context, session, now);
    std::string text = report.away_since.is_never()
                           ? "connected, but too slow"
                           : "away for " + format_duration_roughly(now - report.away_since);
    text += fmt::format(", {} messages wait", report.messages);
    if (!full) text += fmt::format(" ({} %)", report.percent);
    if (report.full_in > 0ms) text += ", " + describe_time_left(report.full_in);
    const std::string harm = describe_publishers(blocked[id]);
    if (full) text += harm.empty() ? std::string(loss_of(report)) : harm;
    Problems& problems = context.telemetry.notes.problems;
    if (full) problems.end(ProblemKind::queue_near_limit, report.client_id);
    // A queue at its limit may have room for a moment.
    if (!full && problems.is_open(ProblemKind::queue_full, report.client_id)) continue;
    problems.record({kind, report.client_id, {}, text, {}, 0}, now);
  }
  return budget.spent();
}

// Turns the new records of Drops into problems of the clients that can fix them. Denials are
// reported where they happen, because a Drop does not show whether its client was the publisher.
std::size_t check_drops(BrokerContext& context, BlockedPublishers& blocked, Instant now) {
  Problems& problems = context.telemetry.notes.problems;
  std::size_t asked = 0;
  SearchBudget budget;
  for (const Drop& drop : context.telemetry.drops.take_unchecked()) {
    const auto record = [&](ProblemKind kind) {
      problems.record({kind, drop.client_id, {}, drop.topic, {}, drop.count}, now);
    };
    if (drop.reason == DropReason::outbox_full) record(ProblemKind::slow_reader);
    if (drop.reason == DropReason::packet_too_large) record(ProblemKind::too_large);
    note_sparkplug_drop(context, drop, now);
    if (drop.invalid_topic) record(ProblemKind::bad_topic);
    if (drop.reason != DropReason::queue_full || asked++ >= kBlockedMax) continue;
    const Session* session = session_of_drop(context.state, drop);
    if (session != nullptr) note_overflow(context, *session, drop, now);
    // The drop names a refused publisher, unless that client's own queue is full.
    if (session == nullptr || !is_full(context, *session, 1))
      record_blocked_publisher(context, blocked, drop.client_id, drop.topic, budget, now);
  }
  return budget.spent();
}

}  // namespace

std::string_view blocked_topic(const Connection& connection) {
  if (!connection.blocked || !connection.parked || connection.parked->empty()) return {};
  const auto* publish = std::get_if<mqtt::Publish>(&connection.parked->front());
  return publish == nullptr ? std::string_view() : std::string_view(publish->topic);
}

std::vector<const Session*> full_sessions(const BrokerContext& context, std::string_view topic,
                                          SearchBudget& budget) {
  std::vector<const Session*> full;
  budget.spend(topic.size());
  if (topic.empty() || !is_valid_name(topic)) return full;
  const QueueFull policy = context.policy.queue_full.of_topic(topic);
  if (policy != QueueFull::block && policy != QueueFull::reject) return full;
  Matches matches;
  context.state.subscriptions().match(topic, matches);
  budget.spend(matches.visited * (SearchBudget::kItem + topic.size() / 8) +
               (matches.direct.size() + matches.groups.size()) * SearchBudget::kItem);
  for (const Subscription& subscription : matches.direct) {
    const Session* session = context.state.session(subscription.session);
    if (!session->bridge && session->outgoing.queued_count() > 0 && is_full(context, *session, 1))
      full.push_back(session);
  }
  return full;
}

std::vector<std::string> full_receivers(const BrokerContext& context, std::string_view topic) {
  SearchBudget budget;
  std::vector<std::string> clients;
  for (const Session* session : full_sessions(context, topic, budget))
    clients.push_back(clients.empty() ? session->client_id : excerpt(session->client_id));
  return clients;
}

std::size_t ProblemWatch::poll(BrokerContext& context, Instant now) {
  check_limit_hits(context, now);
  check_load(context, now);
  BlockedPublishers blocked;
  std::size_t work = check_drops(context, blocked, now);
  context.telemetry.queue_levels.poll(context, now);  // note_overflow() needs the earlier levels.
  work += check_queues(context, blocked, now);
  check_unacknowledged(context, now);
  check_device_certificates(context, now);
  work += check_near_misses(context, now);
  check_orphans(context, now);
  sinks_.poll(context, now);
  sparkplug_.poll(context, now);
  resolve_queue_problems(context, now);
  return work;
}

// Reports connected clients that have not acknowledged their oldest message for a while.
void ProblemWatch::check_unacknowledged(BrokerContext& context, Instant now) {
  const std::size_t end = context.state.session_slots();
  if (next_session_ >= end) next_session_ = 0;
  for (std::size_t visits = 0; visits < kSessionsMax && next_session_ < end; ++visits) {
    const auto id = static_cast<SessionId>(next_session_++);
    const Session* session = context.state.session(id);
    Connection* const connection = context.clients.connections.of(id);
    if (connection != nullptr) note_ignored_pubrels(context, *connection, now);
    const std::size_t ignored =
        connection == nullptr ? 0 : connection->extras().pubrels.packet_ids.size();
    const bool waits = session != nullptr && session->connected() &&
                       session->outgoing.inflight_count() > ignored &&
                       session->outgoing.queued_count() > 0;
    if (!waits) {
      if (!oldest_inflight_.empty()) oldest_inflight_.erase(id);
      continue;
    }
    const std::uint64_t sequence = session->outgoing[ignored].sequence;
    if (oldest_inflight_.size() >= kWatchedSessionsMax && !oldest_inflight_.contains(id)) continue;
    OldestInflight& front =
        oldest_inflight_.try_emplace(id, OldestInflight{sequence, now}).first->second;
    if (front.sequence != sequence) front = {sequence, now};
    const Milliseconds age = now - front.since;
    if (age < kUnacknowledgedMax) continue;
    // A stalled sink waits on purpose, and a restart would not help.
    if (context.telemetry.notes.problems.is_open(ProblemKind::sink_stalled, session->client_id))
      continue;
    const std::string since = format_duration_roughly(age);
    const std::string count = std::to_string(session->outgoing.size() - ignored);
    context.telemetry.notes.problems.record(
        {ProblemKind::unacknowledged, session->client_id, {}, since, count, 0}, now);
  }
}

// Adds no row to a full table, because a fleet that expires together would fill the log forever.
void ProblemWatch::check_device_certificates(BrokerContext& context, Instant now) {
  const Problems& problems = context.telemetry.notes.problems;
  std::size_t rows = problems.open(ProblemKind::device_certificate).size();
  const std::size_t end = context.state.session_slots();
  if (next_certificate_ >= end) next_certificate_ = 0;
  for (std::size_t visits = 0; visits < kSessionsMax && next_certificate_ < end; ++visits) {
    const Connection* const connection =
        context.clients.connections.of(static_cast<SessionId>(next_certificate_++));
    if (connection == nullptr || !connection->origin->transport) continue;
    const Instant due_at = connection->origin->transport->lifetime.due_at();
    if (rows == 0 && now - context.logins.clock_ahead < due_at) continue;  // Nothing to resolve.
    const bool is_new = !problems.is_open(ProblemKind::device_certificate, connection->client_id);
    if (is_new && rows >= Problems::kRowsMax) continue;
    if (note_device_certificate(context, *connection, now) && is_new) ++rows;
  }
}

bool subscribes_to(const Session& session, std::string_view topic) {
  return std::any_of(session.filters.begin(), session.filters.end(), [&](const std::string& whole) {
    const std::string_view filter = without_share(whole);
    // Avoids matching a long filter. The longest one that matches "/" is "+/+/#".
    return filter.size() <= 2 * topic.size() + 3 && matches(filter, topic);
  });
}

std::size_t ProblemWatch::check_near_misses(BrokerContext& context, Instant now) {
  if (topics_.empty()) {
    topics_ = context.telemetry.unmatched.take(now);
    topic_session_ = 0;
  }
  const std::size_t end = context.state.session_slots();
  SearchBudget budget;
  while (!topics_.empty() && topic_session_ < end && !budget.is_spent()) {
    // Most devices subscribe to nothing, so their cache misses are the whole cost of this search.
    if (const Session* later = context.state.session(static_cast<SessionId>(topic_session_ + 16)))
      prefetch(&later->filters);
    const Session* session = context.state.session(static_cast<SessionId>(topic_session_++));
    budget.spend(SearchBudget::kItem);
    if (session != nullptr && !session->filters.empty())
      budget.spend(note_near_misses(context.telemetry.notes.problems, *session, topics_, now));
  }
  if (topic_session_ >= end) topics_.clear();
  return budget.spent();
}

void ProblemWatch::check_orphans(BrokerContext& context, Instant now) {
  constexpr ProblemKind kind = ProblemKind::orphaned_session;
  Problems& problems = context.telemetry.notes.problems;
  const std::vector<Problem> reported = problems.open(kind);
  for (const Problem& problem : reported)
    if (problem.subject.size() < Problems::kTextMax &&
        !is_orphan(context, context.state.find_session(problem.subject)))
      problems.resolve(kind, problem.subject);
  if (next_orphan_ >= context.state.session_slots()) next_orphan_ = 0;
  const std::size_t end = std::min(next_orphan_ + kOrphanPage, context.state.session_slots());
  for (std::size_t rows = reported.size(); next_orphan_ < end; ++next_orphan_) {
    const Session* const session = context.state.session(static_cast<SessionId>(next_orphan_));
    if (!is_orphan(context, session)) continue;
    // Further rows would push out open ones, which would then be logged again and again.
    if (!problems.is_open(kind, Problems::cut(session->client_id)) && ++rows > Problems::kRowsMax)
      continue;
    const std::string count = std::to_string(session->outgoing.size());
    problems.record({kind, session->client_id, {}, count, session->user_name, 0}, now);
  }
}

}  // namespace tandemq
