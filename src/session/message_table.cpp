#include "session/message_table.hpp"

#include "base/ensure.hpp"

namespace tandemq {

MessageRow::MessageRow(const std::vector<MessageRef>& unpacked) : alive(unpacked.size()) {
  std::vector<decltype(messages_)::Entry> entries;
  entries.reserve(unpacked.size());
  for (const MessageRef& one : unpacked)
    entries.push_back(
        {number(one->id), static_cast<std::uint64_t>(one->expires_at.ms), one->size(), 0, 0});
  messages_.assign(entries);
}

MessageRow::MessageRow(const std::vector<PackedMessage>& packed) : alive(packed.size()) {
  std::vector<decltype(messages_)::Entry> entries;
  entries.reserve(packed.size());
  for (const PackedMessage& one : packed)
    entries.push_back({number(one.id), static_cast<std::uint64_t>(one.expires_at.ms), one.size,
                       one.digest, one.references + std::uint64_t{1}});
  messages_.assign(entries);
}

std::size_t MessageRow::index_of(MessageId message) const {
  const std::size_t i = messages_.first_from(kId, number(message));
  return i < size() && id(i) == message ? i : size();
}

PackedMessage MessageRow::packed(std::size_t i) const {
  return {id(i), Instant{static_cast<std::int64_t>(messages_.get(i, kExpiry))},
          messages_.get(i, kDigest), static_cast<std::uint32_t>(messages_.get(i, kSize)),
          static_cast<std::uint32_t>(messages_.get(i, kPacked) - 1)};
}

MessageTable::Place MessageTable::find_packed(MessageId id) const {
  if (packed_count_ == 0) return {};
  const auto next = rows_.upper_bound(id);
  if (next == rows_.begin()) return {};
  const MessageRow& row = std::prev(next)->second;
  const std::size_t i = row.index_of(id);
  if (i == row.size() || row.messages_.get(i, MessageRow::kPacked) == 0) return {};
  return {const_cast<MessageRow*>(&row), i};
}

MessageTable::Place MessageTable::existing_packed(MessageId id) const {
  const Place place = find_packed(id);
  ENSURE(place.first != nullptr, "a delivery names a message that the log holds");
  return place;
}

bool MessageTable::holds(MessageId id) const {
  return find_unpacked(id) != nullptr || find_packed(id).first != nullptr;
}

MessageSummary MessageTable::summary(MessageId id) const {
  if (const StoredMessage* const stored = find_unpacked(id)) return stored->summary();
  const auto [row, i] = existing_packed(id);
  const PackedMessage packed = row->packed(i);
  return {nullptr, id, packed.expires_at, packed.size};
}

std::uint64_t MessageTable::digest(MessageId id) const {
  if (const StoredMessage* const stored = find_unpacked(id))
    return stored->body ? message_digest(*stored->body) : stored->digest;
  const auto [row, i] = existing_packed(id);
  return row->packed(i).digest;
}

StoredMessage& MessageTable::add(const MessageRef& body) {
  StoredMessage& stored = part_of(body->id)[body->id];
  ++unpacked_count_;
  stored.body = body;
  stored.id = body->id;
  stored.expires_at = body->expires_at;
  stored.size = static_cast<std::uint32_t>(body->size());
  return stored;
}

void MessageTable::erase(const StoredMessage& stored) {
  const MessageId id = stored.id;
  unpacked_count_ -= part_of(id).erase(id);
}

StoredMessage* MessageTable::unpack_from_row(MessageId id) {
  const auto [row, i] = find_packed(id);
  if (row == nullptr) return nullptr;
  const PackedMessage packed = row->packed(i);
  row->messages_.set(i, MessageRow::kPacked, 0);
  --packed_count_;
  ++unpacked_count_;
  StoredMessage& stored = part_of(id)[id];
  stored.id = id;
  stored.expires_at = packed.expires_at;
  stored.digest = packed.digest;
  stored.size = packed.size;
  stored.references = stored.packed_references = packed.references;
  stored.has_row = true;
  return &stored;
}

void MessageTable::pack(const StoredMessage& stored) {
  ENSURE(stored.has_row, "a message without a body has a row");
  MessageRow& row = row_of(stored.id)->second;
  const std::size_t i = row.index_of(stored.id);
  ENSURE(i < row.size(), "a message without a body has a row");
  row.messages_.set(i, MessageRow::kDigest, stored.digest);
  row.messages_.set(i, MessageRow::kPacked, stored.references + std::uint64_t{1});
  ++packed_count_;
  erase(stored);
}

MessageSummary MessageTable::add_packed_reference(MessageId id) {
  if (StoredMessage* const stored = find_unpacked(id)) {
    ++stored->references;
    ++stored->packed_references;
    return stored->summary();
  }
  const auto [row, i] = existing_packed(id);
  const PackedMessage packed = row->packed(i);
  row->messages_.set(i, MessageRow::kPacked, packed.references + std::uint64_t{2});
  return {nullptr, id, packed.expires_at, packed.size};
}

StoredMessage& MessageTable::unpack_reference(MessageId id) {
  StoredMessage* const stored = unpack(id);
  ENSURE(stored != nullptr && stored->packed_references > 0, "references are counted");
  --stored->packed_references;
  return *stored;
}

bool MessageTable::is_after_rows(MessageId id) const {
  if (rows_.empty()) return true;
  const MessageRow& last = rows_.rbegin()->second;
  return last.id(last.size() - 1) < id;
}

void MessageTable::add_row(MessageId first, const std::vector<MessageRef>& unpacked) {
  rows_.emplace_hint(rows_.end(), first, MessageRow(unpacked));
}

void MessageTable::add_row(MessageId first, const std::vector<PackedMessage>& packed) {
  rows_.emplace_hint(rows_.end(), first, MessageRow(packed));
  packed_count_ += packed.size();
}

std::vector<MessageId> MessageTable::trim_row(MessageId first) {
  const auto found = rows_.find(first);
  if (found == rows_.end()) return {};
  MessageRow& row = found->second;
  auto entries = row.messages_.entries();
  std::erase_if(entries, [this](const auto& entry) {
    return entry[MessageRow::kPacked] == 0 &&
           find_unpacked(static_cast<MessageId>(entry[MessageRow::kId])) == nullptr;
  });
  row.messages_.assign(entries);
  std::vector<MessageId> ids(row.size());
  for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = row.id(i);
  return ids;
}

void MessageTable::clear_rows() {
  ENSURE(packed_count_ == 0, "only bodies in memory can be written");
  rows_.clear();
}

void MessageTable::for_each_packed(const std::function<void(const PackedMessage&)>& visit) const {
  for (const auto& [first, row] : rows_)
    for (std::size_t i = 0; i < row.size(); ++i)
      if (row.messages_.get(i, MessageRow::kPacked) != 0) visit(row.packed(i));
}

}  // namespace tandemq
