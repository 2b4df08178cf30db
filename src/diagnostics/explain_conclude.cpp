// Writes the notes that explain.hpp declares.
#include "diagnostics/explain.hpp"

#include "base/fmt.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace tandemq {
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
