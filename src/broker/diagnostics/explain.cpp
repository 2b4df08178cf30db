#include "broker/diagnostics/explain.hpp"

#include "base/fmt.hpp"
#include "base/json.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"
#include "broker/diagnostics/problem_watch.hpp"
#include "broker/messages/deliver.hpp"
#include "broker/telemetry/client_events.hpp"

#include <algorithm>
#include <array>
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
  return kind >= HistoryKind::publish_in;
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

// ---------------------------------------------------------------- the notes

namespace {

constexpr const char* kKeepSession =
    "To keep its messages, switch Clean Session off in the client (MQTT 5: set a Session Expiry "
    "Interval), and subscribe with QoS 1.";

std::string are(std::uint64_t count) {
  return count == 1 ? " is" : " are";
}

const HistoryRow* last_of(const std::vector<HistoryRow>& rows, HistoryKind kind) {
  const auto found = std::find_if(rows.rbegin(), rows.rend(),
                                  [&](const HistoryRow& row) { return row.kind == kind; });
  return found == rows.rend() ? nullptr : &*found;
}

// Returns whether `row` exists, and began after all events of `other`, if that exists.
bool is_newer_row(const HistoryRow* row, const HistoryRow* other) {
  return row != nullptr && (other == nullptr || row->at > std::max(other->at, other->last));
}

// A delivery that was released has no message any more, but the packet id of its PUBLISH.
std::string topic_of(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows) {
  if (delivery.message) return delivery.message->topic;
  for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
    const bool same = delivery.id != MessageId::none
                          ? row->message == delivery.id && is_about_message(row->kind)
                          : row->kind == HistoryKind::publish_out && delivery.packet_id != 0 &&
                                row->number == delivery.packet_id;
    if (same && !row->text.empty()) return row->text;
  }
  return {};
}

std::string quoted_topic(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows) {
  const std::string topic = topic_of(delivery, rows);
  return topic.empty() ? "" : fmt::format(", topic '{}'", topic);
}

std::string describe_presence(const ClientSnapshot& snapshot, const std::vector<HistoryRow>& rows,
                              ShowTime show) {
  const std::string client = fmt::format("The client '{}' ", snapshot.client_id);
  if (!snapshot.session && rows.empty() && !snapshot.problems.empty())  // An address, for example.
    return fmt::format("'{}' has no session, but it is in the list of problems.",
                       snapshot.client_id);
  if (!snapshot.session && rows.empty())
    return fmt::format(
        "{}has no session, and it is neither in the log nor in the recent events: it has never "
        "connected, or not in the period that was searched.{}{}",
        client,
        snapshot.similar.empty() ? "" : fmt::format(" Did you mean '{}'?", snapshot.similar),
        snapshot.client_id.find('/') == std::string::npos
            ? ""
            : " For a topic: tandemqctl explain --topic=" + shell_word(snapshot.client_id));
  if (!snapshot.session) {
    const HistoryRow* ended = last_of(rows, HistoryKind::ended);
    const HistoryRow* refused = last_of(rows, HistoryKind::refused);
    const HistoryRow* opened = last_of(rows, HistoryKind::opened);
    const HistoryRow* left = last_of(rows, HistoryKind::suspended);
    if (is_newer_row(opened, ended) && is_newer_row(opened, left) && is_newer_row(opened, refused))
      return fmt::format(
          "{}has no session: nothing is kept for it. It connected at {}, and the period that was "
          "searched has no record of the end of that connection. A broker that crashes leaves no "
          "such record.",
          client, show(std::max(opened->at, opened->last).ms));
    if (refused != nullptr && (ended == nullptr || refused->at > ended->at))
      return fmt::format("{}has no session: its CONNECT was refused at {}, {}.", client,
                         show(refused->at.ms), detail_of(*refused));
    if (ended == nullptr || is_newer_row(opened, ended))
      return client + "has no session: nothing is kept for it.";
    if (left != nullptr && left->at == ended->at)
      return fmt::format(
          "{}left at {} ({}), and its session ended with the connection, because it asks for a new "
          "one each time (Clean Session, or Session Expiry 0): nothing is kept while it is away. "
          "{}",
          client, show(ended->at.ms), left->text, kKeepSession);
    return fmt::format(
        "{}has no session: it ended at {}; what is published now is not kept for it.", client,
        show(ended->at.ms));
  }
  if (snapshot.client)
    return fmt::format("{}has been connected since {} from {} (MQTT {}).", client,
                       show(snapshot.client->connected_at.ms), snapshot.client->address,
                       snapshot.client->protocol);
  const Instant expires = snapshot.session->expires_at;
  return fmt::format("{}has been offline since {}; its session waits for it{}", client,
                     show(snapshot.session->suspended_at.ms),
                     expires.is_never() ? "." : fmt::format(" until {}.", show(expires.ms)));
}

