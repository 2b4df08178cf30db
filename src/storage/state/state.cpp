#include "storage/state/state.hpp"

#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "mqtt/topic/name.hpp"
#include "storage/state/rows.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// When only one in kSparse messages of a row is alive, the row is rewritten without the dead ones.
constexpr std::size_t kSparse = 4;

// Returns the position that the packet id has, or would have, in Session::incoming.
auto incoming_position(auto& incoming, std::uint16_t packet_id) {
  return std::partition_point(
      incoming.begin(), incoming.end(),
      [packet_id](const IncomingPublish& one) { return one.packet_id < packet_id; });
}

}  // namespace

State::State() = default;
State::State(State&& other) = default;
State& State::operator=(State&& other) = default;
State::~State() = default;

const IncomingPublish* Session::find_incoming(std::uint16_t packet_id) const {
  const auto found = incoming_position(incoming, packet_id);
  return found != incoming.end() && found->packet_id == packet_id ? &*found : nullptr;
}

void State::apply(const Mutation& mutation) {
  std::visit([this](const auto& m) { apply_to(m); }, mutation);
}

const Session* State::find_session(std::string_view client_id) const {
  const std::uint32_t found = by_client_.find(table_hash(client_id), [&](std::uint32_t id) {
    return sessions_[id]->client_id == client_id;
  });
  return session(static_cast<SessionId>(found));
}

std::size_t State::subscription_bytes() const {
  // Each filter is also a node in its session's std::set: a colour, three pointers and the string.
  constexpr std::size_t kNodeSize = 4 * sizeof(void*) + sizeof(std::string);
  return subscriptions_.memory_size() + subscriptions_.size() * kNodeSize + filter_bytes_;
}

void State::for_each_session(const std::function<void(const Session&)>& visit) const {
  for (const auto& session : sessions_)
    if (session) visit(*session);
}

const RetainedWalks* State::retained_walks(SessionId session) const {
  const auto found = retained_walks_.find(session);
  return found == retained_walks_.end() ? nullptr : &found->second;
}

const std::string* State::retained_from(SessionId session, std::string_view filter) const {
  const RetainedWalks* const walks = retained_walks(session);
  if (walks == nullptr) return nullptr;
  const auto found = walks->find(filter);
  return found == walks->end() ? nullptr : &found->second;
}

SessionId State::free_session_id() const {
  if (!free_sessions_.empty()) return static_cast<SessionId>(*free_sessions_.begin());
  return static_cast<SessionId>(std::max<std::size_t>(sessions_.size(), 1));
}

Session& State::existing(SessionId id) {
  ENSURE(index(id) < sessions_.size() && sessions_[index(id)], "a mutation names a live session");
  return *sessions_[index(id)];
}

StoredMessage& State::refer(MessageId id) {
  StoredMessage* const found = messages_->unpack(id);
  ENSURE(found != nullptr, "a mutation names a message that the log holds");
  ++found->references;
  return *found;
}

void State::forget(StoredMessage& message) {
  ENSURE(message.references > 0, "references are counted");
  if (--message.references > 0) return messages_->pack_if_idle(message);
  if (message.has_row) {
    leave_row(message.id);
  } else {
    marks_.unwritten_bytes -= message.size;
  }
  if (message.body) body_bytes_ -= body_cost(message);
  messages_->erase(message);
}

void State::leave_row(MessageId id) {
  const auto row = messages_->row_of(id);
  const std::size_t alive = --row->second.alive;
  if (alive == 0) {
    marks_.gone.push_back({Table::messages, message_key(row->first)});
    messages_->erase_row(row);
  } else if (alive == row->second.size() / kSparse) {
    marks_.sparse.push_back(row->first);
  }
}

// Cleans up after a delivery that has left its session. A released one holds no reference.
void State::forget(const Session& session, const DeliveryEntry& delivery) {
  if (delivery.has_row) {
    mark_block(session, delivery);
  } else if (session.persistent && delivery.phase == DeliveryPhase::queued) {
    end_waiting(delivery.view().size());
  }
  if (delivery.stored != nullptr) forget(*delivery.stored);
}

void State::begin_waiting(std::size_t bytes) {
  ++marks_.waiting_deliveries;
  marks_.waiting_bytes += bytes;
}

