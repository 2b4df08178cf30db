#include "storage/timeline/entry_queue.hpp"

#include <algorithm>
#include <string>

namespace tandemq::timeline {

void EntryQueue::push_back(const Entry& entry, Milliseconds shift) {
  const std::string bytes = encode_entry(entry);
  encoded_.insert(encoded_.end(), bytes.data(), bytes.data() + bytes.size());
  slots_.push_back({removed_ + encoded_.size(), shift});
}

void EntryQueue::pop_front() {
  encoded_.erase(encoded_.begin(), end_of_entry(0));
  removed_ = slots_.front().end;
  slots_.pop_front();
}

// libstdc++ inserts a range byte by byte, but copies one in blocks.
void EntryQueue::move_front_to(EntryQueue& other, Milliseconds shift) {
  other.encoded_.resize(other.encoded_.size() + (slots_.front().end - removed_));
  std::copy_backward(encoded_.cbegin(), end_of_entry(0), other.encoded_.end());
  other.slots_.push_back({other.removed_ + other.encoded_.size(), slots_.front().shift + shift});
  pop_front();
}

Entry EntryQueue::operator[](std::size_t i) const {
  const auto begin = i == 0 ? encoded_.begin() : end_of_entry(i - 1);
  std::string bytes(static_cast<std::size_t>(end_of_entry(i) - begin), '\0');
  std::copy(begin, end_of_entry(i), bytes.data());
  Entry entry = *decode_entry(bytes);
  entry.at += slots_[i].shift;
  if (entry.last != Instant{}) entry.last += slots_[i].shift;
  return entry;
}

std::deque<char>::const_iterator EntryQueue::end_of_entry(std::size_t i) const {
  return encoded_.begin() + static_cast<std::ptrdiff_t>(slots_[i].end - removed_);
}

}  // namespace tandemq::timeline
