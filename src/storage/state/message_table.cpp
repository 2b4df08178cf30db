#include "storage/state/message_table.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <array>

namespace tandemq {
namespace {

constexpr std::size_t kDigestSize = sizeof(std::uint64_t);

}  // namespace

MessageRow::MessageRow(const std::vector<MessageRef>& unpacked) : alive(unpacked.size()) {
  std::vector<decltype(messages_)::Entry> entries;
  entries.reserve(unpacked.size());
  for (const MessageRef& one : unpacked)
    entries.push_back(
        {number(one->id), static_cast<std::uint64_t>(one->expires_at.ms), one->size(), 0});
  messages_.assign(entries);
}

MessageRow::MessageRow(const std::vector<PackedMessage>& packed)
    : alive(packed.size()), digests_(packed.size()) {
  std::ranges::transform(packed, digests_.begin(), &PackedMessage::digest);
  // A temporary entry gives kPacked a byte, so that its first change does not re-encode the row.
  messages_.assign(packed.size() + 1, [all = std::span(packed)](std::size_t i) {
    const bool is_temporary = i == all.size();
    const PackedMessage& one = all[is_temporary ? 0 : i];
    return decltype(messages_)::Entry{number(one.id), static_cast<std::uint64_t>(one.expires_at.ms),
                                      one.size,
                                      is_temporary ? 0 : one.references + std::uint64_t{1}};
  });
  messages_.erase(packed.size());
}

void MessageRow::write(Writer& writer) const {
  messages_.write(writer);
  writer.bytes({reinterpret_cast<const char*>(digests_.data()), size() * kDigestSize});
}

std::optional<MessageRow> MessageRow::read(Reader& reader) {
  MessageRow row;
  row.messages_ = decltype(messages_)::read(reader);
  row.alive = row.size();
  const ByteView digests = reader.bytes(row.size() * kDigestSize);
  if (!reader.ok() || row.size() == 0) return std::nullopt;
  const auto [ids, expiries, sizes, packed] = row.messages_.views();
  std::uint64_t previous = 0;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const bool rises = std::exchange(previous, ids[i]) < ids[i];
    if (!rises || expiries[i] > INT64_MAX || sizes[i] > UINT32_MAX || packed[i] != 1)
      return std::nullopt;
  }
  row.digests_.resize(row.size());
  digests.copy(reinterpret_cast<char*>(row.digests_.data()), digests.size());
  return row;
}

std::size_t MessageRow::index_of(MessageId message) const {
  const std::uint64_t without_gaps = number(message) - number(id(0));
  if (without_gaps < size() && id(without_gaps) == message) return without_gaps;
  const std::size_t i = messages_.first_from(kId, number(message));
  return i < size() && id(i) == message ? i : size();
}

MessageSummary MessageRow::summary(std::size_t i) const {
  return {nullptr, id(i), Instant{static_cast<std::int64_t>(messages_.get(i, kExpiry))},
          messages_.get(i, kSize)};
}

PackedMessage MessageRow::packed(std::size_t i) const {
  const MessageSummary message = summary(i);
  return {message.id, message.expires_at, digests_[i], static_cast<std::uint32_t>(message.size),
          static_cast<std::uint32_t>(messages_.get(i, kPacked) - 1)};
}

MessageTable::Place MessageTable::find_packed_in(const MessageRow* row, MessageId id) {
  if (row == nullptr) return {};
  const std::size_t i = row->index_of(id);
  if (i == row->size() || row->messages_.get(i, MessageRow::kPacked) == 0) return {};
  return {const_cast<MessageRow*>(row), i};
}

MessageTable::Place MessageTable::find_packed(MessageId id) const {
  if (packed_count_ == 0) return {};
  if (const Place place = find_packed_in(sought_row_, id); place.first != nullptr) return place;
  const auto next = rows_.upper_bound(id);
  return next == rows_.begin() ? Place() : find_packed_in(&std::prev(next)->second, id);
}

MessageTable::Place MessageTable::existing_packed(MessageId id) const {
  const Place place = find_packed(id);
  ENSURE(place.first != nullptr, "a delivery names a message that the log holds");
  return place;
}

bool MessageTable::holds(MessageId id) const {
  return find_unpacked(id) != nullptr || find_packed(id).first != nullptr;
}

bool MessageTable::seek(MessageId id) {
  sought_row_ = find_packed(id).first;
  return sought_row_ != nullptr || find_unpacked(id) != nullptr;
}

MessageSummary MessageTable::summary(MessageId id) const {
  if (const StoredMessage* const stored = find_unpacked(id)) return stored->summary();
  const auto [row, i] = existing_packed(id);
  return row->summary(i);
}

