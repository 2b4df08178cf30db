// Converts between State and table rows: collects the rows that have changed, and loads a State.
#include "base/checksum.hpp"
#include "base/ensure.hpp"
#include "mqtt/topic/name.hpp"
#include "storage/journal/wire_fields.hpp"
#include "storage/state/rows.hpp"
#include "storage/state/state.hpp"
#include "storage/state/summary_rows.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace tandemq {
namespace {

// A collection rewrites sparse rows up to this many bytes, or up to as many as it adds. The other
// rows wait, because all rows become sparse at once when many sessions drain in turn.
constexpr std::uint64_t kRewrittenBytes = 2'000'000;
constexpr std::size_t kPageRows = 128;      // The sessions or blocks in a page of a collection.
constexpr std::size_t kDeliveryBytes = 16;  // The usual size of a delivery in its row.
constexpr std::size_t kSortedSessions = 256 * kPageRows;  // Sorting them takes about 2 ms.

TableRow sealed(Table table, std::string key, ByteView fields) {
  std::string value = seal_row(table, key, fields);
  return {table, std::move(key), std::move(value)};
}

// Returns the fields of the row with this key in Table::wills; empty if there is no such row.
std::string sparkplug_fields(const State::SparkplugNotes& notes, std::string_view key) {
  std::string fields;
  Writer writer(fields);
  const auto note = key.starts_with(kSparkplugKey) ? notes.find(key.substr(1)) : notes.end();
  if (note != notes.end()) write_mutation(writer, note->second);
  return fields;
}

void collect_config(const State& state, const std::set<std::string>& keys, TableChanges& changes) {
  for (const std::string& key : keys) {
    const ConfigEntries& entries = state.entry_group(entry_group_of(key));
    if (const ConfigPut* const put = entries.find(key)) {
      changes.puts.push_back(sealed(Table::bridges, kConfigKey + key, put->value));
    } else {
      changes.deletes.push_back({Table::bridges, kConfigKey + key});
    }
  }
}

std::string will_fields(const StoredWill& will) {
  std::string fields;
  Writer writer(fields);
  write_instant(writer, will.at);
  write_mutation(writer, will.will);
  return fields;
}

tl::unexpected<Error> inconsistent_fields() {
  return failure("the fields are inconsistent");
}

}  // namespace

// ---------------------------------------------------------------- collect

bool State::collect_page(TableChanges& changes) {
  if (marks_.collected == 0) {
    std::ranges::sort(marks_.blocks);
    marks_.blocks.erase(std::unique(marks_.blocks.begin(), marks_.blocks.end()),
                        marks_.blocks.end());
  }
  const std::size_t sessions = marks_.sessions.size();
  const std::size_t total = sessions + marks_.blocks.size();
  std::size_t& next = marks_.collected;
  if (next < sessions && next % kSortedSessions == 0)  // RocksDB inserts rising keys faster.
    std::ranges::sort(
        std::span(marks_.sessions).subspan(next, std::min(kSortedSessions, sessions - next)));
  for (const std::size_t end = std::min(next + kPageRows, total); next < end; ++next) {
    if (next < sessions) {
      collect_session(marks_.sessions[next], changes);
    } else {
      collect_block(marks_.blocks[next - sessions], changes);
    }
  }
  return next < total;
}

