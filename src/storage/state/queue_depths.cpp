#include "storage/state/queue_depths.hpp"

namespace tandemq {

void QueueDepths::grow(std::size_t depth, std::size_t count) {
  note(depth);
  if (depth > count) forget(depth - count);
  messages_ += count;
}

void QueueDepths::shrink(std::size_t depth) {
  if (depth > 0) note(depth);
  forget(depth + 1);
  --messages_;
}

void QueueDepths::end(std::size_t depth) {
  if (depth == 0) return;
  forget(depth);
  messages_ -= depth;
}

void QueueDepths::note(std::size_t depth) {
  if (depth > kShallowMax) {
    ++deep_[depth];
    return;
  }
  if (depth > queues_.size()) queues_.resize(depth);
  ++queues_[depth - 1];
}

void QueueDepths::forget(std::size_t depth) {
  if (depth > kShallowMax) {
    if (const auto found = deep_.find(depth); --found->second == 0) deep_.erase(found);
    return;
  }
  --queues_[depth - 1];
  while (!queues_.empty() && queues_.back() == 0) queues_.pop_back();
}

}  // namespace tandemq