// Returns why a client that has reconnected has missed messages, if its session was not kept.
std::optional<std::string> explain_missed_messages(const ClientSnapshot& snapshot,
                                                   const std::vector<HistoryRow>& rows,
                                                   ShowTime show) {
  if (!snapshot.client || snapshot.client->session_expiry_s > 0) return std::nullopt;
  const HistoryRow* const ended = last_of(rows, HistoryKind::ended);
  if (ended == nullptr || snapshot.session->subscriptions == 0) return std::nullopt;
  if (ended->at >= snapshot.client->connected_at) return std::nullopt;  // It was not away.
  // With a further connection in between, `ended` is not the start of the last absence.
  const auto connects = std::count_if(rows.begin(), rows.end(), [ended](const HistoryRow& row) {
    return row.kind == HistoryKind::opened && is_newer_row(&row, ended);
  });
  const std::string period = connects > 1 ? "until" : "from " + show(ended->at.ms) + " to";
  return fmt::format(
      "It was away {} {}. Messages published meanwhile were not kept, because it asks for "
      "a new session each time (Clean Session, or Session Expiry 0). Switch that off in the device "
      "if it needs them. {}",
      period, show(snapshot.client->connected_at.ms), kKeepSession);
}

// Returns a text such as "'a', 'b', 'c' and 3 more".
std::string list_members(const SharedWith& shared) {
  constexpr std::size_t kNamed = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(shared.clients.size(), kNamed); ++i)
    append_item(text, quote(shared.clients[i]));
  return shared.count > kNamed ? fmt::format("{} and {} more", text, shared.count - kNamed) : text;
}

std::string describe_inflight(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows,
                              bool away, ShowTime show) {
  const bool released = delivery.phase == DeliveryPhase::released;
  const HistoryKind since = released ? HistoryKind::pubrec_in : HistoryKind::publish_out;
  const auto sent = std::find_if(rows.rbegin(), rows.rend(), [&](const HistoryRow& row) {
    return row.kind == since && row.number == delivery.packet_id;
  });
  std::string text = fmt::format("Packet id {} (QoS {}{}) ", delivery.packet_id,
                                 static_cast<int>(delivery.qos), quoted_topic(delivery, rows));
  text += released ? "was received by it" : "was sent";
  if (sent != rows.rend()) text += " at " + show(sent->at.ms);
  text += released                                   ? " and waits for PUBCOMP"
          : delivery.qos == mqtt::QoS::at_least_once ? " and waits for PUBACK"
                                                     : " and waits for PUBREC";
  return text + (away ? "; it is sent again when the client is back." : ".");
}

std::string backlog_cause(const ClientSnapshot& snapshot, ShowTime show) {
  if (!snapshot.client)
    return "the client has been offline since " + show(snapshot.session->suspended_at.ms);
  const std::uint32_t window = std::min(snapshot.receive_maximum, snapshot.inflight_max);
  if (snapshot.outstanding >= window) {
    return fmt::format("{}{} in flight and {} is {}", plural(snapshot.outstanding, "message"),
                       are(snapshot.outstanding),
                       snapshot.receive_maximum <= snapshot.inflight_max ? "its Receive Maximum"
                                                                         : "limits.max_inflight",
                       window);
  }
  if (snapshot.oldest_fills_outbox)
    return plural(snapshot.outstanding, "message") +
           " are in flight, and more would exceed limits.outbox_bytes";
  if (snapshot.oldest_on_disk) return "it is on disk, being read";
  return "it is about to be sent";
}

