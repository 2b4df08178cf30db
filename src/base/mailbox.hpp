// Mailbox: a queue from many threads to one receiver, which drains it all at once. Putting a value
// into an empty mailbox calls `wake`, so the receiver is woken once for each batch. A mailbox never
// blocks and never drops a value. Instead, put() reports that the limit is reached, and the sender
// stops reading its own input. Any thread may call put(); only the receiver calls drain().
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kUnbounded = SIZE_MAX;  // For senders that have their own limit.

template <class T>
class Mailbox {
 public:
  Mailbox(std::size_t count_max, std::function<void()> wake)
      : count_max_(count_max), wake_(std::move(wake)) {}

  // Adds the value, even beyond the limit. Returns false if the mailbox is now full, in which case
  // the sender should pause.
  bool put(T value) {
    bool first = false;
    bool room = false;
    {
      const std::lock_guard lock(mutex_);
      first = values_.empty();
      values_.push_back(std::move(value));
      room = values_.size() < count_max_;
    }
    if (first) wake_();
    return room;
  }

  // Moves all queued values to `into`, replacing its content.
  void drain(std::vector<T>& into) {
    into.clear();
    const std::lock_guard lock(mutex_);
    values_.swap(into);
  }

 private:
  const std::size_t count_max_;
  const std::function<void()> wake_;
  std::mutex mutex_;
  std::vector<T> values_;
};

}  // namespace tandemq
