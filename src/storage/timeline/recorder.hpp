// Recorder collects timeline entries in bounded memory until its owner takes them, about once a
// second. It sums a flood instead of discarding it, so the total count of each kind stays exact:
// - Drops and denials with the same subject, topic and code are always summed.
// - A client that has many entries of one kind gets one more sum for each code.
// - A kind that has used up its memory gets one more sum for each code, over all subjects.
// A sum has the text and data of its last event that fitted. If its events differ in the subject,
// the topic or the code, that field is empty, and so are the text and the data.
// Pure; core thread.
#pragma once

#include "storage/timeline/entry.hpp"
#include "storage/timeline/entry_queue.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <unordered_map>

namespace tandemq::timeline {

class Recorder {
 public:
  static constexpr std::size_t kKindBytesMax = 8 << 20;  // About 25,000 typical entries.

  // Records the entry, whose times are log time, and cuts its long texts with shorten().
  void add(Entry entry);
  // Moves each entry to the queue for its kind, in the order of their first events, and adds
  // `shift` to its times.
  void move_to(const std::function<EntryQueue&(Kind)>& queue_for, Milliseconds shift);
  [[nodiscard]] bool empty() const { return entries_.empty(); }

 private:
  bool reserve_own_entry(Kind kind, std::uint64_t subject_key);
  bool add_to_sum(std::uint64_t key, const Entry& entry);
  void begin_sum(std::uint64_t key, Entry&& entry);
  void keep(const Entry& entry);
  std::size_t& bytes_of(Kind kind) { return bytes_[static_cast<std::size_t>(kind)]; }

  EntryQueue entries_;
  // The sums that are updated in place, by index. Each replaces its entry in entries_.
  std::unordered_map<std::size_t, Entry> decoded_sums_;
  // The keys of both maps are hashes of the fields that the entries have in common.
  std::unordered_map<std::uint64_t, std::size_t> sums_;         // Indexes into entries_.
  std::unordered_map<std::uint64_t, std::size_t> own_entries_;  // Counts by kind and client.
  std::array<std::size_t, static_cast<std::size_t>(Kind::count)> bytes_{};
};

}  // namespace tandemq::timeline