std::string describe_backlog(const ClientSnapshot& snapshot, const std::vector<HistoryRow>& rows,
                             ShowTime show) {
  const DeliveryReport& oldest = *snapshot.oldest;
  const std::size_t count = snapshot.session->queued_count;
  const auto queued = std::find_if(rows.rbegin(), rows.rend(), [&](const HistoryRow& row) {
    return row.kind == HistoryKind::queued && row.message == oldest.id &&
           row.message != MessageId::none;
  });
  std::string text = plural(count, "message") + (count == 1 ? " waits" : " wait");
  if (oldest.message) {
    text += ", the oldest since " + show(oldest.message->published_at.ms);
  } else if (queued != rows.rend()) {
    text += ", the oldest since " + show(queued->at.ms);
  }
  text += quoted_topic(oldest, rows);
  return fmt::format("{}: {}.", text, backlog_cause(snapshot, show));
}

}  // namespace

void add_losses(const std::vector<HistoryRow>& rows, ShowTime show,
                std::vector<std::string>& notes) {
  std::array<std::uint64_t, static_cast<std::size_t>(DropReason::count)> drops{};
  std::array<Instant, drops.size()> last{};
  std::uint64_t not_queued = 0;
  for (const HistoryRow& row : rows) {
    if (row.kind == HistoryKind::not_queued) not_queued += 1 + std::uint64_t{row.more};
    if (row.kind != HistoryKind::dropped || row.detail >= drops.size()) continue;
    drops[row.detail] += 1 + static_cast<std::uint64_t>(row.number);
    last[row.detail] = std::max({last[row.detail], row.at, row.last});
  }
  for (std::size_t i = 0; i < drops.size(); ++i) {
    if (drops[i] == 0) continue;
    const auto reason = static_cast<DropReason>(i);
    // Only the last events are remembered.
    notes.push_back(fmt::format("At least {}{} dropped ({}), the last at {}: {}.",
                                plural(drops[i], "message"), drops[i] == 1 ? " was" : " were",
                                name(reason), show(last[i].ms), describe_drop(reason)));
  }
  if (not_queued > 0)
    notes.push_back(
        fmt::format("{} of QoS 0 came while it was not connected and {} not kept: mqtt.queue_qos0 "
                    "is off, or the session does not outlive its connection.",
                    plural(not_queued, "message"), not_queued == 1 ? "was" : "were"));
}

std::string describe_blocked_topic(const BlockedTopic& stopped) {
  const std::size_t others = stopped.clients.size() - 1;
  return fmt::format(
      "Publishers of '{}' are blocked, because the queue of '{}' is full{}. Until it has room, no "
      "client gets a new message of QoS 1 or 2. See what to do: tandemqctl explain {}",
      stopped.topic, stopped.clients.front(),
      others == 0 ? "" : ", as is that of " + plural(others, "other client"),
      shell_argument(stopped.clients.front()));
}

std::string explain_problem(const Problem& problem, ShowTime show) {
  return fmt::format("Problem {} {}, {}: {}{}", problem.resolved ? "until" : "since",
                     show(problem.resolved ? problem.last.ms : problem.since.ms),
                     plural(problem.count, "time"), finding_of(problem),
                     problem.resolved ? "" : " " + remedy_of(problem));
}

