#include "storage/timeline/recorder.hpp"

#include "base/checksum.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::timeline {
namespace {

// A client gets this many entries of one kind before its events are summed by code.
constexpr std::size_t kOwnEntriesMax = 64;
// The parts of a kind's memory that are available to each use. Details give way first, so that the
// first events of further clients still have room.
constexpr std::size_t kDetailBytesMax = Recorder::kKindBytesMax / 8;
constexpr std::size_t kSubjectBytesMax = Recorder::kKindBytesMax - Recorder::kKindBytesMax / 64;

std::size_t text_bytes(const Entry& entry) {
  return entry.subject.size() + entry.topic.size() + entry.code.size() + entry.text.size() +
         entry.data.size();
}

}  // namespace

void Recorder::add(Entry entry) {
  shorten(entry);
  const std::size_t used = bytes_of(entry.kind);
  // The secret of table_hash() keeps clients from choosing names whose keys collide.
  const std::uint64_t kind_key = table_hash(name(entry.kind));
  const std::uint64_t subject_key = checksum(entry.subject, kind_key);
  const std::uint64_t code_key = checksum(entry.code, subject_key);

  if (entry.kind == Kind::dropped || entry.kind == Kind::denied) {
    const std::uint64_t topic_key = checksum(entry.topic, code_key);
    if (add_to_sum(topic_key, entry)) return;
    if (reserve_own_entry(entry.kind, subject_key)) return begin_sum(topic_key, std::move(entry));
  } else if (reserve_own_entry(entry.kind, subject_key)) {
    return keep(entry);
  }

  if (add_to_sum(code_key, entry)) return;
  if (used < kSubjectBytesMax) {  // Most devices of a fleet have no second event.
    sums_.emplace(code_key, entries_.size());
    return keep(entry);
  }

  const std::uint64_t flood_key = checksum(entry.code, ~kind_key);
  if (add_to_sum(flood_key, entry)) return;
  if (used < kKindBytesMax) return begin_sum(flood_key, std::move(entry));

  if (!add_to_sum(kind_key, entry)) begin_sum(kind_key, std::move(entry));
}

void Recorder::move_to(const std::function<EntryQueue&(Kind)>& queue_for, Milliseconds shift) {
  for (std::size_t index = 0; !entries_.empty(); ++index) {
    const auto sum = decoded_sums_.find(index);
    if (sum == decoded_sums_.end()) {
      entries_.move_front_to(queue_for(entries_.front_kind()), shift);
    } else {
      queue_for(sum->second.kind).push_back(sum->second, shift);
      entries_.pop_front();
    }
  }
  *this = Recorder();
}

bool Recorder::reserve_own_entry(Kind kind, std::uint64_t subject_key) {
  const std::size_t used = bytes_of(kind);
  if (!is_about_client(kind)) return used < kSubjectBytesMax;
  return used < kDetailBytesMax && ++own_entries_[subject_key] <= kOwnEntriesMax;
}

bool Recorder::add_to_sum(std::uint64_t key, const Entry& entry) {
  const auto found = sums_.find(key);
  if (found == sums_.end()) return false;
  const auto [decoded, is_new] = decoded_sums_.try_emplace(found->second);
  Entry& sum = decoded->second;
  if (is_new) sum = entries_[found->second];
  sum.count += entry.count;
  sum.last = std::max(end_of(sum), end_of(entry));
  sum.at = std::min(sum.at, entry.at);
  std::size_t& used = bytes_of(entry.kind);
  if (used < kSubjectBytesMax) {
    const std::size_t before = sum.text.capacity() + sum.data.capacity();
    sum.text = entry.text;
    sum.data = entry.data;
    used += sum.text.capacity() + sum.data.capacity() - before;
  }
  for (const auto field : {&Entry::subject, &Entry::topic, &Entry::code}) {
    if (sum.*field == entry.*field) continue;
    (sum.*field).clear();
    sum.text.clear();
    sum.data.clear();
  }
  return true;
}

void Recorder::begin_sum(std::uint64_t key, Entry&& entry) {
  bytes_of(entry.kind) += sizeof(Entry) + text_bytes(entry);
  sums_.emplace(key, entries_.size());
  decoded_sums_.emplace(entries_.size(), std::move(entry));
  entries_.push_back({});  // Holds the sum's place in the order.
}

// Counts the size of a decoded entry, because a second event would decode it.
void Recorder::keep(const Entry& entry) {
  bytes_of(entry.kind) += sizeof(Entry) + text_bytes(entry);
  entries_.push_back(entry);
}

}  // namespace tandemq::timeline
