// src/storage/state holds the broker's state in memory, and converts it to and from table rows. It
// makes no decisions and does no I/O. The broker decides on a const State and produces mutations,
// and apply() is the only way to change the replicated state: on the primary, on the standby,
// during recovery and in the simulator. That state is therefore a function of the log, which
// digest() lets two nodes verify. Everything that apply() needs stays in memory, in packed form for
// long queues, so it never waits for the disk.
//
// State has the sessions, subscriptions, queues, retained messages, wills and shared configuration.
// It also tracks which table rows must be written (storage/state/tables.hpp) and which message
// bodies are in memory; that bookkeeping is local to the node. The role object owns it, on the core
// thread.
#pragma once

#include "base/ids.hpp"
#include "mqtt/topic/slot_table.hpp"
#include "mqtt/topic/subscription_index.hpp"
#include "mqtt/topic/topic_tree.hpp"
#include "storage/journal/config_entries.hpp"
#include "storage/journal/mutation.hpp"
#include "storage/state/message_table.hpp"
#include "storage/state/queue_depths.hpp"
#include "storage/state/session.hpp"
#include "storage/state/site_messages.hpp"
#include "storage/state/table_marks.hpp"
#include "storage/state/tables.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace tandemq {

// More sessions than any real broker has. A higher id indicates damage.
inline constexpr std::size_t kSessionSlotsMax = 100'000'000;
// The most rows that reserve() allows for.
inline constexpr std::uint64_t kRowsExpectedMax = 10'000'000;
// The number of deliveries at each end of a queue that the partial digest covers.
inline constexpr std::size_t kDigestedEnds = 512;

struct StoredWill {
  WillSet will;
  Instant at = Instant::never();  // The due time; never() while the client is connected.
};

// The subscriptions of a session that are still owed retained messages: the next topic, by filter.
using RetainedWalks = std::map<std::string, std::string, std::less<>>;

// Returns the lowest id that a message of this term can have.
MessageId first_message_id(Term term);
// Records in ascending order, each with State::next_message_id() as it was after that record.
using NextMessageIds = std::deque<std::pair<Lsn, MessageId>>;

class State {
 public:
  State();
  State(State&& other);
  State& operator=(State&& other);
  ~State();

  // Applies a mutation, and aborts if it is invalid. See validation_error() for untrusted ones.
  void apply(const Mutation& mutation);

  // Return the session with this id or client id, or null.
  [[nodiscard]] const Session* session(SessionId id) const {
    return index(id) < sessions_.size() ? sessions_[index(id)].get() : nullptr;
  }
  [[nodiscard]] const Session* find_session(std::string_view client_id) const;
  [[nodiscard]] std::size_t session_count() const { return by_client_.size(); }
  [[nodiscard]] std::size_t persistent_count() const { return persistent_count_; }
  [[nodiscard]] std::size_t persistent_count_of(std::string_view user_name) const;
  [[nodiscard]] std::size_t will_bytes() const { return will_bytes_; }
  // Returns a number above every session id in use, for iterating over the sessions in pages.
  [[nodiscard]] std::size_t session_slots() const { return sessions_.size(); }
  void for_each_session(const std::function<void(const Session&)>& visit) const;
  // Returns the sessions with a $sink/ id.
  [[nodiscard]] const std::set<SessionId>& sinks() const { return sinks_; }
  [[nodiscard]] const SubscriptionIndex& subscriptions() const { return subscriptions_; }
  // Returns the approximate memory use of all subscriptions in bytes.
  [[nodiscard]] std::size_t subscription_bytes() const;

