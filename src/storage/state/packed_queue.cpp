#include "storage/state/packed_queue.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <bit>

namespace tandemq {
namespace {

constexpr std::uint64_t kChunkSequences = 256;  // So that a sequence takes one byte.
constexpr std::uint64_t kQosBits = 0x03;
constexpr std::uint64_t kRetainBit = 0x04;
constexpr std::uint64_t kHasRowBit = 0x08;

// Node n of the Fenwick tree, counted from 1, is the sum of this many chunks, up to the n-th.
std::size_t chunks_of_node(std::size_t node) {
  return node & (~node + 1);
}

std::uint64_t flags_of(const DeliveryFields& delivery) {
  return static_cast<std::uint64_t>(delivery.qos) | (delivery.retain ? kRetainBit : 0) |
         (delivery.has_row ? kHasRowBit : 0);
}

}  // namespace

Delivery PackedQueue::Chunk::read(std::size_t i) const {
  Delivery delivery;
  delivery.sequence = deliveries.get(i, kSequence);
  delivery.summary.id = static_cast<MessageId>(deliveries.get(i, kMessage));
  delivery.share = deliveries.get(i, kShare);
  const std::uint64_t flags = deliveries.get(i, kFlags);
  delivery.qos = static_cast<mqtt::QoS>(flags & kQosBits);
  delivery.retain = (flags & kRetainBit) != 0;
  delivery.has_row = (flags & kHasRowBit) != 0;
  if (const std::uint64_t list = deliveries.get(i, kIdentifiers); list != 0)
    delivery.subscription_ids = identifiers[list - 1].get();
  return delivery;
}

std::uint64_t PackedQueue::Chunk::add_identifiers(std::unique_ptr<const SubscriptionIds> ids) {
  if (!ids) return 0;
  // Sequences are used again after the last delivery is removed, so the search needs a bound.
  const std::size_t oldest = identifiers.size() - std::min(identifiers.size(), std::size_t{256});
  for (std::size_t list = identifiers.size(); list > oldest; --list)
    if (*identifiers[list - 1] == *ids) return list;
  identifiers.push_back(std::move(ids));
  return identifiers.size();
}

std::pair<std::size_t, std::size_t> PackedQueue::locate(std::size_t i) const {
  ENSURE(i < size_, "an index is within the queue");
  std::size_t chunk = 0;
  for (std::size_t step = std::bit_floor(counts_.size()); step > 0; step /= 2) {
    if (chunk + step > counts_.size() || counts_[chunk + step - 1] > i) continue;
    chunk += step;
    i -= counts_[chunk - 1];
  }
  return {chunk, i};
}

std::size_t PackedQueue::count_before(std::size_t chunk) const {
  std::size_t count = 0;
  for (std::size_t node = chunk; node > 0; node -= chunks_of_node(node)) count += counts_[node - 1];
  return count;
}

void PackedQueue::append_count(std::size_t count) {
  const std::size_t node = counts_.size() + 1;
  counts_.push_back(count + count_before(node - 1) - count_before(node - chunks_of_node(node)));
}

Delivery PackedQueue::operator[](std::size_t i) const {
  const auto [chunk, place] = locate(i);
  Delivery delivery = chunks_[chunk].read(place);
  delivery.summary = messages_->summary(delivery.message_id());
  return delivery;
}

std::size_t PackedQueue::first_from(std::uint64_t sequence) const {
  const auto next = std::ranges::upper_bound(chunks_, sequence, {}, &Chunk::first_sequence);
  if (next == chunks_.begin()) return 0;
  const auto chunk = static_cast<std::size_t>(next - chunks_.begin()) - 1;
  return count_before(chunk) + chunks_[chunk].deliveries.first_from(kSequence, sequence);
}

std::uint64_t PackedQueue::last_sequence() const {
  const auto& last = chunks_.back().deliveries;
  return last.get(last.size() - 1, kSequence);
}

void PackedQueue::list_retained(std::vector<MessageId>& ids) const {
  for (const Chunk& chunk : chunks_)
    for (std::size_t i = 0; i < chunk.deliveries.size(); ++i)
      if ((chunk.deliveries.get(i, kFlags) & kRetainBit) != 0)
        ids.push_back(chunk.read(i).message_id());
}

MessageSummary PackedQueue::push_back(DeliveryEntry&& entry, MessageId message,
                                      MessageTable& messages) {
  messages_ = &messages;
  if (chunks_.empty() || entry.sequence - chunks_.back().first_sequence >= kChunkSequences) {
    if (!chunks_.empty()) chunks_.back().deliveries.shrink_to_fit();
    chunks_.emplace_back().first_sequence = entry.sequence;
    append_count(0);
  }
  Chunk& chunk = chunks_.back();
  const std::uint64_t list = chunk.add_identifiers(std::move(entry.subscription_ids));
  chunk.deliveries.push_back({entry.sequence, number(message), entry.share, flags_of(entry), list});
  ++counts_.back();  // No other node includes the last chunk.
  ++size_;
  return messages.add_packed_reference(message);
}

[[gnu::flatten]] DeliveryTotals PackedQueue::append_run(std::span<const RunDelivery> rest) {
  Chunk& chunk = chunks_.back();
  const std::size_t room = kChunkSequences - 1 - (last_sequence() - chunk.first_sequence);
  DeliveryTotals run = messages_->add_packed_references(rest.first(std::min(rest.size(), room)));
  if (run.count == 0) return run;
  const auto last = chunk.deliveries.entry(chunk.deliveries.size() - 1);
  chunk.deliveries.append(run.count, [last, rest](std::size_t i) {
    auto entry = last;
    entry[kSequence] += i + 1;
    entry[kMessage] = number(rest[i].message);
    entry[kFlags] = (last[kFlags] & ~kQosBits) | static_cast<std::uint64_t>(rest[i].qos);
    return entry;
  });
  if (const std::uint64_t list = last[kIdentifiers]; list != 0)
    run.bytes += run.count * size_of_identifiers(chunk.identifiers[list - 1].get());
  counts_.back() += run.count;
  size_ += run.count;
  return run;
}

DeliveryEntry PackedQueue::take(std::size_t i) {
  const auto [index, place] = locate(i);
  Chunk& chunk = chunks_[index];
  const Delivery delivery = chunk.read(place);
  DeliveryEntry entry{delivery, nullptr, &messages_->unpack_reference(delivery.message_id()), {}};
  if (delivery.subscription_ids != nullptr)
    entry.subscription_ids = std::make_unique<const SubscriptionIds>(*delivery.subscription_ids);
  chunk.deliveries.erase(place);
  for (std::size_t node = index + 1; node <= counts_.size(); node += chunks_of_node(node))
    --counts_[node - 1];
  --size_;
  if (chunk.deliveries.size() == 0) {
    chunk.identifiers.clear();
    ++empty_chunks_;
    drop_empty_chunks();
  }
  return entry;
}

// Removing a chunk other than the last means a new tree, so that waits until half are empty.
void PackedQueue::drop_empty_chunks() {
  const auto is_empty = [](const Chunk& chunk) { return chunk.deliveries.size() == 0; };
  for (; !chunks_.empty() && is_empty(chunks_.back()); --empty_chunks_) {
    chunks_.pop_back();
    counts_.pop_back();
  }
  if (2 * empty_chunks_ < chunks_.size()) return;
  std::erase_if(chunks_, is_empty);
  chunks_.shrink_to_fit();
  empty_chunks_ = 0;
  counts_ = std::vector<std::size_t>();
  for (const Chunk& chunk : chunks_) append_count(chunk.deliveries.size());
}

Delivery PackedQueue::set_has_row(std::size_t i) {
  const auto [chunk, place] = locate(i);
  auto& deliveries = chunks_[chunk].deliveries;
  deliveries.set(place, kFlags, deliveries.get(place, kFlags) | kHasRowBit);
  return chunks_[chunk].read(place);
}

void PackedQueue::clear_has_row() {
  for (Chunk& chunk : chunks_) {
    auto entries = chunk.deliveries.entries();
    for (auto& entry : entries) entry[kFlags] &= ~kHasRowBit;
    chunk.deliveries.assign(entries);
  }
}

}  // namespace tandemq
