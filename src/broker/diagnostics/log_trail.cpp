#include "broker/diagnostics/log_trail.hpp"

#include "mqtt/reason.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace tandemq {
namespace {

// Returns the topic of a message that the record stores before mutation `i`, or an empty text.
std::string topic_before(const OpenedRecord& record, std::size_t i, MessageId id) {
  while (i-- > 0) {
    const auto* stored = std::get_if<MessageStored>(&record.mutations[i]);
    if (stored != nullptr && stored->message->id == id)
      return stored->message->topic.substr(0, History::kTextMax);
  }
  return {};
}

}  // namespace

// One overload per kind of mutation. Each ignores the sessions of other clients.
struct LogTrail::OnMutation {
  LogTrail& trail;
  const OpenedRecord& record;
  std::size_t i;

  void operator()(const SessionOpened& m) const {
    const bool ours = m.client_id == trail.client_id_;
    if (!ours && m.session != trail.session_) return;
    trail.begin(ours ? m.session : SessionId::none);
    if (!ours) return;
    trail.whole_ = true;
    trail.add(record, HistoryKind::opened).at = m.at;
  }
  void operator()(const SessionResumed& m) const {
    if (is_ours(m.session)) trail.add(record, HistoryKind::resumed).at = m.at;
  }
  void operator()(const SessionSuspended& m) const {
    if (is_ours(m.session)) trail.add(record, HistoryKind::suspended).at = m.at;
  }
  void operator()(const SessionEnded& m) const {
    if (!is_ours(m.session)) return;
    const bool assumed = trail.assumed_;
    trail.add(record, HistoryKind::ended);
    if (assumed) return trail.begin(SessionId::none);  // It belonged to another client.
    trail.session_ = SessionId::none;
  }
  void operator()(const Subscribed& m) const {
    if (is_ours(m.session))
      trail.add(record, HistoryKind::subscribed).text = m.filter.substr(0, History::kTextMax);
  }
  void operator()(const Unsubscribed& m) const {
    if (is_ours(m.session))
      trail.add(record, HistoryKind::unsubscribed).text = m.filter.substr(0, History::kTextMax);
  }
  void operator()(const Queued& m) const {
    if (!is_ours(m.session)) return;
    PendingMessage pending{m.message, topic_before(record, i, m.message), m.qos, true, false,
                           m.sequence};
    const bool nothing_before = m.sequence == 0;  // Sequences start again with an empty queue.
    if (nothing_before) trail.inflight_.clear();
    if (nothing_before || m.packet_id != 0) {
      trail.queue_.clear();
      trail.whole_ = true;
    }
    if (m.packet_id != 0) {
      trail.add(record, HistoryKind::publish_out, m.packet_id, pending);
      trail.inflight_[m.packet_id] = std::move(pending);
    } else {
      trail.add(record, HistoryKind::queued, 0, pending);
      trail.rows_.back().detail = static_cast<std::uint8_t>(Wait::unknown);
      trail.queue_[m.sequence] = std::move(pending);
    }
  }
  void operator()(const Sent& m) const {
    if (!is_ours(m.session)) return;
    PendingMessage pending;
    if (trail.whole_ && !trail.queue_.empty())
      pending = std::move(trail.queue_.extract(trail.queue_.begin()).mapped());
    trail.add(record, HistoryKind::publish_out, m.packet_id, pending);
    if (m.packet_id != 0) trail.inflight_[m.packet_id] = std::move(pending);
  }
  void operator()(const Released& m) const {
    if (!is_ours(m.session)) return;
    PendingMessage& pending = trail.inflight_[m.packet_id];
    pending.released = true;
    pending.qos = mqtt::QoS::exactly_once;
    trail.add(record, HistoryKind::pubrec_in, m.packet_id, pending);
  }
  void operator()(const Acknowledged& m) const {
    if (!is_ours(m.session)) return;
    auto found = trail.inflight_.extract(m.packet_id);
    const PendingMessage pending = found.empty() ? PendingMessage{} : std::move(found.mapped());
    const bool qos1 = pending.known && pending.qos == mqtt::QoS::at_least_once;
    const HistoryKind kind = pending.released ? HistoryKind::pubcomp_in
                             : qos1           ? HistoryKind::puback_in
                                              : HistoryKind::acknowledged;
    trail.add(record, kind, m.packet_id, pending);
  }
  void operator()(const Discarded& m) const {
    if (is_ours(m.session))
      trail.add(record, HistoryKind::discarded, 0, trail.take_sequence(m.sequence));
  }
  void operator()(const IncomingAccepted& m) const {
    if (!is_ours(m.session)) return;
    HistoryRow& row = trail.add(record, HistoryKind::publish_in);
    row.number = m.packet_id;
    row.qos = mqtt::QoS::exactly_once;
  }
  void operator()(const IncomingReleased& m) const {
    if (is_ours(m.session)) trail.add(record, HistoryKind::pubrel_in).number = m.packet_id;
  }
  template <class Other>
  void operator()(const Other&) const {}  // These belong to no session.

  [[nodiscard]] bool is_ours(SessionId session) const {
    return session == trail.session_ && session != SessionId::none;
  }
};

void LogTrail::add_record(const OpenedRecord& record) {
  for (std::size_t i = 0; i < record.mutations.size(); ++i)
    std::visit(OnMutation{*this, record, i}, record.mutations[i]);
}

HistoryRow& LogTrail::add(const OpenedRecord& record, HistoryKind kind) {
  if (rows_.size() >= rows_max_) rows_.pop_front();
  HistoryRow& row = rows_.emplace_back();
  row.at = record.at;
  row.lsn = record.position.lsn;
  row.kind = kind;
  return row;
}

void LogTrail::add(const OpenedRecord& record, HistoryKind kind, std::uint16_t packet_id,
                   const PendingMessage& pending) {
  HistoryRow& row = add(record, kind);
  row.number = packet_id;
  row.message = pending.message;
  row.text = pending.topic;
  row.qos = pending.qos;
}

// Discards rows that were attributed to the client by session id but belong to an earlier session.
void LogTrail::begin(SessionId session) {
  if (assumed_) rows_.clear();
  assumed_ = false;
  session_ = session;
  whole_ = false;
  queue_.clear();
  inflight_.clear();
}

LogTrail::PendingMessage LogTrail::take_sequence(std::uint64_t sequence) {
  PendingMessage taken;
  if (const auto queued = queue_.find(sequence); queued != queue_.end()) {
    taken = std::move(queued->second);
    queue_.erase(queued);
    return taken;
  }
  const auto found = std::find_if(inflight_.begin(), inflight_.end(), [&](const auto& one) {
    return one.second.known && one.second.sequence == sequence;
  });
  if (found == inflight_.end()) return taken;
  taken = std::move(found->second);
  inflight_.erase(found);
  return taken;
}

}  // namespace tandemq