  [[nodiscard]] const TopicTree& retained_topics() const { return retained_topics_; }
  // Returns the retained message for a value of retained_topics().
  [[nodiscard]] const MessageRef& retained(std::uint32_t slot) const {
    return retained_[slot]->body;
  }
  [[nodiscard]] MessageRef find_retained(std::string_view topic) const;
  [[nodiscard]] std::uint64_t retained_bytes() const { return retained_bytes_; }
  // Returns the session's subscriptions that are still owed retained messages, or null if none are.
  [[nodiscard]] const RetainedWalks* retained_walks(SessionId session) const;
  // Returns the topic at which the subscription's retained messages continue; null if none are
  // owed.
  [[nodiscard]] const std::string* retained_from(SessionId session, std::string_view filter) const;
  [[nodiscard]] const std::map<std::string, StoredWill, std::less<>>& wills() const {
    return wills_;
  }
  [[nodiscard]] std::size_t message_count() const { return messages_->size(); }
  [[nodiscard]] std::size_t packed_message_count() const { return messages_->packed_count(); }
  [[nodiscard]] bool holds(MessageId id) const { return messages_->holds(id); }
  // Returns whether this very message is stored under its id, even if its body has been evicted.
  [[nodiscard]] bool holds_same(const Message& message) const;
  // Returns the message, or null if it has been removed or its body has been evicted.
  [[nodiscard]] MessageRef body(MessageId id) const;
  [[nodiscard]] std::uint64_t queued_count() const { return queues_.messages(); }
  [[nodiscard]] std::size_t deepest_queue() const { return queues_.deepest(); }
  [[nodiscard]] std::uint64_t inflight_count() const { return inflight_count_; }
  [[nodiscard]] const TermHistory& terms() const { return terms_; }
  // Clears the term history, because a repaired State is not the result of any log. Another node
  // then finds no common term, and saves all its own data in `diverged` before it copies this
  // State.
  void forget_terms() { terms_.clear(); }
  [[nodiscard]] const SiteMessages& site_messages() const { return site_messages_; }
  using SparkplugNotes = std::map<std::string, SparkplugNoted, std::less<>>;  // By topic.
  [[nodiscard]] const SparkplugNotes& sparkplug_notes() const { return sparkplug_notes_; }
  [[nodiscard]] const std::optional<SiteNamed>& site() const { return site_; }
  [[nodiscard]] const ConfigEntries& config() const { return entry_group(EntryGroup::config); }
  [[nodiscard]] const ConfigEntries& entry_group(EntryGroup group) const {
    return entry_groups_[static_cast<std::size_t>(group)];
  }
  // Returns the bridges by name, including removed ones.
  [[nodiscard]] const std::map<std::string, BridgeSet, std::less<>>& bridges() const {
    return bridges_;
  }
  // Returns the settings of the session's bridge, or null if it is not the session of a bridge.
  [[nodiscard]] const BridgeSet* bridge_of(const Session& session) const;

  // Returns the id for the next new session.
  [[nodiscard]] SessionId free_session_id() const;
  // Returns the id for the next new message. It is above the ids of all earlier terms, so ids are
  // unique in the history of a pair even if a new primary lacks the previous term's last messages.
  [[nodiscard]] MessageId next_message_id() const;

  // Returns a digest of all persistent state. Nodes that have applied the same log get the same
  // value.
  [[nodiscard]] std::uint64_t digest() const;
  // Returns a digest of the persistent sessions with ids in [first, last), both ends of their
  // queues, and the counts of everything else. It is cheap enough to compare on running nodes.
  [[nodiscard]] std::uint64_t digest(std::size_t first, std::size_t last) const;
  // Checks all invariants, and returns a message for each violation. It visits everything, so it is
  // only for tests, repairs, received copies and `store verify`.
  [[nodiscard]] std::vector<std::string> check() const;
  // Returns the reason why the mutation cannot be applied, or "" if it can. Recovery and the
  // standby call it before each apply(). Every mutation of an intact log is valid.
  [[nodiscard]] std::string_view validation_error(const Mutation& mutation) const;

