// Backlog: entries that wait for the disk. It is bounded, and discards the oldest ones, so that it
// always knows what has happened recently. The entries are numbered in the order of their arrival,
// which lets the owner release its lock between two calls. Pure; owned by the Service.
#pragma once

#include "storage/timeline/entry.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace tandemq::timeline {

class Backlog {
 public:
  static constexpr std::size_t kSliceMax = 256;  // Entries.

  explicit Backlog(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Adds an entry, and returns the number of events that were discarded to make room for it.
  std::uint64_t add(Entry&& entry);
  // Copies up to kSliceMax entries, from the number `next` on, and advances `next` past them.
  std::vector<Entry> slice(std::uint64_t& next) const;
  void remove_before(std::uint64_t number);

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] std::uint64_t next_number() const { return first_ + entries_.size(); }
  // Returns a time after all discarded entries, or zero if there were none.
  [[nodiscard]] Instant complete_since() const { return complete_since_; }

 private:
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::uint64_t first_ = 0;
  std::deque<Entry> entries_;
  Instant complete_since_;
};

}  // namespace tandemq::timeline
