// QueueDepths: how many sessions have a queue of each depth, so that the deepest one is known at
// once. Costs two additions for each message that has to wait.
// Part of State: changed by State alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace tandemq {

class QueueDepths {
 public:
  // Deeper queues are counted in a map, so that the memory does not grow with their depth.
  static constexpr std::size_t kShallowMax = 16'384;

  // A queue has one message more or one less, and now `depth` messages.
  void grow(std::size_t depth);
  void shrink(std::size_t depth);
  void end(std::size_t depth);  // A session with `messages` messages has ended.

  [[nodiscard]] std::uint64_t messages() const { return messages_; }  // Of all queues.
  [[nodiscard]] std::size_t deepest() const {
    return deep_.empty() ? queues_.size() : deep_.rbegin()->first;
  }

 private:
  void note(std::size_t depth);
  void forget(std::size_t depth);

  std::vector<std::uint32_t> queues_;  // Those with i + 1 messages. The last count is not 0.
  std::map<std::size_t, std::uint32_t> deep_;  // By depth. No count is 0.
  std::uint64_t messages_ = 0;
};

}  // namespace tandemq