TableChanges State::collect_changes(const Position& at, TableChanges changes) {
  ENSURE(being_written_.empty(), "one collection at a time");
  changes.at = at;
  while (collect_page(changes)) continue;
  marks_.sessions.clear();
  marks_.blocks.clear();
  marks_.collected = marks_.waiting_deliveries = marks_.waiting_bytes = 0;
  for (TableKey& row : std::exchange(marks_.gone, {})) changes.deletes.push_back(std::move(row));
  for (const auto& [id, filter] : marks_.filters) {
    const Subscription* subscription = subscriptions_.find(filter, id);
    std::string key = subscription_key(id, filter);
    const Session* owner = session(id);  // The id may now belong to a clean session.
    if (subscription == nullptr || owner == nullptr || !owner->persistent) {
      changes.deletes.push_back({Table::subscriptions, std::move(key)});
      continue;
    }
    std::string fields;
    Writer writer(fields);
    writer.u8(encode_options(subscription->options));
    writer.varint(subscription->identifier);
    if (const std::string* from = retained_from(id, filter)) writer.varint_bytes(*from);
    changes.puts.push_back(sealed(Table::subscriptions, std::move(key), fields));
  }
  marks_.filters.clear();
  collect_messages(changes);
  collect_retained(changes);
  for (const std::string& key : marks_.wills) {
    const auto will = wills_.find(key);
    const std::string fields =
        will != wills_.end() ? will_fields(will->second) : sparkplug_fields(sparkplug_notes_, key);
    if (fields.empty()) {
      changes.deletes.push_back({Table::wills, key});
    } else {
      changes.puts.push_back(sealed(Table::wills, key, fields));
    }
  }
  marks_.wills.clear();
  marks_.single_bytes = 0;
  for (const std::uint64_t number : std::exchange(marks_.site_blocks, {}))
    if (const SiteBlock* const block = site_messages_.block(number))
      changes.puts.push_back(
          sealed(Table::site_messages, block_key(number), site_block_fields(*block)));
  for (const std::string& name : std::exchange(marks_.bridges, {})) {
    std::string fields;
    Writer writer(fields);
    write_mutation(writer, name == kSiteKey ? Mutation(*site_) : Mutation(bridges_.at(name)));
    changes.puts.push_back(sealed(Table::bridges, name, fields));
  }
  collect_config(*this, std::exchange(marks_.config, {}), changes);
  changes.puts.push_back(tables_meta_row({at, next_message_id_, terms_}));
  return changes;
}

void State::collect_session(SessionId id, TableChanges& changes) {
  if (index(id) >= sessions_.size() || !sessions_[index(id)]) return;
  Session& session = *sessions_[index(id)];
  if (!std::exchange(session.marked, false)) return;
  TableRow row = sealed(Table::sessions, session_key(id), session_fields(session));
  // Many changes cancel out, for example when a QoS 2 message is accepted and then released.
  const std::uint64_t now = checksum(row.value, 1);
  if (session.row_checksum != now) changes.puts.push_back(std::move(row));
  session.row_checksum = now;
  // The deliveries without a row are the newest ones.
  const Outgoing& outgoing = session.outgoing;
  for (std::size_t end = outgoing.size(); end > 0;) {
    const Delivery last = outgoing[end - 1];
    if (last.has_row) break;
    const QueueBlock block{id, block_of(last.sequence)};
    if (!std::ranges::binary_search(marks_.blocks, block)) collect_block(block, changes);
    end = outgoing.first_from(first_sequence(block.block));
  }
}

// Writes the block from its current content, regardless of which changes led to that. Encoding its
// older deliveries again costs less than reading their row, and the preview reads no other form.
void State::collect_block(const QueueBlock& block, TableChanges& changes) {
  std::string key = queue_key(block.session, block.block);
  std::string fields;
  const Session* owner = session(block.session);  // The id may have been reused.
  if (owner != nullptr && owner->persistent) {
    Writer target(fields);
    StagedWriter writer(target);
    Outgoing& outgoing = existing(block.session).outgoing;
    const std::size_t first = outgoing.first_from(first_sequence(block.block));
    const std::size_t end = outgoing.first_from(first_sequence(block.block + 1));
    fields.reserve((end - first) * kDeliveryBytes);
    for (std::size_t i = first; i < end; ++i) write_delivery(writer, outgoing.set_has_row(i));
  }
  if (fields.empty()) {
    changes.deletes.push_back({Table::queue, std::move(key)});
  } else {
    changes.puts.push_back(sealed(Table::queue, std::move(key), fields));
  }
}