std::uint64_t MessageTable::digest(MessageId id) const {
  if (const StoredMessage* const stored = find_unpacked(id))
    return stored->body ? message_digest(*stored->body) : stored->digest;
  const auto [row, i] = existing_packed(id);
  return row->packed(i).digest;
}

std::vector<MessageId> MessageTable::unreferenced() const {
  std::vector<MessageId> ids;
  unpacked_.for_each([&ids](const StoredMessage& stored) {
    if (stored.references == 0) ids.push_back(stored.id);
  });
  for (const auto& [first, row] : rows_) {
    const PackedColumn packed = row.messages_.view(MessageRow::kPacked);
    for (std::size_t i = 0; i < row.size(); ++i)
      if (packed[i] == 1) ids.push_back(row.id(i));
  }
  return ids;
}

StoredMessage& MessageTable::add(const MessageRef& body) {
  StoredMessage& stored = unpacked_.add(body->id);
  stored.body = body;
  stored.expires_at = body->expires_at;
  stored.size = static_cast<std::uint32_t>(body->size());
  return stored;
}

StoredMessage* MessageTable::unpack_from_row(MessageId id) {
  const auto [row, i] = find_packed(id);
  if (row == nullptr) return nullptr;
  const PackedMessage packed = row->packed(i);
  row->messages_.set(i, MessageRow::kPacked, 0);
  --packed_count_;
  StoredMessage& stored = unpacked_.add(id);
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
  row.digests_.resize(row.size());
  row.digests_[i] = stored.digest;
  row.messages_.set(i, MessageRow::kPacked, stored.references + std::uint64_t{1});
  ++packed_count_;
  erase(stored);
}

MessageSummary MessageTable::add_packed_reference(MessageId id) {
  const Place sought = find_packed_in(sought_row_, id);
  if (StoredMessage* const stored = sought.first != nullptr ? nullptr : find_unpacked(id)) {
    ++stored->references;
    ++stored->packed_references;
    return stored->summary();
  }
  const auto [row, i] = sought.first != nullptr ? sought : existing_packed(id);
  const MessageSummary message = row->summary(i);
  row->messages_.increment({&i, 1}, MessageRow::kPacked);
  return message;
}

DeliveryTotals MessageTable::add_packed_references(std::span<const RunDelivery> deliveries) {
  constexpr std::size_t kDeliveriesMax = 64;
  if (sought_row_ == nullptr) return {};
  MessageRow& row = *sought_row_;
  const auto [row_ids, expiries, sizes, packed] = row.messages_.views();
  std::array<std::size_t, kDeliveriesMax> places;
  DeliveryTotals added;
  std::size_t i = row.size();
  for (const auto& [id, qos] : deliveries.first(std::min(deliveries.size(), kDeliveriesMax))) {
    if (++i >= row.size() || row_ids[i] != number(id)) i = row.index_of(id);
    if (i == row.size() || packed[i] == 0) break;
    places[added.count++] = i;
    added.bytes += sizes[i];
    added.expires_at = std::min(added.expires_at, Instant{static_cast<std::int64_t>(expiries[i])});
  }
  row.messages_.increment(std::span(places).first(added.count), MessageRow::kPacked);
  return added;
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

void MessageTable::add_row(MessageId first, MessageRow packed) {
  packed_count_ += packed.size();
  rows_.emplace_hint(rows_.end(), first, std::move(packed));
}

void MessageTable::erase_row(Rows::iterator row) {
  sought_row_ = nullptr;
  rows_.erase(row);
}

std::vector<MessageId> MessageTable::trim_row(MessageId first) {
  const auto found = rows_.find(first);
  if (found == rows_.end()) return {};
  MessageRow& row = found->second;
  const auto all = row.messages_.entries();
  std::vector<decltype(row.messages_)::Entry> entries;
  std::vector<std::uint64_t> digests;
  std::vector<MessageId> ids;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i][MessageRow::kPacked] == 0 && find_unpacked(row.id(i)) == nullptr) continue;
    entries.push_back(all[i]);
    if (!row.digests_.empty()) digests.push_back(row.digests_[i]);
    ids.push_back(row.id(i));
  }
  row.messages_.assign(entries);
  row.digests_ = std::move(digests);
  return ids;
}

void MessageTable::clear_rows() {
  ENSURE(packed_count_ == 0, "only bodies in memory can be written");
  sought_row_ = nullptr;
  rows_.clear();
}

void MessageTable::for_each_packed(const std::function<void(const PackedMessage&)>& visit) const {
  for (const auto& [first, row] : rows_)
    for (std::size_t i = 0; i < row.size(); ++i)
      if (row.messages_.get(i, MessageRow::kPacked) != 0) visit(row.packed(i));
}

}  // namespace tandemq
