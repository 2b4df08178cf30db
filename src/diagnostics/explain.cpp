#include "diagnostics/explain.hpp"

#include "broker/messages/deliver.hpp"
#include "diagnostics/problem_watch.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr std::size_t kInflightShown = 10;

// Is equal for a row of the ring and a row of the log that are about the same event.
using Key = std::tuple<Lsn, HistoryKind, std::uint32_t>;

Key key_of(const HistoryRow& row) {
  switch (row.what) {
    case HistoryKind::puback_in:
    case HistoryKind::pubcomp_in:
      return {row.lsn, HistoryKind::acknowledged, row.number};
    case HistoryKind::pubrec_in: {
      const bool over = mqtt::is_error(static_cast<mqtt::ReasonCode>(row.detail));
      return {row.lsn, over ? HistoryKind::acknowledged : row.what, row.number};
    }
    case HistoryKind::dropped:
      return {row.lsn, HistoryKind::discarded, 0};
    default:
      return {row.lsn, row.what, row.number};
  }
}

// Gives the row what its twin in the log knows, and takes the twin out.
void join_twins(HistoryRow& row, std::multimap<Key, HistoryRow>& log) {
  const Key key = key_of(row);
  const std::uint64_t count = row.what == HistoryKind::dropped ? std::uint64_t{row.number} + 1 : 1;
  row.lsn = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto twin = log.find(key);
    if (twin == log.end()) return;
    row.lsn = twin->second.lsn;
    if (row.text.empty()) row.text = std::move(twin->second.text);
    if (row.message == MessageId::none) row.message = twin->second.message;
    log.erase(twin);
  }
}

bool is_answer(HistoryKind what) {
  return what == HistoryKind::puback_in || what == HistoryKind::pubrec_in ||
         what == HistoryKind::pubcomp_in || what == HistoryKind::pubrel_out ||
         what == HistoryKind::acknowledged;
}

void name_answers(std::vector<HistoryRow>& rows) {
  std::map<std::uint32_t, const HistoryRow*> sent;  // By packet id.
  for (HistoryRow& row : rows) {
    if (row.what == HistoryKind::publish_out && row.number != 0) sent[row.number] = &row;
    if (!is_answer(row.what)) continue;
    const auto found = sent.find(row.number);
    if (found == sent.end()) continue;
    const HistoryRow& publish = *found->second;
    const bool same = row.message == MessageId::none || row.message == publish.message;
    if (!same) continue;
    row.message = publish.message;
    row.qos = publish.qos;
    if (row.text.empty()) row.text = publish.text;
  }
}

std::string_view sentence_of(Wait wait) {
  switch (wait) {
    case Wait::away:
      return "the client was not connected";
    case Wait::behind:
      return "others waited before it";
    case Wait::window:
      return "as many were in flight as the client takes";
    case Wait::unsaid:
      break;
  }
  return "";
}

}  // namespace

bool is_about_message(HistoryKind what) {
  switch (what) {
    case HistoryKind::opened:
    case HistoryKind::resumed:
    case HistoryKind::refused:
    case HistoryKind::suspended:
    case HistoryKind::ended:
    case HistoryKind::subscribed:
    case HistoryKind::unsubscribed:
      return false;
    default:
      return true;
  }
}

bool concerns(const HistoryRow& row, std::string_view topic) {
  return !is_about_message(row.what) || row.text == topic.substr(0, History::kTextMax) ||
         (row.text.empty() && row.what != HistoryKind::pubrel_in &&
          row.what != HistoryKind::answered);
}

namespace {

std::vector<SharedWith> shared_with(const State& state, const Session& session) {
  constexpr std::size_t kFilters = 5;
  constexpr std::size_t kClients = 10;
  std::vector<SharedWith> all;
  for (auto filter = session.filters.lower_bound("$share/");
       filter != session.filters.end() && filter->starts_with("$share/") && all.size() < kFilters;
       ++filter) {
    const std::vector<Subscription>* const members = state.subscriptions().shared_members(*filter);
    if (members == nullptr || members->size() < 2) continue;
    SharedWith& one = all.emplace_back(SharedWith{*filter, {}, members->size() - 1});
    for (const Subscription& member : *members)
      if (member.session != session.id && one.clients.size() < kClients)
        one.clients.push_back(state.session(member.session)->client_id);
  }
  return all;
}

// Without a topic it looks at the first filters, and at topics whose publishers were held up.
std::vector<StoppedTopic> stopped_topics(const BrokerContext& context, const Session& session,
                                         const std::string& topic) {
  constexpr std::size_t kFilters = 20;
  constexpr std::size_t kShown = 5;
  std::set<std::string> topics{topic};
  if (topic.empty()) {
    for (const std::string& filter : session.filters) {
      if (topics.size() > kFilters) break;
      topics.insert(filter);
    }
    for (const Problem& one : context.telemetry.notes.problems.open(ProblemKind::publisher_blocked))
      topics.insert(one.detail);
  }
  std::vector<StoppedTopic> all;
  SearchBudget budget;
  for (const std::string& one : topics) {
    if (all.size() == kShown || budget.is_spent()) break;
    if (full_sessions(context, one, budget).empty()) continue;
    budget.spend(session.filters.size() * SearchBudget::kItem + session.filter_bytes);
    if (subscribes_to(session, one)) all.push_back({one, full_receivers(context, one)});
  }
  return all;
}

}  // namespace