void State::collect_messages(TableChanges& changes) {
  const std::uint64_t rewritten_max = std::max(kRewrittenBytes, marks_.unwritten_bytes);
  auto sparse = marks_.sparse.begin();
  for (std::uint64_t rewritten = 0; sparse != marks_.sparse.end() && rewritten < rewritten_max;
       ++sparse) {
    std::vector<MessageId> kept = messages_->trim_row(*sparse);
    for (const MessageId id : kept) rewritten += messages_->summary(id).size;
    if (!kept.empty()) changes.kept.push_back({*sparse, std::move(kept)});
  }
  marks_.sparse.erase(marks_.sparse.begin(), sparse);
  std::uint64_t bytes = 0;
  for (StoredMessage& stored : marks_.unwritten) {
    stored.has_row = true;
    if (stored.retained) mark_retained(stored);
    bytes += stored.size;
    if (changes.messages.empty() || changes.messages.back().size() == kRowMessagesMax ||
        bytes > kRowBytesMax) {
      changes.messages.emplace_back();
      bytes = stored.size;
    }
    changes.messages.back().push_back(stored.body);
  }
  for (const std::vector<MessageRef>& messages : changes.messages)
    messages_->add_row(messages.front()->id, messages);
  being_written_.swap(marks_.unwritten);
  marks_.unwritten_bytes = marks_.unwritten_retained = 0;
}

void State::mark_all() {
  ENSURE(being_written_.empty(), "no collection is under way");
  marks_.gone.clear();
  marks_.blocks.clear();
  marks_.sparse.clear();
  messages_->clear_rows();
  marks_.unwritten.clear();
  marks_.unwritten_bytes = marks_.waiting_bytes = marks_.waiting_deliveries = 0;
  messages_->for_each_unpacked([this](StoredMessage& stored) {
    ENSURE(stored.body, "only bodies in memory can be written");
    stored.unlink();
    stored.has_row = false;
    marks_.unwritten.push_back(stored);
    marks_.unwritten_bytes += stored.size;
  });
  marks_.unwritten.sort([](const StoredMessage& a, const StoredMessage& b) { return a.id < b.id; });
  for (const auto& session : sessions_) {
    if (!session || !session->persistent) continue;
    session->row_checksum = 0;
    session->outgoing.clear_has_row();
    marks_.waiting_deliveries += session->outgoing.queued_count();
    marks_.waiting_bytes += session->outgoing.queued_bytes();
    session->marked = false;
    mark(*session);
    for (const std::string& filter : session->filters) marks_.filters.emplace(session->id, filter);
  }
  retained_blocks_.clear();
  marks_.retained.clear();
  marks_.unwritten_retained = retained_topics_.size();
  for (const auto& [client_id, will] : wills_) marks_.wills.insert(client_id);
  for (const auto& [topic, note] : sparkplug_notes_) marks_.wills.insert(kSparkplugKey + topic);
  for (const SiteBlock& block : site_messages_.blocks()) marks_.site_blocks.insert(block.number);
  for (const auto& [name, bridge] : bridges_) marks_.bridges.insert(name);
  if (site_) marks_.bridges.emplace(kSiteKey);
  for (const ConfigEntries& entries : entry_groups_)
    for (const auto& put : entries.snapshot()) marks_.config.insert(put->key);
}

void State::tables_written() {
  evictable_.splice(evictable_.end(), being_written_);
}

// ---------------------------------------------------------------- restore

void State::restore(const TablesMeta& at) {
  next_message_id_ = at.next_message_id;
  terms_ = at.terms;
}

void State::reserve(Table table, std::uint64_t rows) {
  const std::uint64_t room = std::min(rows, kRowsExpectedMax);
  if (table == Table::sessions) sessions_.reserve(room), by_client_.reserve(room);
}

