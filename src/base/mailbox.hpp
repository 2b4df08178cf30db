// Mailbox: values from many threads to one, drained whole. The first value put into an empty
// mailbox calls `wake`, so the receiver is woken once a batch. It never blocks and never drops:
// put() reports when the mailbox is over its limit, and the sender then stops reading its source.
// put() from any thread; drain() from the owner only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

namespace tandemq {

inline constexpr std::size_t kUnbounded = SIZE_MAX;  // Something else bounds what waits.

template <class T>
class Mailbox {
 public:
  Mailbox(std::size_t count_max, std::function<void()> wake)
      : count_max_(count_max), wake_(std::move(wake)) {}

  // True while there is room for more: false asks the sender to stop until it is resumed.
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

  // Replaces the content of `into` by all that waits here.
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
