// The sentences of explain.hpp.
#include "diagnostics/explain.hpp"

#include "base/shell_word.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

namespace tandemq {
namespace {

constexpr const char* kKeepSession =
    "To keep its messages, switch Clean Session off in the client (MQTT 5: set a Session Expiry "
    "Interval), and subscribe with QoS 1.";

std::string are(std::uint64_t count) {
  return count == 1 ? " is" : " are";
}

const HistoryRow* last_of(const std::vector<HistoryRow>& rows, HistoryKind what) {
  const auto found = std::find_if(rows.rbegin(), rows.rend(),
                                  [&](const HistoryRow& row) { return row.what == what; });
  return found == rows.rend() ? nullptr : &*found;
}

// A delivery that was released has no message any more, but the packet id of its PUBLISH.
std::string topic_of(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows) {
  if (delivery.message) return delivery.message->topic;
  for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
    const bool same = delivery.id != MessageId::none
                          ? row->message == delivery.id && is_about_message(row->what)
                          : row->what == HistoryKind::publish_out && delivery.packet_id != 0 &&
                                row->number == delivery.packet_id;
    if (same && !row->text.empty()) return row->text;
  }
  return {};
}

std::string quoted_topic(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows) {
  const std::string topic = topic_of(delivery, rows);
  return topic.empty() ? "" : fmt::format(", topic '{}'", topic);
}

std::string presence(const Present& present, const std::vector<HistoryRow>& rows, ShowTime show) {
  const std::string client = fmt::format("The client '{}' ", present.client_id);
  if (!present.session && rows.empty() && !present.problems.empty())  // An address, for example.
    return fmt::format("'{}' has no session, but it is in the list of problems.",
                       present.client_id);
  if (!present.session && rows.empty())
    return fmt::format(
        "{}has no session, and neither the log nor the events have it: it has never connected, or "
        "it was long ago.{}{}",
        client, present.similar.empty() ? "" : fmt::format(" Did you mean '{}'?", present.similar),
        present.client_id.find('/') == std::string::npos
            ? ""
            : " For a topic: tandemqctl explain --topic=" + shell_word(present.client_id));
  if (!present.session) {
    const HistoryRow* ended = last_of(rows, HistoryKind::ended);
    const HistoryRow* refused = last_of(rows, HistoryKind::refused);
    if (refused != nullptr && (ended == nullptr || refused->at > ended->at))
      return fmt::format("{}has no session: its CONNECT was refused at {}, {}.", client,
                         show(refused->at.ms), detail_of(*refused));
    if (ended == nullptr) return client + "has no session: nothing is kept for it.";
    const HistoryRow* left = last_of(rows, HistoryKind::suspended);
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
  if (present.client)
    return fmt::format("{}has been connected since {} from {} (MQTT {}).", client,
                       show(present.client->connected_at.ms), present.client->address,
                       present.client->protocol);
  const Instant expires = present.session->expires_at;
  return fmt::format("{}has been offline since {}; its session waits for it{}", client,
                     show(present.session->suspended_at.ms),
                     expires.is_never() ? "." : fmt::format(" until {}.", show(expires.ms)));
}

// Of a client that is back: why it has missed messages.
std::optional<std::string> not_kept(const Present& present, const std::vector<HistoryRow>& rows,
                                    ShowTime show) {
  if (!present.client || present.client->session_expiry_s > 0) return std::nullopt;
  const HistoryRow* const ended = last_of(rows, HistoryKind::ended);
  if (ended == nullptr || present.session->subscriptions == 0) return std::nullopt;
  if (ended->at >= present.client->connected_at) return std::nullopt;  // It was not away.
  return fmt::format(
      "It was away from {} to {}. Messages published meanwhile were not kept, because it asks for "
      "a new session each time (Clean Session, or Session Expiry 0). Switch that off in the device "
      "if it needs them. {}",
      show(ended->at.ms), show(present.client->connected_at.ms), kKeepSession);
}

// "a, b and 3 more"
std::string listed(const SharedWith& shared) {
  constexpr std::size_t kNamed = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(shared.clients.size(), kNamed); ++i)
    append_item(text, quote(shared.clients[i]));
  return shared.count > kNamed ? fmt::format("{} and {} more", text, shared.count - kNamed) : text;
}

std::string inflight_sentence(const DeliveryReport& delivery, const std::vector<HistoryRow>& rows,
                              bool away, ShowTime show) {
  const bool released = delivery.phase == DeliveryPhase::released;
  const HistoryKind since = released ? HistoryKind::pubrec_in : HistoryKind::publish_out;
  const auto sent = std::find_if(rows.rbegin(), rows.rend(), [&](const HistoryRow& row) {
    return row.what == since && row.number == delivery.packet_id;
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

std::string why_it_waits(const Present& present, ShowTime show) {
  if (!present.client)
    return "the client has been offline since " + show(present.session->suspended_at.ms);
  const std::uint32_t window = std::min(present.receive_maximum, present.inflight_max);
  if (present.outstanding >= window) {
    return fmt::format("{}{} in flight and {} is {}", plural(present.outstanding, "message"),
                       are(present.outstanding),
                       present.receive_maximum <= present.inflight_max ? "its Receive Maximum"
                                                                       : "limits.max_inflight",
                       window);
  }
  if (present.oldest_fills_outbox)
    return plural(present.outstanding, "message") +
           " are in flight, and more would exceed limits.outbox_bytes";
  if (present.oldest_on_disk) return "it is on disk, being read";
  return "it is about to be sent";
}

std::string queue_sentence(const Present& present, const std::vector<HistoryRow>& rows,
                           ShowTime show) {
  const DeliveryReport& oldest = *present.oldest;
  const std::size_t count = present.session->queued_count;
  const auto queued = std::find_if(rows.rbegin(), rows.rend(), [&](const HistoryRow& row) {
    return row.what == HistoryKind::queued && row.message == oldest.id &&
           row.message != MessageId::none;
  });
  std::string text = plural(count, "message") + (count == 1 ? " waits" : " wait");
  if (oldest.message) {
    text += ", the oldest since " + show(oldest.message->published_at.ms);
  } else if (queued != rows.rend()) {
    text += ", the oldest since " + show(queued->at.ms);
  }
  text += quoted_topic(oldest, rows);
  return fmt::format("{}: {}.", text, why_it_waits(present, show));
}

std::string_view meaning(DropReason reason) {
  switch (reason) {
    case DropReason::queue_full:
      return "its queue was full (limits.max_queued_messages, limits.max_queued_bytes)";
    case DropReason::expired:
      return "their Message Expiry Interval ran out before they could be sent";
    case DropReason::packet_too_large:
      return "larger than the Maximum Packet Size that the client asked for";
    case DropReason::outbox_full:
      return "QoS 0, and the client reads too slowly (limits.outbox_bytes)";
    case DropReason::not_authorized:
      return "the ACL denies the topic to the client";
    case DropReason::refused:
      return "the client published them and they were not valid";
    case DropReason::session_ended:
      return "they waited for a session that ended";
    case DropReason::purged:
      return "an operator emptied the queue";
    case DropReason::disk_full:
      return "the disk of the broker was nearly full";
    case DropReason::reserved_topic:
      return "the client published them to a topic of $SYS, $share or $bridge, which is for the "
             "broker alone";
    case DropReason::too_large:
      return "the client published them and they were larger than limits.max_packet_size";
    case DropReason::bridge_loop:
      return "a bridge brought them, and they seemed to go round a ring of bridges";
    case DropReason::not_bridged:
      return "no line of the bridge had their topic, or too many that it could not send were kept";
    case DropReason::out_of_order:
      return "QoS 0 of another site, and later messages had come by another path";
    case DropReason::count:
      break;
  }
  return "";
}

void add_losses(const std::vector<HistoryRow>& rows, ShowTime show,
                std::vector<std::string>& sentences) {
  std::array<std::uint64_t, static_cast<std::size_t>(DropReason::count)> drops{};
  std::array<Instant, drops.size()> last{};
  std::uint64_t passed_over = 0;
  for (const HistoryRow& row : rows) {
    if (row.what == HistoryKind::passed_over) passed_over += 1 + std::uint64_t{row.more};
    if (row.what != HistoryKind::dropped || row.detail >= drops.size()) continue;
    drops[row.detail] += 1 + static_cast<std::uint64_t>(row.number);
    last[row.detail] = row.at;
  }
  for (std::size_t i = 0; i < drops.size(); ++i) {
    if (drops[i] == 0) continue;
    const auto reason = static_cast<DropReason>(i);
    // Only the last events are remembered.
    sentences.push_back(fmt::format("At least {}{} dropped ({}), the last at {}: {}.",
                                    plural(drops[i], "message"), drops[i] == 1 ? " was" : " were",
                                    name(reason), show(last[i].ms), meaning(reason)));
  }
  if (passed_over > 0)
    sentences.push_back(
        fmt::format("{} of QoS 0 came while it was not connected and {} not kept: mqtt.queue_qos0 "
                    "is off, or the session does not outlive its connection.",
                    plural(passed_over, "message"), passed_over == 1 ? "was" : "were"));
}

}  // namespace

std::string sentence_of(const StoppedTopic& stopped) {
  const std::size_t others = stopped.clients.size() - 1;
  return fmt::format(
      "Publishers of '{}' are blocked, because the queue of '{}' is full{}. Until it has room, no "
      "client gets a new message of QoS 1 or 2. See what to do: tandemqctl explain {}",
      stopped.topic, stopped.clients.front(),
      others == 0 ? "" : ", as is that of " + plural(others, "other client"),
      shell_argument(stopped.clients.front()));
}

std::vector<std::string> conclude(const Present& present, const std::vector<HistoryRow>& rows,
                                  ShowTime show) {
  std::vector<std::string> sentences{presence(present, rows, show)};
  for (const Problem& problem : present.problems) {
    if (problem.kind == ProblemKind::publisher_blocked && !problem.over) continue;  // See held_by.
    sentences.push_back(fmt::format("Problem {} {}, {}: {}{}", problem.over ? "until" : "since",
                                    show(problem.over ? problem.last.ms : problem.since.ms),
                                    plural(problem.count, "time"), finding_of(problem),
                                    problem.over ? "" : " " + remedy_of(problem)));
  }
  if (!present.held_by.empty())
    sentences.push_back(
        fmt::format("Its message to '{}' has to wait, because the queue of '{}'{}",
                    present.blocked_topic, present.held_by.front(),
                    present.held_by.size() == 1
                        ? " is full."
                        : fmt::format(" and of {} more is full.", present.held_by.size() - 1)));
  for (const StoppedTopic& stopped : present.stopped)
    if (stopped.clients.front() != present.client_id) sentences.push_back(sentence_of(stopped));
  add_losses(rows, show, sentences);
  if (!present.session) return sentences;
  const SessionReport& session = *present.session;
  if (session.subscriptions == 0)
    sentences.push_back("It has no subscriptions: nothing is sent to it.");
  if (auto lost = not_kept(present, rows, show)) sentences.push_back(std::move(*lost));
  for (const SharedWith& shared : present.shared)
    sentences.push_back(fmt::format(
        "It gets only a part of '{}': it shares this subscription ('{}') with {}, and each message "
        "goes to one of them. If it should get all, give it a subscription of its own.",
        shared.filter.substr(shared.filter.find('/', std::string_view("$share/").size()) + 1),
        shared.filter, listed(shared)));
  if (session.inflight_count > 0) {
    sentences.push_back(fmt::format("{}{} in flight.", plural(session.inflight_count, "message"),
                                    are(session.inflight_count)));
    for (const DeliveryReport& delivery : present.inflight)
      sentences.push_back(inflight_sentence(delivery, rows, !present.client, show));
  }
  if (present.oldest) sentences.push_back(queue_sentence(present, rows, show));
  if (present.queue) {
    std::string text = sentence_of(*present.queue, show) + ".";
    text.front() = 'T';
    sentences.push_back(std::move(text));
  }
  if (present.disk_low)
    sentences.push_back("The disk of the broker is nearly full: nothing new is stored.");
  if (session.inflight_count == 0 && !present.oldest)
    sentences.push_back("No message is in flight to it, and none waits for it.");
  return sentences;
}

std::vector<std::string> conclude_topic(const Present& present, const std::string& topic,
                                        const std::vector<SubscriptionReport>& matching,
                                        const std::vector<NearFilter>& near) {
  if (!present.session || present.session->subscriptions == 0) return {};
  if (matching.empty()) {
    const std::size_t count = present.session->subscriptions;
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
  std::vector<std::string> sentences;
  std::uint8_t qos = 0;
  for (const SubscriptionReport& one : matching) {
    if (one.granted) qos = std::max(qos, one.options.qos);
    std::string text =
        fmt::format("'{}' (QoS {}) matches '{}'", one.filter, one.options.qos, topic);
    if (one.options.no_local) text += "; No Local: not what the client itself publishes";
    if (!one.granted) text += "; the ACL does not grant it any more: it gives nothing";
    sentences.push_back(text + ".");
  }
  if (present.may_receive == false)
    sentences.push_back(
        fmt::format("But the ACL denies '{}' to the client: it is dropped.", topic));
  if (!present.client && qos == 0 && !present.queue_qos0)
    sentences.push_back("The client is away, and QoS 0 is not kept: mqtt.queue_qos0 is off.");
  return sentences;
}

std::optional<std::string> came_too_early(const Present& present,
                                          const std::vector<HistoryRow>& rows,
                                          const std::string& topic,
                                          const std::vector<SubscriptionReport>& matching,
                                          Instant published_at, ShowTime show) {
  if (published_at.ms == 0 || matching.empty()) return std::nullopt;
  for (const StoppedTopic& stopped : present.stopped)
    if (stopped.topic == topic) return std::nullopt;
  Instant first = Instant::never();  // Subscription; its row names the filter.
  for (const SubscriptionReport& one : matching) {
    const auto row = std::find_if(rows.begin(), rows.end(), [&](const HistoryRow& candidate) {
      return candidate.what == HistoryKind::subscribed && candidate.text == one.filter;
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