Result<void> State::restore(Table table, ByteView key, ByteView value) {
  if (table == Table::messages) return restore_messages(key, value, [](MessageId) { return true; });
  if (table == Table::queue) return restore_queue(key, value);
  if (table == Table::retained) return restore_retained(key, value);
  const TRY(opened, open_row(table, key, value));
  Reader fields(*opened);
  switch (table) {
    case Table::sessions:
      return restore_session(key, fields, value);
    case Table::subscriptions:
      return restore_subscription(key, fields);
    case Table::wills:
      return restore_will(key, fields);
    case Table::site_messages:
      return restore_site_block(key, fields);
    case Table::bridges:
      return restore_bridge(key, fields);
    case Table::meta:
    case Table::messages:
    case Table::queue:
    case Table::retained:
    case Table::count:
      break;
  }
  return {};
}

Result<void> State::restore_session(ByteView key, Reader& fields, ByteView value) {
  std::unique_ptr<Session> session = read_session_fields(key, fields);
  if (!session) return inconsistent_fields();
  const std::size_t slot = index(session->id);
  if (slot > kSessionSlotsMax) return inconsistent_fields();
  if (find_session(session->client_id) != nullptr)
    return failure("its client already has a session");
  by_client_.insert(table_hash(session->client_id), index(session->id));
  if (session->client_id.starts_with(kSinkPrefix)) sinks_.insert(session->id);
  while (sessions_.size() <= slot) {
    if (!sessions_.empty()) free_sessions_.insert(static_cast<std::uint32_t>(sessions_.size()));
    sessions_.emplace_back();
  }
  free_sessions_.erase(index(session->id));
  session->row_checksum = checksum(value, 1);
  count_persistent(*session);
  sessions_[slot] = std::move(session);
  return {};
}

Result<void> State::restore_subscription(ByteView key, Reader& fields) {
  Reader key_fields(key);
  const auto id = static_cast<SessionId>(key_fields.u32());
  const std::string filter(key_fields.remaining());
  const auto options = decode_options(fields.u8());
  const std::uint32_t identifier = read_u32(fields);
  const bool is_owed_retained = !fields.done();
  const ByteView from = is_owed_retained ? fields.varint_bytes() : ByteView();
  if (is_owed_retained && is_shared(filter)) return inconsistent_fields();
  if (!key_fields.ok() || !fields.done() || !options || !is_usable_subscription(filter, identifier))
    return inconsistent_fields();
  if (session(id) == nullptr) return failure("its session is missing");
  add_filter(existing(id), filter);
  subscriptions_.add(filter, {id, identifier, *options});
  if (is_owed_retained) retained_walks_[id].emplace(filter, from);
  return {};
}

Result<void> State::restore_messages(ByteView key, ByteView value,
                                     const std::function<bool(MessageId)>& needs_body) {
  std::vector<PackedMessage> messages;
  messages.reserve(kRowMessagesMax);
  std::vector<MessageRef> bodies;
  bool usable = true;
  const auto read = visit_message_row(key, value, [&](const MessageView& message, ByteView bytes) {
    usable = usable && is_usable_topic(message.topic);
    messages.push_back(packed_message(message, bytes));
    if (needs_body(message.id)) bodies.push_back(std::make_shared<Message>(message.copy()));
  });
  if (!read) return read;
  if (messages.empty() || !usable) return inconsistent_fields();
  if (auto restored = restore_packed(key, MessageRow(messages)); !restored) return restored;
  for (const MessageRef& body : bodies) {
    StoredMessage& stored = *messages_->unpack(body->id);
    stored.body = body;
    evictable_.push_back(stored);
    body_bytes_ += body_cost(stored);
  }
  return {};
}

Result<void> State::restore_packed(ByteView key, MessageRow row) {
  const auto first = static_cast<MessageId>(Reader(key).u64());
  if (!messages_->is_after_rows(first)) return failure("a later message already exists");
  next_message_id_ =
      std::max(next_message_id_, static_cast<MessageId>(number(row.id(row.size() - 1)) + 1));
  messages_->add_row(first, std::move(row));
  return {};
}

