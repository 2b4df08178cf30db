// EntryQueue: a FIFO queue that holds entries in their encoded form. When a fleet connects, each
// device adds an entry. As objects, these would take four times the memory, and would scatter it
// among the connections, where the allocator cannot return it. Pure; not thread-safe.
#pragma once

#include "storage/timeline/entry.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>

namespace tandemq::timeline {

class EntryQueue {
 public:
  // Appends the entry, with its times limited as by write_time(), and then moved by `shift`.
  void push_back(const Entry& entry, Milliseconds shift = {});
  // The next three need a queue that is not empty.
  void pop_front();
  // Does `other.push_back((*this)[0], shift)` and pop_front(), but decodes nothing.
  void move_front_to(EntryQueue& other, Milliseconds shift);
  [[nodiscard]] Kind front_kind() const { return static_cast<Kind>(encoded_.front()); }

  // Returns a copy of entry `i`, where 0 is the oldest.
  [[nodiscard]] Entry operator[](std::size_t i) const;
  [[nodiscard]] std::size_t size() const { return slots_.size(); }
  [[nodiscard]] bool empty() const { return slots_.empty(); }
  // Estimates the memory that decoded copies of all entries would take.
  [[nodiscard]] std::size_t decoded_bytes() const {
    return size() * sizeof(Entry) + encoded_.size();
  }

 private:
  struct Slot {
    std::uint64_t end = 0;  // The offset of the entry's end, counting the removed bytes.
    Milliseconds shift{};   // The amount to add to the encoded times.
  };

  [[nodiscard]] std::deque<char>::const_iterator end_of_entry(std::size_t i) const;

  std::deque<char> encoded_;
  std::deque<Slot> slots_;
  std::uint64_t removed_ = 0;  // The bytes of all entries that were popped.
};

}  // namespace tandemq::timeline
