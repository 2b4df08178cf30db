// State: everything the broker has to remember. apply() is the only way to change it, on the
// primary, on the standby, in recovery and in the simulator, so it is a function of the sequence of
// mutations; digest() proves it. Decisions are made elsewhere, on a const State.
// State also tracks which table rows must be written (session/tables.hpp) and which bodies are in
// memory. This bookkeeping is not part of the replicated state.
// Owner: the role object; core thread.
#pragma once

#include "base/ids.hpp"
#include "journal/config_entries.hpp"
#include "journal/mutation.hpp"
#include "session/message_table.hpp"
#include "session/queue_depths.hpp"
#include "session/session.hpp"
#include "session/site_messages.hpp"
#include "session/table_marks.hpp"
#include "session/tables.hpp"
#include "topic/slot_table.hpp"
#include "topic/subscription_index.hpp"
#include "topic/topic_tree.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

// More sessions than any real broker has. A higher id indicates damage.
inline constexpr std::size_t kSessionSlotsMax = 100'000'000;
inline constexpr std::uint64_t kRowsExpectedMax = 10'000'000;  // What is guessed costs no more.
inline constexpr std::size_t kDigestedEnds = 512;  // Deliveries at either end of a queue.

struct RowDelivery;
struct StoredWill {
  WillSet will;
  Instant at = Instant::never();  // When it is due; never while its client is connected.
};

// The subscriptions of a session that are still owed retained messages: the next topic, by filter.
using RetainedWalks = std::map<std::string, std::string, std::less<>>;

class State {
 public:
  void apply(const Mutation& mutation);

  // Null if there is none.
  [[nodiscard]] const Session* session(SessionId id) const {
    return index(id) < sessions_.size() ? sessions_[index(id)].get() : nullptr;
  }
  [[nodiscard]] const Session* find_session(std::string_view client_id) const;
  [[nodiscard]] std::size_t session_count() const { return by_client_.size(); }
  [[nodiscard]] std::size_t persistent_count() const { return persistent_count_; }  // Of sessions.
  [[nodiscard]] std::size_t persistent_count_of(std::string_view user_name) const;
  [[nodiscard]] std::size_t will_bytes() const { return will_bytes_; }
  // Every session id in use is below this: a walk in pages goes from 1 to here.
  [[nodiscard]] std::size_t session_slots() const { return sessions_.size(); }
  void for_each_session(const std::function<void(const Session&)>& visit) const;
  [[nodiscard]] const SubscriptionIndex& subscriptions() const { return subscriptions_; }
  // Memory of all subscriptions, in the index and in their sessions.
  [[nodiscard]] std::size_t subscription_bytes() const;

  [[nodiscard]] const TopicTree& retained_topics() const { return retained_topics_; }
  // The message behind a value of retained_topics().
  [[nodiscard]] const MessageRef& retained(std::uint32_t slot) const {
    return retained_[slot]->body;
  }
  [[nodiscard]] MessageRef find_retained(std::string_view topic) const;
  [[nodiscard]] std::uint64_t retained_bytes() const { return retained_bytes_; }
  [[nodiscard]] const RetainedWalks* retained_walks(SessionId session) const;  // Null if empty.
  // Returns the topic at which the subscription's retained messages continue; null if none are
  // owed.
  [[nodiscard]] const std::string* retained_from(SessionId session, std::string_view filter) const;
  [[nodiscard]] const std::map<std::string, StoredWill, std::less<>>& wills() const {
    return wills_;
  }
  [[nodiscard]] std::size_t message_count() const { return messages_->size(); }
  [[nodiscard]] std::size_t packed_message_count() const { return messages_->packed_count(); }
  [[nodiscard]] bool holds(MessageId id) const { return messages_->holds(id); }
  // Returns null if the message is gone, or in its table only.
  [[nodiscard]] MessageRef body(MessageId id) const;
  [[nodiscard]] std::uint64_t queued_count() const { return queues_.messages(); }
  [[nodiscard]] std::size_t deepest_queue() const { return queues_.deepest(); }
  [[nodiscard]] std::uint64_t inflight_count() const { return inflight_count_; }
  [[nodiscard]] const TermHistory& terms() const { return terms_; }
  // After a repair this State is not the result of any log. Without a term in common, another node
  // keeps all its own data in `diverged` before it takes these.
  void forget_terms() { terms_.clear(); }
  [[nodiscard]] const SiteMessages& site_messages() const { return site_messages_; }
  using SparkplugNotes = std::map<std::string, SparkplugNoted, std::less<>>;  // By topic.
  [[nodiscard]] const SparkplugNotes& sparkplug_notes() const { return sparkplug_notes_; }
  [[nodiscard]] const std::optional<SiteNamed>& site() const { return site_; }
  [[nodiscard]] const ConfigEntries& config() const { return config_; }
  // By name, including removed ones.
  [[nodiscard]] const std::map<std::string, BridgeSet, std::less<>>& bridges() const {
    return bridges_;
  }
  [[nodiscard]] const BridgeSet* bridge_of(const Session& session) const;  // Null: of a client.

