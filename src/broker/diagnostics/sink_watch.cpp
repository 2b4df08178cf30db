#include "broker/diagnostics/sink_watch.hpp"

#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr std::size_t kSinkVisitsMax = 10'000;
constexpr Seconds kBacklogSampleInterval = 5s;

// Returns the first sinks for which `is_wanted` holds.
std::vector<const Session*> find_sinks(const State& state, bool (*is_wanted)(const Session&)) {
  std::vector<const Session*> found;
  std::size_t visits = 0;
  for (const SessionId id : state.sinks()) {
    if (++visits > kSinkVisitsMax || found.size() == kSinksMax) break;
    if (const Session* session = state.session(id); is_wanted(*session)) found.push_back(session);
  }
  return found;
}

std::string describe_sink_queue(const BrokerContext& context, const Session& session,
                                Milliseconds age, Instant now) {
  const QueueLimits limits = queue_limits(context, session);
  return fmt::format(
      "{}, the oldest for at least {}; the sink is {}; the queue is {} % full, and drops its "
      "oldest messages at {} messages or {}",
      plural(session.outgoing.size(), "message"), format_duration(age),
      session.connected() ? "connected" : "not connected",
      inspect_queue(context, session, now).percent, format_count(limits.messages),
      format_bytes(limits.bytes));
}

}  // namespace

std::map<std::string, SinkStats> inspect_sinks(const State& state) {
  std::map<std::string, SinkStats> sinks;
  for (const Session* session :
       find_sinks(state, [](const Session& one) { return !one.filters.empty(); })) {
    SinkStats& stats = sinks[excerpt(session->client_id)];
    stats.messages += session->outgoing.size();
    stats.connected = stats.connected || session->connected();
  }
  return sinks;
}

void SinkWatch::poll(BrokerContext& context, Instant now) {
  std::map<SessionId, Backlog> before = std::exchange(backlogs_, {});
  for (const Session* session :
       find_sinks(context.state, [](const Session& one) { return one.outgoing.size() > 0; })) {
    Backlog& backlog = backlogs_[session->id];
    const auto known = before.find(session->id);
    if (known != before.end() && known->second.opened_at == session->opened_at)
      backlog = std::move(known->second);
    backlog.opened_at = session->opened_at;
    check(context, *session, backlog, now);
  }
  Problems& problems = context.telemetry.notes.problems;
  for (const Problem& one : problems.open(ProblemKind::sink_backlog)) {
    const Session* session = context.state.find_session(one.subject);
    const bool is_cut = one.subject.size() >= Problems::kTextMax;
    if (session == nullptr ? !is_cut : session->outgoing.size() == 0)
      problems.resolve(one.kind, one.subject);
  }
}

void SinkWatch::check(BrokerContext& context, const Session& session, Backlog& backlog,
                      Instant now) {
  backlog.add_sample(context.state, session, now);
  backlog.date_oldest(session.outgoing[0], now);
  const Sample& earlier = backlog.samples.front();
  const std::size_t messages = session.outgoing.size();
  Problems& problems = context.telemetry.notes.problems;
  // The queue of an absent sink shrinks only by losing messages.
  if (session.connected() && messages < earlier.messages) {
    // A queue that merely wavers stays one problem.
    if (10 * messages < 9 * earlier.messages)
      problems.resolve(ProblemKind::sink_backlog, session.client_id);
    return;
  }
  const Milliseconds age = now - backlog.waits_since;
  if (now - earlier.at < kWaitMax || age < kWaitMax) return;
  const std::string detail = describe_sink_queue(context, session, age, now);
  problems.record({ProblemKind::sink_backlog, session.client_id, {}, detail, {}, 0}, now);
}

void SinkWatch::Backlog::add_sample(const State& state, const Session& session, Instant now) {
  if (samples.empty() || now - samples.back().at >= kBacklogSampleInterval)
    samples.push_back({now, session.outgoing.size(), state.next_message_id()});
  while (samples.size() > 1 && now - samples[1].at >= kWaitMax) samples.pop_front();
}

// A retained message may be much older than its delivery, and a body on disk is not read for its
// time. Then the polls give a lower bound for the wait.
void SinkWatch::Backlog::date_oldest(const Delivery& oldest, Instant now) {
  const bool is_same = oldest.sequence == oldest_sequence && oldest.message_id() == oldest_message;
  oldest_sequence = oldest.sequence;
  oldest_message = oldest.message_id();
  waits_since = is_same ? std::min(waits_since, now) : now;
  if (oldest.retain) return;
  if (oldest.message()) waits_since = oldest.message()->published_at;
  if (!oldest.on_disk()) return;
  const auto first = std::ranges::find_if(
      samples, [this](const Sample& one) { return oldest_message < one.next_message; });
  if (first != samples.end()) waits_since = std::min(waits_since, first->at);
}

}  // namespace tandemq
