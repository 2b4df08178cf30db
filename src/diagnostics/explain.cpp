#include "diagnostics/explain.hpp"

#include "base/fmt.hpp"
#include "base/json.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/telemetry/client_events.hpp"
#include "diagnostics/problem_watch.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kInflightShown = 10;

// The key is equal for a row of the ring and a row of the log that are about the same event.
using Key = std::tuple<Lsn, HistoryKind, std::uint32_t>;

Key key_of(const HistoryRow& row) {
  switch (row.kind) {
    case HistoryKind::puback_in:
    case HistoryKind::pubcomp_in:
      return {row.lsn, HistoryKind::acknowledged, row.number};
    case HistoryKind::pubrec_in: {
      const bool over = mqtt::is_error(static_cast<mqtt::ReasonCode>(row.detail));
      return {row.lsn, over ? HistoryKind::acknowledged : row.kind, row.number};
    }
    case HistoryKind::dropped:
      return {row.lsn, HistoryKind::discarded, 0};
    default:
      return {row.lsn, row.kind, row.number};
  }
}

// Completes the row from its duplicate in the log, and removes the duplicate.
void merge_duplicates(HistoryRow& row, std::multimap<Key, HistoryRow>& log) {
  const Key key = key_of(row);
  const std::uint64_t count = row.kind == HistoryKind::dropped ? std::uint64_t{row.number} + 1 : 1;
  row.lsn = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto duplicate = log.find(key);
    if (duplicate == log.end()) return;
    row.lsn = duplicate->second.lsn;
    if (row.text.empty()) row.text = std::move(duplicate->second.text);
    if (row.message == MessageId::none) row.message = duplicate->second.message;
    log.erase(duplicate);
  }
}

bool is_acknowledgement(HistoryKind kind) {
  return kind == HistoryKind::puback_in || kind == HistoryKind::pubrec_in ||
         kind == HistoryKind::pubcomp_in || kind == HistoryKind::pubrel_out ||
         kind == HistoryKind::acknowledged;
}

