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

}  // namespace

void Recorder::add(Entry entry) {
  shorten(entry);
  const auto kind = static_cast<std::uint32_t>(entry.kind);
  // The secret of table_hash() keeps clients from choosing names whose keys collide.
  const std::uint64_t kind_key = table_hash(name(entry.kind));
  const std::uint64_t subject_key = checksum(entry.subject, kind_key);
  const std::uint64_t code_key = checksum(entry.code, subject_key);

  if (entry.kind == Kind::dropped || entry.kind == Kind::denied) {
    const std::uint64_t topic_key = checksum(entry.topic, code_key);
    if (add_to_sum(topic_key, entry)) return;
    if (reserve_own_entry(entry.kind, subject_key)) return begin_sum(topic_key, std::move(entry));
  } else if (reserve_own_entry(entry.kind, subject_key)) {
    return keep(std::move(entry));
  }

  if (add_to_sum(code_key, entry)) return;
  if (bytes_[kind] < kSubjectBytesMax) return begin_sum(code_key, std::move(entry));

  const std::uint64_t flood_key = checksum(entry.code, ~kind_key);
  if (add_to_sum(flood_key, entry)) return;
  if (bytes_[kind] < kKindBytesMax) return begin_sum(flood_key, std::move(entry));

  if (!add_to_sum(kind_key, entry)) begin_sum(kind_key, std::move(entry));
}

std::deque<Entry> Recorder::take() {
  return std::exchange(*this, Recorder()).entries_;
}

bool Recorder::reserve_own_entry(Kind kind, std::uint64_t subject_key) {
  const std::size_t used = bytes_[static_cast<std::size_t>(kind)];
  if (!is_about_client(kind)) return used < kSubjectBytesMax;
  return used < kDetailBytesMax && ++own_entries_[subject_key] <= kOwnEntriesMax;
}

bool Recorder::add_to_sum(std::uint64_t key, const Entry& entry) {
  const auto found = sums_.find(key);
  if (found == sums_.end()) return false;
  Entry& sum = entries_[found->second];
  sum.count += entry.count;
  sum.last = std::max(end_of(sum), end_of(entry));
  sum.at = std::min(sum.at, entry.at);
  std::size_t& used = bytes_[static_cast<std::size_t>(entry.kind)];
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
  sums_.emplace(key, entries_.size());
  keep(std::move(entry));
}

void Recorder::keep(Entry&& entry) {
  bytes_[static_cast<std::size_t>(entry.kind)] += sizeof(Entry) + entry.subject.size() +
                                                  entry.topic.size() + entry.code.size() +
                                                  entry.text.size() + entry.data.size();
  entries_.push_back(std::move(entry));
}

}  // namespace tandemq::timeline