std::vector<std::string> explain_client(const ClientSnapshot& snapshot,
                                        const std::vector<HistoryRow>& rows, ShowTime show) {
  std::vector<std::string> notes{describe_presence(snapshot, rows, show)};
  for (const Problem& problem : snapshot.problems) {
    if (problem.kind == ProblemKind::publisher_blocked && !problem.resolved)
      continue;  // See held_by.
    notes.push_back(explain_problem(problem, show));
  }
  if (!snapshot.held_by.empty())
    notes.push_back(
        fmt::format("Its message to '{}' has to wait, because the queue of '{}'{}",
                    snapshot.blocked_topic, snapshot.held_by.front(),
                    snapshot.held_by.size() == 1
                        ? " is full."
                        : fmt::format(" and of {} more is full.", snapshot.held_by.size() - 1)));
  for (const BlockedTopic& stopped : snapshot.stopped)
    if (stopped.clients.front() != snapshot.client_id)
      notes.push_back(describe_blocked_topic(stopped));
  add_losses(rows, show, notes);
  if (!snapshot.session) return notes;
  const SessionReport& session = *snapshot.session;
  if (session.subscriptions == 0)
    notes.push_back("It has no subscriptions: nothing is sent to it.");
  if (auto lost = explain_missed_messages(snapshot, rows, show)) notes.push_back(std::move(*lost));
  for (const SharedWith& shared : snapshot.shared)
    notes.push_back(fmt::format(
        "It gets only a part of '{}': it shares this subscription ('{}') with {}, and each message "
        "goes to one of them. If it should get all, give it a subscription of its own.",
        shared.filter.substr(shared.filter.find('/', std::string_view("$share/").size()) + 1),
        shared.filter, list_members(shared)));
  if (session.inflight_count > 0) {
    notes.push_back(fmt::format("{}{} in flight.", plural(session.inflight_count, "message"),
                                are(session.inflight_count)));
    for (const DeliveryReport& delivery : snapshot.inflight)
      notes.push_back(describe_inflight(delivery, rows, !snapshot.client, show));
  }
  if (snapshot.oldest) notes.push_back(describe_backlog(snapshot, rows, show));
  if (snapshot.queue) {
    std::string text = describe_queue(*snapshot.queue, show) + ".";
    text.front() = 'T';
    notes.push_back(std::move(text));
  }
  if (snapshot.disk_low)
    notes.push_back("The disk of the broker is nearly full: nothing new is stored.");
  if (session.inflight_count == 0 && !snapshot.oldest)
    notes.push_back("No message is in flight to it, and none waits for it.");
  return notes;
}

std::vector<std::string> explain_subscriptions(const ClientSnapshot& snapshot,
                                               const std::string& topic,
                                               const std::vector<SubscriptionReport>& matching,
                                               const std::vector<NearFilter>& near) {
  if (!snapshot.session || snapshot.session->subscriptions == 0) return {};
  if (matching.empty()) {
    const std::size_t count = snapshot.session->subscriptions;
    std::vector<std::string> none{
        fmt::format("{} '{}', so it does not get this topic.",
                    count == 1 ? "Its only subscription does not match"
                               : fmt::format("None of its {} subscriptions matches", count),
                    topic)};
    if (!near.empty())
      none.push_back(fmt::format("The closest one: '{}' {}.", near.front().filter,
                                 describe_near_miss(near.front().miss)));
    return none;
  }
  std::vector<std::string> notes;
  std::uint8_t qos = 0;
  for (const SubscriptionReport& one : matching) {
    if (one.granted) qos = std::max(qos, one.options.qos);
    std::string text =
        fmt::format("'{}' (QoS {}) matches '{}'", one.filter, one.options.qos, topic);
    if (one.options.no_local) text += "; No Local: not what the client itself publishes";
    if (!one.granted) text += "; the ACL does not grant it any more: it delivers nothing";
    notes.push_back(text + ".");
  }
  if (snapshot.may_receive == false)
    notes.push_back(fmt::format("But the ACL denies '{}' to the client: it is dropped.", topic));
  if (!snapshot.client && qos == 0 && !snapshot.queue_qos0)
    notes.push_back("The client is away, and QoS 0 is not kept: mqtt.queue_qos0 is off.");
  return notes;
}

std::optional<std::string> explain_late_subscription(
    const ClientSnapshot& snapshot, const std::vector<HistoryRow>& rows, const std::string& topic,
    const std::vector<SubscriptionReport>& matching, Instant published_at, ShowTime show) {
  if (published_at.ms == 0 || matching.empty()) return std::nullopt;
  for (const BlockedTopic& stopped : snapshot.stopped)
    if (stopped.topic == topic) return std::nullopt;
  Instant first = Instant::never();  // The time of the earliest matching subscription.
  for (const SubscriptionReport& one : matching) {
    const auto row = std::find_if(rows.begin(), rows.end(), [&](const HistoryRow& candidate) {
      return candidate.kind == HistoryKind::subscribed && candidate.text == one.filter;
    });
    if (row == rows.end()) return std::nullopt;  // It is older than what is remembered.
    first = std::min(first, row->at);
  }
  if (published_at >= first) return std::nullopt;
  return fmt::format(
      "The last message of '{}' came at {}, before the client subscribed at {}. Publish it with "
      "the retain flag, so that later subscribers get it.",
      topic, show(published_at.ms), show(first.ms));
}

}  // namespace tandemq
