// QueueDepths: counts the sessions at each queue depth, so that the deepest queue is known without
// a scan. It costs two additions for each queued message. Owned by State, which alone changes it.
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

  // Records that a queue has gained `count` messages, at least one, and now has `depth` messages.
  void grow(std::size_t depth, std::size_t count = 1);
  // Records that a queue has lost one message, and now has `depth` messages.
  void shrink(std::size_t depth);
  void end(std::size_t depth);  // Records the end of a session with `depth` queued messages.

  [[nodiscard]] std::uint64_t messages() const { return messages_; }  // The total of all queues.
  [[nodiscard]] std::size_t deepest() const {
    return deep_.empty() ? queues_.size() : deep_.rbegin()->first;
  }

 private:
  void note(std::size_t depth);
  void forget(std::size_t depth);

  // The number of queues with i + 1 messages, at index i. The last element is never 0.
  std::vector<std::uint32_t> queues_;
  std::map<std::size_t, std::uint32_t> deep_;  // The counts by depth; none is 0.
  std::uint64_t messages_ = 0;
};

}  // namespace tandemq