  // The ids that a decision may assign next.
  [[nodiscard]] SessionId free_session_id() const;
  // Higher than the ids of any other term. An id is therefore unique in the history of a pair, even
  // if the new primary lacks the last messages of the previous term.
  [[nodiscard]] MessageId next_message_id() const;

  // A digest of all durable state. It is equal on two nodes that have applied the same log.
  [[nodiscard]] std::uint64_t digest() const;
  // A digest of the durable sessions in [first, last), both ends of their queues, and the counts of
  // everything else. It is cheap enough to compare while both nodes are running.
  [[nodiscard]] std::uint64_t digest(std::size_t first, std::size_t last) const;
  // Its invariants; each violation is a sentence. Empty if all hold. Walks everything: for tests,
  // recovery and `store verify`.
  [[nodiscard]] std::vector<std::string> check() const;
  // The reason why the mutation cannot be applied; empty if it can. Every mutation of an intact log
  // can be applied. Recovery and the standby check each mutation first.
  [[nodiscard]] std::string_view validation_error(const Mutation& mutation) const;

  // ---- The tables.
  [[nodiscard]] const TableMarks& marks() const { return marks_; }
  // Collects the table changes from the last collection to this State, whose position is `at`. Call
  // tables_written() before the next collection.
  [[nodiscard]] TableChanges collect_changes(const Position& at);
  // Nothing is in the tables: the next collection is the whole State.
  void mark_all();
  // The changes are in the tables: the bodies among them may leave memory.
  void tables_written();
  // Takes over rows, before anything is applied, in the order of the tables and their keys. The
  // body of a retained message has to be in memory.
  void restore(const TablesMeta& at);
  Result<void> restore(Table table, ByteView key, ByteView value);
  // Takes over a row of Table::messages, and leaves the bodies on the disk.
  Result<void> restore_without_bodies(ByteView key, ByteView value);
  void reserve(Table table, std::uint64_t rows);  // Reserves space for about `rows` rows.
  // After the last row: forgets the messages that nothing refers to. Rows hold some of them.
  void finish_restore();