void fill_acknowledgement_topics(std::vector<HistoryRow>& rows) {
  std::map<std::uint32_t, const HistoryRow*> sent;  // By packet id.
  for (HistoryRow& row : rows) {
    if (row.kind == HistoryKind::publish_out && row.number != 0) sent[row.number] = &row;
    if (!is_acknowledgement(row.kind)) continue;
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

// Returns the row for one event of the entry. A denied PUBLISH has none, because it is also a drop.
std::optional<HistoryRow> row_of_entry(const timeline::Entry& entry) {
  HistoryRow row;
  row.at = entry.at;
  row.client = entry.subject;
  row.text = entry.text;
  if (entry.kind == timeline::Kind::connected) {
    row.kind = entry.code == "resumed" ? HistoryKind::resumed : HistoryKind::opened;
    row.text = visit_details(entry).value_or(VisitDetails()).address;
  } else if (entry.kind == timeline::Kind::disconnected) {
    row.kind = HistoryKind::suspended;
  } else if (entry.kind == timeline::Kind::refused) {
    row.kind = HistoryKind::refused;
  } else if (entry.kind == timeline::Kind::denied && entry.code == "subscribe") {
    row.kind = HistoryKind::subscribed;
    row.detail = static_cast<std::uint8_t>(mqtt::ReasonCode::not_authorized);
    row.text = entry.topic.substr(0, History::kTextMax);
  } else if (entry.kind == timeline::Kind::dropped) {
    row.kind = HistoryKind::dropped;
    row.detail = static_cast<std::uint8_t>(drop_reason_of(entry.code));
    row.text = entry.topic.substr(0, History::kTextMax);
  } else {
    return std::nullopt;
  }
  return row;
}

// Returns whether a row of the History or the log may be the timeline's `event`, apart from time.
bool may_be_same_event(const HistoryRow& row, const HistoryRow& event) {
  if (!row.client.empty() && row.client != event.client) return false;
  if (event.kind != HistoryKind::dropped)
    return row.kind == event.kind &&
           (row.kind != HistoryKind::subscribed || row.text == event.text);
  // The History sums the drops of several topics under the first.
  const bool has_topic = row.number > 0 || row.text.empty() || event.text.empty() ||
                         row.text.substr(0, History::kTextMax) == event.text;
  return has_topic && (row.kind == HistoryKind::discarded ||
                       (row.kind == HistoryKind::dropped && row.detail == event.detail));
}

// Completes the rows that show events of the entry, and returns the number of events without a row.
// `unmatched` has, for each row, the number of its events that no entry has accounted for.
std::uint64_t match_rows(const timeline::Entry& entry, const HistoryRow& event,
                         std::vector<HistoryRow>& rows, std::vector<std::uint64_t>& unmatched) {
  constexpr Milliseconds kSlack = 250ms;  // A record is sealed some time after its events.
  const Instant end = std::max(entry.at, entry.last) + kSlack;
  const auto after = std::partition_point(rows.begin(), rows.end(),
                                          [end](const HistoryRow& row) { return row.at <= end; });
  std::uint64_t left = entry.count;
  for (auto i = static_cast<std::size_t>(after - rows.begin()); left > 0 && i-- > 0;) {
    HistoryRow& row = rows[i];
    if (row.at < entry.at - kSlack) break;
    if (unmatched[i] == 0 || !may_be_same_event(row, event)) continue;
    const std::uint64_t matched = std::min(left, unmatched[i]);
    left -= matched;
    unmatched[i] -= matched;
    if (row.kind == HistoryKind::discarded) row.detail = event.detail;
    row.kind = event.kind;
    row.client = event.client;
    if (row.text.empty()) row.text = event.text;
  }
  return left;
}

// The next primary logs the end of the connections that an outage has broken, with its own time.
// Adds the delay to such a row.
void note_late_departure(const timeline::Entry& outage, std::vector<HistoryRow>& rows) {
  const auto fields = parse_json(outage.data);
  if (!fields || !fields->contains("downtime_ms") || !fields->at("downtime_ms").is_number()) return;
  // Sessions are suspended in pages, which may continue after the first client is served.
  const Instant end = outage.at + Milliseconds(fields->value("downtime_ms", std::int64_t{0})) + 1s;
  auto row = std::partition_point(rows.begin(), rows.end(),
                                  [&outage](const HistoryRow& one) { return one.at < outage.at; });
  for (; row != rows.end() && row->at <= end; ++row) {
    if (row->kind == HistoryKind::opened || row->kind == HistoryKind::resumed) return;
    const bool has_stopped =
        mqtt::ReasonCode{row->detail} == mqtt::ReasonCode::server_shutting_down;
    if (row->kind != HistoryKind::suspended || (!has_stopped && !row->text.empty())) continue;
    row->detail = 0;  // A later outage must not claim the row.
    row->text =
        fmt::format("the broker stopped serving about {:.1f} s earlier; recorded after that outage",
                    to_seconds(row->at - outage.at));
  }
}

std::string_view describe_wait(Wait wait) {
  switch (wait) {
    case Wait::away:
      return "the client was not connected";
    case Wait::behind:
      return "older messages were still queued";
    case Wait::window:
      return "the client's in-flight window was full";
    case Wait::unknown:
      break;
  }
  return "";
}

}  // namespace

bool is_about_message(HistoryKind kind) {
  switch (kind) {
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
  return !is_about_message(row.kind) || row.text == topic.substr(0, History::kTextMax) ||
         (row.text.empty() && row.kind != HistoryKind::pubrel_in &&
          row.kind != HistoryKind::publish_refused);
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

// Returns the blocked topics that the session subscribes to. Without a topic it checks the first
// filters, and the topics of blocked publishers.
std::vector<BlockedTopic> blocked_topics(const BrokerContext& context, const Session& session,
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
  std::vector<BlockedTopic> all;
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

ClientSnapshot snapshot_client(const BrokerContext& context, const std::string& client_id,
                               const std::string& topic, Instant now) {
  ClientSnapshot snapshot;
  snapshot.client_id = client_id;
  snapshot.now = now;
  snapshot.inflight_max = context.policy.config.limits.max_inflight;
  snapshot.queue_qos0 = context.policy.config.mqtt.queue_qos0;
  snapshot.disk_low = context.backpressure.disk_low;
  const Session* session = context.state.find_session(client_id);
  snapshot.session_id = session == nullptr ? SessionId::none : session->id;
  snapshot.cursor = context.telemetry.history.walk(client_id, snapshot.session_id);
  for (const Problem& problem : context.telemetry.notes.problems.list())
    if (problem.subject == Problems::cut(client_id)) snapshot.problems.push_back(problem);
  if (session == nullptr) return snapshot;

  const Connection* const connection = context.clients.connections.of(session->id);
  if (connection != nullptr) snapshot.inflight_max = inflight_max(*connection);
  snapshot.shared = shared_with(context.state, *session);
  snapshot.stopped = blocked_topics(context, *session, topic);
  snapshot.session = inspect_session(context, client_id);
  snapshot.client = inspect_client(context, client_id);
  const std::size_t inflight = session->outgoing.inflight_count();
  snapshot.inflight = peek_queue(*session, 0, std::min(inflight, kInflightShown));
  if (session->outgoing.queued_count() > 0) {
    snapshot.oldest = peek_queue(*session, inflight, 1).front();
    snapshot.oldest_on_disk = session->outgoing[inflight].on_disk();
    snapshot.oldest_fills_outbox =
        connection != nullptr &&
        would_fill_outbox(context, *connection, session->outgoing[inflight]);
  }
  QueueReport queue = inspect_queue(context, *session, now);
  if (queue.percent >= QueueLevels::kPercent.front()) snapshot.queue = std::move(queue);
  if (!topic.empty())
    snapshot.may_receive = is_granted(context, *session, connection, Action::receive, topic);
  if (connection != nullptr) {
    snapshot.blocked_topic = blocked_topic(*connection);
    snapshot.held_by = full_receivers(context, snapshot.blocked_topic);
    snapshot.receive_maximum = connection->receive_maximum;
    snapshot.outstanding = connection->outstanding;
  }
  return snapshot;
}

std::vector<HistoryRow> merge(std::vector<HistoryRow> ring, const std::deque<HistoryRow>& log) {
  std::multimap<Key, HistoryRow> others;
  for (const HistoryRow& row : log) others.emplace(key_of(row), row);
  std::reverse(ring.begin(), ring.end());
  for (HistoryRow& row : ring) merge_duplicates(row, others);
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
  fill_acknowledgement_topics(rows);
  return rows;
}

std::vector<HistoryRow> merge_timeline(std::vector<HistoryRow> rows,
                                       const std::vector<timeline::Entry>& entries) {
  std::vector<std::uint64_t> unmatched;
  for (const HistoryRow& row : rows)
    unmatched.push_back(row.kind == HistoryKind::dropped ? std::uint64_t{row.number} + 1 : 1);
  std::vector<HistoryRow> merged;
  // The rows reach less far back than the entries, so matching begins with the newest.
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    auto event = row_of_entry(*entry);
    const std::uint64_t left = event ? match_rows(*entry, *event, rows, unmatched) : 0;
    if (left == 0) continue;
    std::uint32_t& more = event->kind == HistoryKind::dropped ? event->number : event->more;
    more = static_cast<std::uint32_t>(std::min<std::uint64_t>(left - 1, UINT32_MAX));
    if (more > 0) event->last = entry->last;
    if (event->kind == HistoryKind::suspended &&
        visit_details(*entry).value_or(VisitDetails()).ends_session)
      merged.emplace_back(*event).kind = HistoryKind::ended;
    merged.push_back(std::move(*event));
  }
  std::reverse(merged.begin(), merged.end());
  std::move(rows.begin(), rows.end(), std::back_inserter(merged));
  std::stable_sort(merged.begin(), merged.end(),
                   [](const HistoryRow& a, const HistoryRow& b) { return a.at < b.at; });
  // After a planned stop, the next primary logs the end of the connection a second time.
  const auto is_repeat = [](const HistoryRow& a, const HistoryRow& b) {
    return a.kind == HistoryKind::suspended && b.kind == a.kind && a.lsn == 0 && b.lsn != 0;
  };
  merged.erase(std::unique(merged.begin(), merged.end(), is_repeat), merged.end());
  for (const timeline::Entry& entry : entries)
    if (entry.kind == timeline::Kind::outage) note_late_departure(entry, merged);
  return merged;
}

std::string detail_of(const HistoryRow& row) {
  const auto reason = static_cast<mqtt::ReasonCode>(row.detail);
  switch (row.kind) {
    case HistoryKind::opened:
    case HistoryKind::resumed:
      return row.text.empty() ? "" : "from " + row.text;
    case HistoryKind::suspended:
      return row.text;
    case HistoryKind::refused:
      return row.text.empty() ? std::string(name(reason)) : row.text;
    case HistoryKind::subscribed:
    case HistoryKind::unsubscribed:
      return row.text +
             (reason == mqtt::ReasonCode::success ? "" : ": " + std::string(name(reason)));
    case HistoryKind::publish_in:
    case HistoryKind::publish_out:
      if (row.more > 0) return fmt::format("and {} more", row.more);
      return row.detail != 0 ? "again, with DUP" : "";
    case HistoryKind::queued:
      return std::string(describe_wait(static_cast<Wait>(row.detail)));
    case HistoryKind::not_queued:
      return "QoS 0, and the client was not connected; mqtt.queue_qos0 is off";
    case HistoryKind::dropped:
      return std::string(name(static_cast<DropReason>(row.detail))) +
             (row.number == 0 ? "" : fmt::format(", and {} more", row.number));
    case HistoryKind::discarded:
      return "expired, dropped from a full queue, purged, or given to another member of its group";
    case HistoryKind::repeated:
      return "ignored: it had already arrived by another path";
    case HistoryKind::returned:
      return "ignored: it came back to this site over a ring of bridges";
    case HistoryKind::publish_refused:
      return reason == mqtt::ReasonCode::success
                 ? "acknowledged although it was dropped: MQTT 3 cannot refuse a message"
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
