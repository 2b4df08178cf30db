// MessageIndex: a hash table that owns StoredMessages, by id. A message never moves.
//
// The table grows by one bucket at a time (Litwin, "Linear hashing", 1980), so no client waits
// while a million messages are rehashed. Consecutive ids have adjacent buckets, and a lookup needs
// no division, unlike one in std::unordered_map. Owned by MessageTable.
#pragma once

#include "base/ensure.hpp"
#include "base/ring.hpp"
#include "storage/state/stored_message.hpp"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace tandemq {

class MessageIndex {
 public:
  MessageIndex() {
    while (buckets_.size() < kBucketsMin) buckets_.push_back(nullptr);
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  // Returns the message, or null.
  [[nodiscard]] StoredMessage* find(MessageId id) {
    const Link& link = link_to(id);
    return link ? &link->message : nullptr;
  }
  // Adds a message that has only its id, which must be new.
  StoredMessage& add(MessageId id) {
    ++size_;
    while (buckets_.size() < 2 * size_) split_bucket();
    auto entry = std::make_unique_for_overwrite<Entry>();  // Each member has an initialiser.
    entry->message.id = id;
    return insert(std::move(entry));
  }
  void erase(MessageId id) {
    Link& link = link_to(id);
    ENSURE(link, "references are counted");
    unlink(link);
    --size_;
  }
  template <class Visit>
  void for_each(Visit visit) const {
    for (std::size_t i = 0; i < buckets_.size(); ++i)
      for (Entry* entry = buckets_[i].get(); entry != nullptr; entry = entry->next.get())
        visit(entry->message);
  }

 private:
  struct Entry {
    std::unique_ptr<Entry> next;
    StoredMessage message;
  };
  using Link = std::unique_ptr<Entry>;
  static constexpr std::size_t kBucketsMin = 1'024;
  // Each run of this many ids starts at a pseudo-random bucket. Otherwise, if only every 1,024th
  // message stayed, all of those would share a bucket.
  static constexpr std::uint64_t kNeighbours = 4'096;
  static constexpr std::uint64_t kGoldenRatio = 0x9E37'79B9'7F4A'7C15;

  Link& bucket_of(MessageId id) {
    const std::uint64_t hash = number(id) + (number(id) / kNeighbours * kGoldenRatio >> 32U);
    const std::size_t half = std::bit_floor(buckets_.size());
    const std::size_t bucket = hash & (2 * half - 1);
    return buckets_[bucket < buckets_.size() ? bucket : bucket - half];
  }
  // Returns the link that owns the message, or the null link at the end of its bucket.
  Link& link_to(MessageId id) {
    Link* link = &bucket_of(id);
    while (*link && (*link)->message.id != id) link = &(*link)->next;
    return *link;
  }
  StoredMessage& insert(Link entry) {
    Link& bucket = bucket_of(entry->message.id);
    entry->next = std::move(bucket);
    bucket = std::move(entry);
    return bucket->message;
  }
  static Link unlink(Link& link) {
    Link entry = std::move(link);
    link = std::move(entry->next);
    return entry;
  }
  void split_bucket() {
    Link rest = std::move(buckets_[buckets_.size() - std::bit_floor(buckets_.size())]);
    buckets_.push_back(nullptr);
    while (rest) insert(unlink(rest));
  }

  Ring<Link> buckets_;
  std::size_t size_ = 0;
};

}  // namespace tandemq
