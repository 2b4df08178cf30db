#include "broker/diagnostics/topic_trail.hpp"

#include "base/excerpt.hpp"

#include <algorithm>
#include <tuple>
#include <variant>

namespace tandemq {

// One overload per kind of mutation.
struct TopicTrail::OnMutation {
  static constexpr std::size_t kPendingMax = 500'000;  // The receivers share these equally.

  TopicTrail& trail;
  const OpenedRecord& record;

  void operator()(const SessionOpened& m) const {
    trail.receivers_.erase(m.session);
    trail.receivers_[m.session].client_id = excerpt(m.client_id);
  }
  void operator()(const MessageStored& m) const {
    const Message& message = *m.message;
    if (message.topic != trail.topic_) return;
    trail.messages_.push_back(message.id);
    trail.last_published_ = record.at;
    add(HistoryKind::publish_in, SessionId::none, message.id, message.qos).client =
        excerpt(message.client_id());
  }
  void operator()(const Queued& m) const {
    Receiver& receiver = trail.receivers_[m.session];
    if (m.sequence != receiver.next_sequence) receiver.next_to_send.reset();
    if (m.sequence == 0 || m.packet_id != 0) receiver.next_to_send = m.sequence;
    receiver.next_sequence = m.sequence + 1;
    receiver.pending.erase(m.sequence);  // Sequences start again with an empty queue.
    if (std::binary_search(trail.messages_.begin(), trail.messages_.end(), m.message)) {
      if (receiver.pending.size() > kPendingMax / trail.receivers_.size())
        receiver.pending.erase(receiver.pending.begin());
      receiver.pending[m.sequence] = {m.message, m.qos};
    }
    if (m.packet_id != 0) return (*this)(Sent{m.session, m.packet_id});
    add_delivery(HistoryKind::queued, m.session, m.sequence, 0);
  }
  void operator()(const Sent& m) const {
    Receiver& receiver = trail.receivers_[m.session];
    receiver.inflight.erase(m.packet_id);
    if (!receiver.next_to_send) return;
    const std::uint64_t sequence = (*receiver.next_to_send)++;
    if (receiver.pending.contains(sequence)) receiver.inflight[m.packet_id] = sequence;
    add_delivery(HistoryKind::publish_out, m.session, sequence, m.packet_id);
  }
  void operator()(const Acknowledged& m) const {
    const auto sent = trail.receivers_[m.session].inflight.extract(m.packet_id);
    if (sent) add_delivery(HistoryKind::acknowledged, m.session, sent.mapped(), m.packet_id);
  }
  void operator()(const Discarded& m) const {
    std::optional<std::uint64_t>& next = trail.receivers_[m.session].next_to_send;
    if (next && m.sequence > *next) next.reset();  // The queue now has a gap.
    if (next == m.sequence) ++*next;
    add_delivery(HistoryKind::discarded, m.session, m.sequence, 0);
  }
  template <class Other>
  void operator()(const Other&) const {}

  HistoryRow& add(HistoryKind kind, SessionId session, MessageId message, mqtt::QoS qos) const {
    if (trail.rows_.size() >= trail.rows_max_) trail.rows_.pop_front();
    trail.rows_.push_back(
        {{record.at, record.position.lsn, kind, message, 0, 0, qos, excerpt(trail.topic_)},
         session});
    return trail.rows_.back().row;
  }

  // Adds a row if the delivery is one of the topic.
  void add_delivery(HistoryKind kind, SessionId session, std::uint64_t sequence,
                    std::uint16_t packet_id) const {
    Receiver& receiver = trail.receivers_[session];
    const auto found = receiver.pending.find(sequence);
    if (found == receiver.pending.end()) return;
    HistoryRow& row = add(kind, session, found->second.first, found->second.second);
    row.client = receiver.client_id;
    row.number = packet_id;
    if (kind == HistoryKind::queued) row.detail = static_cast<std::uint8_t>(Wait::unknown);
    if (kind == HistoryKind::acknowledged || kind == HistoryKind::discarded)
      receiver.pending.erase(found);
  }
};

void TopicTrail::add_record(const OpenedRecord& record) {
  for (const Mutation& mutation : record.mutations) std::visit(OnMutation{*this, record}, mutation);
}

std::vector<History::TopicRow> TopicTrail::merge(std::vector<History::TopicRow> ring) const {
  std::vector<History::TopicRow> rows(rows_.begin(), rows_.end());
  std::map<std::tuple<HistoryKind, MessageId, SessionId>, std::size_t> logged;
  for (std::size_t i = 0; i < rows.size(); ++i)
    logged.emplace(std::tuple(rows[i].row.kind, rows[i].row.message, rows[i].session), i);
  std::reverse(ring.begin(), ring.end());
  // Within one millisecond, the events from before the first common one must come first.
  std::vector<History::TopicRow> earlier;
  bool has_met_log = false;
  for (History::TopicRow& event : ring) {
    // The log does not have the publisher's session.
    const SessionId session =
        event.row.kind == HistoryKind::publish_in ? SessionId::none : event.session;
    const auto same = logged.extract(std::tuple(event.row.kind, event.row.message, session));
    if (!same) {
      (has_met_log ? rows : earlier).push_back(std::move(event));
      continue;
    }
    has_met_log = true;
    History::TopicRow& known = rows[same.mapped()];
    event.row.lsn = known.row.lsn;
    if (event.row.client.empty()) event.row.client = known.row.client;
    known = std::move(event);
  }
  rows.insert(rows.begin(), earlier.begin(), earlier.end());
  std::stable_sort(rows.begin(), rows.end(),
                   [](const auto& a, const auto& b) { return a.row.at < b.row.at; });
  return rows;
}

}  // namespace tandemq