// In a damaged store, only some of the row's deliveries may be valid.
Result<void> State::restore_queue(ByteView key, ByteView value) {
  auto row = read_queue_row(key, value);
  if (!row) return tl::unexpected(row.error());
  if (session(row->session) == nullptr) return failure("its session is missing");
  Session& owner = existing(row->session);
  const std::size_t depth = owner.outgoing.queued_count();
  std::size_t lost = 0;
  std::string why;
  std::span<const RunDelivery> unread(row->deliveries);
  for (const DeliveryRun& run : row->runs) {
    const std::span<const RunDelivery> deliveries = unread.first(run.size);
    unread = unread.subspan(run.size);
    for (std::size_t i = 0; i < run.size; ++i) {
      const auto [message, qos] = deliveries[i];
      if (const auto restored = restore_delivery(owner, run.delivery(i, qos), message)) {
        i += owner.outgoing.restore_run(deliveries.subspan(i + 1));
      } else {
        why = restored.error().text;
        ++lost;
      }
    }
  }
  if (const std::size_t added = owner.outgoing.queued_count() - depth; added > 0)
    queues_.grow(depth + added, added);
  if (lost == 0) return {};
  return failure("{} of its {} messages cannot be delivered: {}", lost, row->deliveries.size(),
                 why);
}

Result<void> State::restore_delivery(Session& session, DeliveryEntry&& delivery,
                                     MessageId message) {
  Outgoing& outgoing = session.outgoing;
  const bool queued = delivery.phase == DeliveryPhase::queued;
  if (delivery.sequence < outgoing.next_sequence() || (!queued && outgoing.queued_count() > 0))
    return inconsistent_fields();
  if (!queued && outgoing.find_inflight(delivery.packet_id)) return inconsistent_fields();
  if (message != MessageId::none && !messages_->seek(message))
    return failure("message {} is missing", number(message));
  if (queued && session.packs_next(false)) {
    outgoing.add_packed(std::move(delivery), message, *messages_);
  } else {
    if (message != MessageId::none) delivery.stored = &refer(message);
    outgoing.restore(std::move(delivery));
  }
  if (!queued) ++inflight_count_;
  return {};
}

Result<void> State::restore_will(ByteView key, Reader& fields) {
  if (key.starts_with(kSparkplugKey)) {
    const Mutation mutation = read_mutation(fields);
    const auto* note = std::get_if<SparkplugNoted>(&mutation);
    if (!fields.done() || note == nullptr || note->topic != key.substr(1) ||
        !validation_error(mutation).empty())
      return inconsistent_fields();
    sparkplug_notes_.insert_or_assign(note->topic, *note);
    return {};
  }
  StoredWill will;
  will.at = read_instant(fields);
  Mutation mutation = read_mutation(fields);
  auto* set = std::get_if<WillSet>(&mutation);
  if (!fields.done() || set == nullptr || set->client_id != key || !is_usable_will(*set))
    return inconsistent_fields();
  will.will = std::move(*set);
  keep_will(std::string(key), std::move(will));
  return {};
}

Result<void> State::restore_site_block(ByteView key, Reader& fields) {
  std::optional<SiteBlock> block = read_site_block(key, fields);
  if (!block || !site_messages_.restore(std::move(*block))) return inconsistent_fields();
  return {};
}

Result<void> State::restore_bridge(ByteView key, Reader& fields) {
  if (key.starts_with(kConfigKey)) {
    if (!is_config_key(key.substr(1))) return inconsistent_fields();
    ConfigEntries& entries = entry_groups_[static_cast<std::size_t>(entry_group_of(key.substr(1)))];
    entries.apply({std::string(key.substr(1)), std::string(fields.remaining())});
    return {};
  }
  const Mutation mutation = read_mutation(fields);
  if (!fields.done()) return inconsistent_fields();
  if (const auto* site = std::get_if<SiteNamed>(&mutation); site != nullptr && key == kSiteKey) {
    site_ = *site;
    return {};
  }
  const auto* set = std::get_if<BridgeSet>(&mutation);
  if (set == nullptr || set->name != key || key == kSiteKey) return inconsistent_fields();
  bridges_.insert_or_assign(set->name, *set);
  return {};
}

void State::finish_restore() {
  for (const MessageId id : messages_->unreferenced()) forget(refer(id));
}

}  // namespace tandemq