void State::end_waiting(std::size_t bytes) {
  --marks_.waiting_deliveries;
  marks_.waiting_bytes -= bytes;
}

void State::mark_block(const Session& session, const DeliveryFields& delivery) {
  const QueueBlock block{session.id, block_of(delivery.sequence)};
  if (marks_.blocks.empty() || marks_.blocks.back() != block) marks_.blocks.push_back(block);
}

void State::mark(Session& session) {
  if (!session.persistent || session.marked) return;
  session.marked = true;
  marks_.sessions.push_back(session.id);
}

void State::count_persistent(const Session& session) {
  if (!session.persistent) return;
  ++persistent_count_;
  if (!session.user_name.empty()) ++persistent_by_user_[session.user_name];
}

void State::uncount_persistent(const Session& session) {
  if (!session.persistent) return;
  --persistent_count_;
  const auto user = persistent_by_user_.find(session.user_name);
  if (user != persistent_by_user_.end() && --user->second == 0) persistent_by_user_.erase(user);
}

std::size_t State::persistent_count_of(std::string_view user_name) const {
  const auto user = persistent_by_user_.find(user_name);
  return user == persistent_by_user_.end() ? 0 : user->second;
}

void State::apply_to(const SessionOpened& m) {
  const std::size_t slot = index(m.session);
  while (sessions_.size() <= slot) {
    if (!sessions_.empty() && sessions_.size() < slot)
      free_sessions_.insert(static_cast<std::uint32_t>(sessions_.size()));
    sessions_.emplace_back();
  }
  ENSURE(slot != 0 && !sessions_[slot], "a new session takes a free id");
  free_sessions_.erase(index(m.session));
  auto session = std::make_unique<Session>();
  session->id = m.session;
  session->persistent = m.persistent;
  session->expiry_s = m.expiry_s;
  session->client_id = m.client_id;
  session->bridge = is_bridge_or_sink(m.client_id);
  session->user_name = m.user_name;
  session->opened_at = m.at;
  ENSURE(find_session(session->client_id) == nullptr, "a client id has one session");
  by_client_.insert(table_hash(session->client_id), index(session->id));
  if (session->client_id.starts_with(kSinkPrefix)) sinks_.insert(session->id);
  count_persistent(*session);
  mark(*session);
  sessions_[slot] = std::move(session);
}

void State::apply_to(const SessionResumed& m) {
  Session& session = existing(m.session);
  uncount_persistent(session);
  session.user_name = m.user_name;
  count_persistent(session);
  session.expiry_s = m.expiry_s;
  session.suspended_at = Instant::never();
  mark(session);
}

void State::apply_to(const SessionSuspended& m) {
  Session& session = existing(m.session);
  session.expiry_s = m.expiry_s;
  session.suspended_at = m.at;
  mark(session);
}

void State::apply_to(const SessionEnded& m) {
  Session& session = existing(m.session);
  const bool has_row = session.row_checksum != 0;
  for (const std::string& filter : session.filters) {
    subscriptions_.remove(filter, m.session);
    if (has_row) marks_.add_filter(m.session, filter);
  }
  filter_bytes_ -= session.filter_bytes;
  retained_walks_.erase(m.session);
  queues_.end(session.outgoing.queued_count());
  inflight_count_ -= session.outgoing.inflight_count();
  uncount_persistent(session);
  while (session.outgoing.size() > 0) forget(session, session.outgoing.remove(0));
  if (has_row) marks_.gone.push_back({Table::sessions, session_key(m.session)});
  by_client_.erase(table_hash(session.client_id), index(m.session));
  sinks_.erase(m.session);
  sessions_[index(m.session)].reset();
  free_sessions_.insert(index(m.session));
}

void State::add_filter(Session& session, const std::string& filter) {
  if (!session.filters.insert(filter).second) return;
  session.filter_bytes += static_cast<std::uint32_t>(filter.size());
  filter_bytes_ += filter.size();
}

void State::apply_to(const Subscribed& m) {
  Session& session = existing(m.session);
  const auto options = decode_options(m.options);
  ENSURE(options, "a mutation holds options that were checked");
  add_filter(session, m.filter);
  subscriptions_.add(m.filter, {m.session, m.identifier, *options});
  if (session.persistent) marks_.add_filter(m.session, m.filter);
}

