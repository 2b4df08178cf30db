// SubscriberList: the non-shared subscribers of one filter, sorted by session. It is stored in
// blocks, so that unsubscribing one of a million clients does not move a million entries.
// Owned by SubscriptionIndex; not thread-safe.
#pragma once

#include "mqtt/topic/subscription.hpp"

#include <cstddef>
#include <vector>

namespace tandemq {

class SubscriberList {
 public:
  // Adds the subscription, or replaces that of the same session. Returns true if it is new.
  bool put(const Subscription& subscription);
  // Removes the session's subscription. Returns false if there was none.
  bool erase(SessionId session);
  // Returns the session's subscription, or null.
  const Subscription* find(SessionId session) const;

  // Returns the first subscription. The list must not be empty.
  const Subscription& front() const { return blocks_.front().front(); }
  std::size_t size() const { return size_; }
  void append_to(std::vector<Subscription>& out) const;

 private:
  using Block = std::vector<Subscription>;  // Ordered by session, never empty.

  std::size_t block_of(SessionId session) const;
  void split(std::size_t block);
  void join_with_next(std::size_t block);

  std::vector<Block> blocks_;  // Sorted, and their ranges of sessions do not overlap.
  std::size_t size_ = 0;
};

}  // namespace tandemq
