#include "storage/timeline/backlog.hpp"

#include <algorithm>
#include <utility>

namespace tandemq::timeline {
namespace {

std::size_t backlog_bytes(const Entry& entry) {
  return sizeof entry + entry.node.size() + entry.subject.size() + entry.topic.size() +
         entry.code.size() + entry.text.size() + entry.data.size();
}

}  // namespace

std::uint64_t Backlog::add(Entry&& entry) {
  bytes_ += backlog_bytes(entry);
  entries_.push_back(std::move(entry));
  std::uint64_t discarded = 0;
  while (bytes_ > bytes_max_) {
    discarded += entries_.front().count;
    complete_since_ = std::max(complete_since_, end_of(entries_.front()) + 1ms);
    remove_before(first_ + 1);
  }
  return discarded;
}

std::vector<Entry> Backlog::slice(std::uint64_t& next) const {
  std::vector<Entry> copies;
  for (next = std::max(next, first_); next < next_number() && copies.size() < kSliceMax; ++next)
    copies.push_back(entries_[next - first_]);
  return copies;
}

void Backlog::remove_before(std::uint64_t number) {
  for (; first_ < number; ++first_) {
    bytes_ -= backlog_bytes(entries_.front());
    entries_.pop_front();
  }
}

}  // namespace tandemq::timeline