void State::apply_to(const Unsubscribed& m) {
  Session& session = existing(m.session);
  if (session.filters.erase(m.filter) > 0) {
    session.filter_bytes -= static_cast<std::uint32_t>(m.filter.size());
    filter_bytes_ -= m.filter.size();
  }
  subscriptions_.remove(m.filter, m.session);
  end_retained_walk(m.session, m.filter);
  if (session.persistent) marks_.add_filter(m.session, m.filter);
}

MessageId first_message_id(Term term) {
  // Each term has room for 10^12 messages. All ids are below 2^63, so they fit a database's BIGINT.
  // If two nodes lead at the same time and restart, their terms can have the same counter; their
  // messages then differ by time.
  constexpr std::uint64_t kCounterMax = (1U << 23U) - 1;
  return static_cast<MessageId>((std::min(term.counter, kCounterMax) << 40U) + 1);
}

MessageId State::next_message_id() const {
  return std::max(next_message_id_, first_message_id(terms_.empty() ? Term() : terms_.back().term));
}

void State::apply_to(const MessageStored& m) {
  const MessageId id = m.message->id;
  ENSURE(id >= next_message_id_, "message ids rise");
  next_message_id_ = static_cast<MessageId>(number(id) + 1);
  StoredMessage& stored = messages_->add(m.message);
  marks_.unwritten.push_back(stored);
  marks_.unwritten_bytes += stored.size;
  body_bytes_ += body_cost(stored);
}

void State::apply_to(const Queued& m) {
  Session& session = existing(m.session);
  DeliveryEntry delivery;
  delivery.volatile_message = m.volatile_message;
  delivery.sequence = m.sequence;
  delivery.share = m.share;
  delivery.packet_id = m.packet_id;
  delivery.qos = m.qos;
  delivery.retain = m.retain;
  if (!m.subscription_ids.empty())
    delivery.subscription_ids = std::make_unique<const SubscriptionIds>(m.subscription_ids);
  if (m.packet_id != 0) ++inflight_count_;
  std::size_t bytes = 0;
  if (m.packet_id == 0 && !m.volatile_message && session.packs_next(session.connected())) {
    bytes = session.outgoing.add_packed(std::move(delivery), m.message, *messages_);
  } else {
    if (!m.volatile_message) delivery.stored = &refer(m.message);
    bytes = session.outgoing.add(std::move(delivery));
  }
  if (session.persistent && m.packet_id == 0) begin_waiting(bytes);
  if (m.packet_id == 0) queues_.grow(session.outgoing.queued_count());
  mark(session);
}

void State::apply_to(const Sent& m) {
  Session& session = existing(m.session);
  const DeliveryEntry removed = session.outgoing.send(m.packet_id);
  if (m.packet_id == 0) {
    forget(session, removed);
  } else if (session.persistent) {
    const Delivery sent = session.outgoing[session.outgoing.inflight_count() - 1];
    sent.has_row ? mark_block(session, sent) : end_waiting(sent.size());
  }
  queues_.shrink(session.outgoing.queued_count());
  if (m.packet_id != 0) ++inflight_count_;
  mark(session);
}

void State::apply_to(const Released& m) {
  Session& session = existing(m.session);
  const auto i = session.outgoing.find_inflight(m.packet_id);
  ENSURE(i, "a mutation names a delivery in flight");
  const DeliveryEntry reference = session.outgoing.release(*i);
  if (reference.stored != nullptr) forget(*reference.stored);
  if (const Delivery released = session.outgoing[*i]; released.has_row)
    mark_block(session, released);
}

void State::apply_to(const Acknowledged& m) {
  Session& session = existing(m.session);
  const auto i = session.outgoing.find_inflight(m.packet_id);
  ENSURE(i, "a mutation names a delivery in flight");
  --inflight_count_;
  forget(session, session.outgoing.remove(*i));
}

void State::apply_to(const Discarded& m) {
  Session& session = existing(m.session);
  const auto i = session.outgoing.find(m.sequence);
  ENSURE(i, "a mutation names a delivery of the session");
  const bool queued = *i >= session.outgoing.inflight_count();
  forget(session, session.outgoing.remove(*i));
  if (queued) {
    queues_.shrink(session.outgoing.queued_count());
  } else {
    --inflight_count_;
  }
}