  // ---- The tables.
  [[nodiscard]] const TableMarks& marks() const { return marks_; }
  // Returns the rows to write and delete since the last call, and clears their marks. `at` is this
  // State's position in the log. Call tables_written() before the next call.
  [[nodiscard]] TableChanges collect_changes(const Position& at, TableChanges changes = {});
  // Does a part of that work in advance: adds the rows of a few sessions and their queues. Returns
  // false if it has added the last ones. No mutation may be applied until collect_changes() has
  // been given these `changes`.
  bool collect_page(TableChanges& changes);
  // Marks everything as unwritten, so that the next collection returns the whole State. All bodies
  // must be in memory.
  void mark_all();
  // Records that the collected changes are in the tables, so their bodies may now be evicted.
  void tables_written();
  // Loads the next message id and the term history from the meta row. Call it before other rows.
  void restore(const TablesMeta& at);
  // Loads one row. Rows must come in the order of the tables and their keys, before any mutation is
  // applied, and a retained message must be loaded with its body. An error means that the row, or a
  // part of it, was skipped.
  Result<void> restore(Table table, ByteView key, ByteView value);
  // Loads a row of Table::messages, and leaves on disk the bodies that are not needed.
  Result<void> restore_messages(ByteView key, ByteView value,
                                const std::function<bool(MessageId)>& needs_body);
  // Loads a row of Table::messages from its summary (storage/state/summary_rows.hpp).
  Result<void> restore_packed(ByteView key, MessageRow row);
  void reserve(Table table, std::uint64_t rows);  // Reserves space for about `rows` rows.
  // Completes the loading: removes the messages that nothing refers to, which rows may still
  // contain.
  void finish_restore();

  // ---- Which bodies are in memory.
  [[nodiscard]] std::uint64_t body_bytes() const { return body_bytes_; }
  // Evicts bodies that are in the tables until those in memory take at most `bytes_max`.
  void keep_bodies_within(std::uint64_t bytes_max);
  // Caches a body that was read from the tables, unless the message is gone or already has one.
  void restore_body(const MessageRef& message);

  // Scans the session's next `count` queued deliveries, and returns the sequences of the expired
  // ones, which the caller must discard at once. Each call resumes where the last one ended.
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
  // Records for the next collection that the message has become retained or has ceased to be.
  void mark_retained(const StoredMessage& stored);

  Result<void> restore_session(ByteView key, Reader& fields, ByteView value);
  Result<void> restore_subscription(ByteView key, Reader& fields);
  Result<void> restore_queue(ByteView key, ByteView value);
  Result<void> restore_delivery(Session& session, DeliveryEntry&& delivery, MessageId message);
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
  void collect_block(const QueueBlock& block, TableChanges& changes);
  void collect_messages(TableChanges& changes);
  void collect_retained(TableChanges& changes);

  std::vector<std::unique_ptr<Session>> sessions_;  // By id; slot 0 stays empty.
  std::set<std::uint32_t> free_sessions_;           // Empty slots below sessions_.size().
  SlotTable by_client_;                             // Session ids, by client id.
  std::set<SessionId> sinks_;
  std::size_t persistent_count_ = 0;
  // The number of persistent sessions of each user, without anonymous clients.
  std::map<std::string, std::size_t, std::less<>> persistent_by_user_;
  std::size_t will_bytes_ = 0;
  SubscriptionIndex subscriptions_;
  std::size_t filter_bytes_ = 0;  // The total length of all sessions' filters.
  // On the heap, because packed queues point to it and a State can be moved.
  std::unique_ptr<MessageTable> messages_ = std::make_unique<MessageTable>();
  TopicTree retained_topics_;
  std::vector<StoredMessage*> retained_;  // By slot; null if the slot is free.
  std::vector<std::uint32_t> free_retained_;
  std::uint64_t retained_bytes_ = 0;
  std::map<SessionId, RetainedWalks> retained_walks_;  // No entry is empty.
  QueueDepths queues_;                                 // The queue depths of all sessions.
  std::uint64_t inflight_count_ = 0;                   // The in-flight deliveries of all sessions.
  std::map<std::string, StoredWill, std::less<>> wills_;
  MessageId next_message_id_{1};
  TermHistory terms_;
  SiteMessages site_messages_;
  std::map<std::string, BridgeSet, std::less<>> bridges_;
  SparkplugNotes sparkplug_notes_;
  std::array<ConfigEntries, kEntryGroups> entry_groups_;
  std::optional<SiteNamed> site_;  // Empty until the first bridge connects.

  TableMarks marks_;
  // The retained messages that have a row, by block of ids.
  std::map<std::uint64_t, RetainedBits> retained_blocks_;
  StoredList being_written_;  // Messages whose rows are being written.
  StoredList evictable_;      // Messages that have a row, and a body in memory.
  std::uint64_t body_bytes_ = 0;
};

}  // namespace tandemq