  // ---- Which bodies are in memory.
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; }
  // Evicts bodies that are in the tables until those in memory take at most `bytes_max`.
  void keep_bodies_within(std::uint64_t bytes_max);
  void restore_body(const MessageRef& message);  // Read back.

  // See Outgoing::find_expired().
  std::vector<std::uint64_t> find_expired(SessionId session, Instant now, std::size_t count) {
    return existing(session).outgoing.find_expired(now, count);
  }

 private:
  void apply_to(const SessionOpened& m);
  void apply_to(const SessionResumed& m);
  void apply_to(const SessionSuspended& m);
  void apply_to(const SessionEnded& m);
  void apply_to(const Subscribed& m);
  void apply_to(const Unsubscribed& m);
  void apply_to(const MessageStored& m);
  void apply_to(const Queued& m);
  void apply_to(const Sent& m);
  void apply_to(const Released& m);
  void apply_to(const Acknowledged& m);
  void apply_to(const Discarded& m);
  void apply_to(const IncomingAccepted& m);
  void apply_to(const IncomingReleased& m);
  void apply_to(const RetainedSet& m);
  void apply_to(const RetainedCleared& m);
  void apply_to(const RetainedProgress& m);
  void apply_to(const WillSet& m);
  void apply_to(const WillScheduled& m);
  void apply_to(const WillCleared& m);
  void apply_to(const TermStart& m);
  void apply_to(const SiteMessageAccepted& m);
  void apply_to(const BridgeSet& m);
  void apply_to(const SiteNamed& m);
  void apply_to(const SparkplugNoted& m);
  void apply_to(const ConfigPut& m);

  Session& existing(SessionId id);
  StoredMessage& refer(MessageId id);
  void forget(StoredMessage& message);
  void forget(const Session& session, const DeliveryEntry& delivery);
  void leave_row(MessageId id);
  void mark_block(const Session& session, const DeliveryFields& delivery);
  void begin_waiting(std::size_t bytes);  // Counts a queued delivery that has no row yet.
  void end_waiting(std::size_t bytes);
  void forget_retained(std::uint32_t slot);
  void end_retained_walk(SessionId session, const std::string& filter);
  void mark(Session& session);
  void add_filter(Session& session, const std::string& filter);
  void set_retained(StoredMessage& stored);
  void mark_retained(const StoredMessage& stored);  // After a change of StoredMessage::retained.

  Result<void> restore_session(ByteView key, Reader& fields, ByteView value);
  Result<void> restore_subscription(ByteView key, Reader& fields);
  Result<void> restore_messages(ByteView key, ByteView value);
  Result<MessageId> admit_message_row(ByteView key, MessageId last);
  Result<void> restore_queue(ByteView key, ByteView value);
  Result<void> restore_delivery(Session& session, RowDelivery&& row);
  Result<void> restore_retained(ByteView key, ByteView value);
  Result<void> restore_retained(MessageId id);
  Result<void> restore_will(ByteView key, Reader& fields);
  Result<void> restore_site_block(ByteView key, Reader& fields);
  Result<void> restore_bridge(ByteView key, Reader& fields);
  void count_persistent(const Session& session);
  void uncount_persistent(const Session& session);
  void keep_will(const std::string& client_id, StoredWill will);
  void forget_will(std::string_view client_id);
  void collect_session(SessionId id, TableChanges& changes);
  void collect_blocks(TableChanges& changes);
  void collect_messages(TableChanges& changes);
  void collect_retained(TableChanges& changes);

  std::vector<std::unique_ptr<Session>> sessions_;  // By id; slot 0 stays empty.
  std::set<std::uint32_t> free_sessions_;           // Empty slots below sessions_.size().
  SlotTable by_client_;                             // Ids, by the name of the client.
  std::size_t persistent_count_ = 0;
  std::map<std::string, std::size_t, std::less<>> persistent_by_user_;  // Without anonymous ones.
  std::size_t will_bytes_ = 0;
  SubscriptionIndex subscriptions_;
  std::size_t filter_bytes_ = 0;  // Of all sessions.
  // On the heap, because packed queues point to it and a State can be moved.
  std::unique_ptr<MessageTable> messages_ = std::make_unique<MessageTable>();
  TopicTree retained_topics_;
  std::vector<StoredMessage*> retained_;  // By slot; null if the slot is free.
  std::vector<std::uint32_t> free_retained_;
  std::uint64_t retained_bytes_ = 0;
  std::map<SessionId, RetainedWalks> retained_walks_;  // No entry is empty.
  QueueDepths queues_;                                 // Of all sessions,
  std::uint64_t inflight_count_ = 0;                   // and their deliveries in flight.
  std::map<std::string, StoredWill, std::less<>> wills_;
  MessageId next_message_id_{1};
  TermHistory terms_;
  SiteMessages site_messages_;
  std::map<std::string, BridgeSet, std::less<>> bridges_;
  SparkplugNotes sparkplug_notes_;
  ConfigEntries config_;
  std::optional<SiteNamed> site_;  // Empty until the first bridge connects.

  TableMarks marks_;
  // The retained messages that have a row, by block of ids.
  std::map<std::uint64_t, RetainedBits> retained_blocks_;
  StoredList being_written_;  // Their rows are in the changes under way.
  StoredList evictable_;      // Their rows are in the table, their bodies in memory.
  std::uint64_t body_bytes_ = 0;
};

}  // namespace tandemq