Present present_of(const BrokerContext& context, const std::string& client_id,
                   const std::string& topic, Instant now) {
  Present present;
  present.client_id = client_id;
  present.now = now;
  present.inflight_max = context.policy.config.limits.max_inflight;
  present.queue_qos0 = context.policy.config.mqtt.queue_qos0;
  present.disk_low = context.backpressure.disk_low;
  const Session* session = context.state.find_session(client_id);
  present.session_id = session == nullptr ? SessionId::none : session->id;
  present.cursor = context.telemetry.history.walk(client_id, present.session_id);
  present.visits = context.telemetry.notes.visits.of(client_id);
  for (const Problem& problem : context.telemetry.notes.problems.list())
    if (problem.subject == Problems::cut(client_id)) present.problems.push_back(problem);
  if (session == nullptr) return present;

  const Connection* const connection = context.clients.connections.of(session->id);
  if (connection != nullptr) present.inflight_max = inflight_max(*connection);
  present.shared = shared_with(context.state, *session);
  present.stopped = stopped_topics(context, *session, topic);
  present.session = inspect_session(context, client_id);
  present.client = inspect_client(context, client_id);
  const std::size_t inflight = session->outgoing.inflight_count();
  present.inflight = peek_queue(*session, 0, std::min(inflight, kInflightShown));
  if (session->outgoing.queued_count() > 0) {
    present.oldest = peek_queue(*session, inflight, 1).front();
    present.oldest_on_disk = session->outgoing[inflight].on_disk();
    present.oldest_fills_outbox =
        connection != nullptr &&
        would_fill_outbox(context, *connection, session->outgoing[inflight]);
  }
  QueueReport queue = inspect_queue(context, *session, now);
  if (queue.percent >= QueueLevels::kPercent.front()) present.queue = std::move(queue);
  if (!topic.empty())
    present.may_receive = is_granted(context, *session, connection, Action::receive, topic);
  if (connection != nullptr) {
    present.blocked_topic = blocked_topic(*connection);
    present.held_by = full_receivers(context, present.blocked_topic);
    present.receive_maximum = connection->receive_maximum;
    present.outstanding = connection->outstanding;
  }
  return present;
}

std::vector<HistoryRow> merge(std::vector<HistoryRow> ring, const std::deque<HistoryRow>& log) {
  std::multimap<Key, HistoryRow> others;
  for (const HistoryRow& row : log) others.emplace(key_of(row), row);
  std::reverse(ring.begin(), ring.end());
  for (HistoryRow& row : ring) join_twins(row, others);
  std::vector<HistoryRow> rows;
  rows.reserve(others.size() + ring.size());
  for (const HistoryRow& row : log) {
    const auto found = others.find(key_of(row));
    if (found == others.end()) continue;
    rows.push_back(std::move(found->second));
    others.erase(found);
  }
  std::move(ring.begin(), ring.end(), std::back_inserter(rows));
  std::stable_sort(rows.begin(), rows.end(),
                   [](const HistoryRow& a, const HistoryRow& b) { return a.at < b.at; });
  name_answers(rows);
  return rows;
}

std::vector<HistoryRow> add_visits(std::vector<HistoryRow> rows, std::vector<HistoryRow> visits) {
  const auto middle = static_cast<std::ptrdiff_t>(rows.size());
  for (HistoryRow& visit : visits) {
    const auto twin = std::find_if(rows.begin(), rows.begin() + middle, [&](const HistoryRow& row) {
      return row.at == visit.at && row.what == visit.what;
    });
    if (twin == rows.begin() + middle) {
      rows.push_back(std::move(visit));
    } else if (twin->text.empty()) {
      twin->text = std::move(visit.text);
    }
  }
  std::inplace_merge(rows.begin(), rows.begin() + middle, rows.end(),
                     [](const HistoryRow& a, const HistoryRow& b) { return a.at < b.at; });
  return rows;
}

std::string detail_of(const HistoryRow& row) {
  const auto reason = static_cast<mqtt::ReasonCode>(row.detail);
  switch (row.what) {
    case HistoryKind::opened:
    case HistoryKind::resumed:
      return row.text.empty() ? "" : "from " + row.text;
    case HistoryKind::suspended:
      return row.text;
    case HistoryKind::refused:
      return std::string(name(reason)) + (row.text.empty() ? "" : ": " + row.text);
    case HistoryKind::subscribed:
    case HistoryKind::unsubscribed:
      return row.text +
             (reason == mqtt::ReasonCode::success ? "" : ": " + std::string(name(reason)));
    case HistoryKind::publish_in:
    case HistoryKind::publish_out:
      if (row.more > 0) return fmt::format("and {} more", row.more);
      return row.detail != 0 ? "again, with DUP" : "";
    case HistoryKind::queued:
      return std::string(sentence_of(static_cast<Wait>(row.detail)));
    case HistoryKind::passed_over:
      return "QoS 0, and the client was not connected; mqtt.queue_qos0 is off";
    case HistoryKind::dropped:
      return std::string(name(static_cast<DropReason>(row.detail))) +
             (row.number == 0 ? "" : fmt::format(", and {} more", row.number));
    case HistoryKind::discarded:
      return "expired, dropped from a full queue, purged, or given to another of its group";
    case HistoryKind::repeated:
      return "not taken again: it had come by another path";
    case HistoryKind::returned:
      return "not taken: it was here before, and came back over a ring of bridges";
    case HistoryKind::answered:
      return reason == mqtt::ReasonCode::success
                 ? "acknowledged although it was dropped: MQTT 3 has no other answer"
                 : std::string(name(reason));
    case HistoryKind::puback_in:
    case HistoryKind::pubrec_in:
    case HistoryKind::pubcomp_in:
      return reason == mqtt::ReasonCode::success ? "" : std::string(name(reason));
    default:
      return {};
  }
}

}  // namespace tandemq