void State::apply_to(const IncomingAccepted& m) {
  Session& session = existing(m.session);
  const auto found = incoming_position(session.incoming, m.packet_id);
  if (found != session.incoming.end() && found->packet_id == m.packet_id) {
    found->digest = m.digest;
  } else {
    session.incoming.insert(found, IncomingPublish{m.packet_id, m.digest});
  }
  mark(session);
}

void State::apply_to(const IncomingReleased& m) {
  Session& session = existing(m.session);
  auto& incoming = session.incoming;
  const auto found = incoming_position(incoming, m.packet_id);
  ENSURE(found != incoming.end() && found->packet_id == m.packet_id,
         "only what was taken is released");
  incoming.erase(found);
  mark(session);
}

void State::apply_to(const RetainedProgress& m) {
  if (existing(m.session).persistent) {
    marks_.add_filter(m.session, m.filter);
    marks_.single_bytes += m.from.size();
  }
  if (m.done) return end_retained_walk(m.session, m.filter);
  retained_walks_[m.session].insert_or_assign(m.filter, m.from);
}

void State::end_retained_walk(SessionId session, const std::string& filter) {
  const auto found = retained_walks_.find(session);
  if (found == retained_walks_.end()) return;
  found->second.erase(filter);
  if (found->second.empty()) retained_walks_.erase(found);
}

void State::keep_will(const std::string& client_id, StoredWill will) {
  forget_will(client_id);
  will_bytes_ += will.will.message->size();
  wills_.insert_or_assign(client_id, std::move(will));
}

void State::forget_will(std::string_view client_id) {
  const auto found = wills_.find(client_id);
  if (found == wills_.end()) return;
  will_bytes_ -= found->second.will.message->size();
  wills_.erase(found);
}

void State::apply_to(const WillSet& m) {
  marks_.add_will(m.client_id, m.message->size());
  keep_will(m.client_id, StoredWill{m, Instant::never()});
}

void State::apply_to(const WillScheduled& m) {
  const auto found = wills_.find(m.client_id);
  ENSURE(found != wills_.end(), "only a will that was set can become due");
  found->second.at = m.at;
  marks_.add_will(m.client_id, found->second.will.message->size());
}

void State::apply_to(const WillCleared& m) {
  forget_will(m.client_id);
  marks_.add_will(m.client_id, 0);
}

void State::apply_to(const TermStart& m) {
  ENSURE(terms_.empty() || terms_.back().term < m.term, "terms rise");
  if (terms_.size() == kTermsKept) terms_.erase(terms_.begin());
  terms_.push_back({m.term, m.first});
}

void State::apply_to(const SiteMessageAccepted& m) {
  const auto& blocks = site_messages_.blocks();
  const std::uint64_t oldest = blocks.empty() ? 0 : blocks.front().number;
  site_messages_.forget(m.dropped_blocks);
  for (std::uint64_t i = 0; i < m.dropped_blocks; ++i)
    marks_.gone.push_back({Table::site_messages, block_key(oldest + i)});
  site_messages_.add({m.high, m.low}, m.at);
  marks_.site_blocks.insert(blocks.back().number);
}

void State::apply_to(const BridgeSet& m) {
  bridges_.insert_or_assign(m.name, m);
  marks_.bridges.insert(m.name);
}

void State::apply_to(const SiteNamed& m) {
  site_ = m;
  marks_.bridges.emplace(kSiteKey);
}

void State::apply_to(const SparkplugNoted& m) {
  marks_.add_will(kSparkplugKey + m.topic, m.deaths.size() * m.deaths.front().size());
  if (m.kind == SparkplugNoted::Kind::none) {
    sparkplug_notes_.erase(m.topic);
  } else {
    sparkplug_notes_.insert_or_assign(m.topic, m);
  }
}

void State::apply_to(const ConfigPut& m) {
  entry_groups_[static_cast<std::size_t>(entry_group_of(m.key))].apply(m);
  if (marks_.config.insert(m.key).second) marks_.single_bytes += m.value.size();
}

const BridgeSet* State::bridge_of(const Session& session) const {
  const std::string_view client_id = session.client_id;
  if (!client_id.starts_with(kBridgePrefix)) return nullptr;
  const auto found = bridges_.find(client_id.substr(kBridgePrefix.size()));
  return found == bridges_.end() ? nullptr : &found->second;
}

}  // namespace tandemq
