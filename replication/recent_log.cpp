#include "replication/recent_log.hpp"

#include <algorithm>

namespace tandemq {
namespace {

constexpr std::uint64_t kRecentBytes = 32U << 20U;

}  // namespace

RecentLog::RecentLog(const Position& end, bool keeps_records)
    : keeps_records_(keeps_records), end_(end) {}

void RecentLog::append(const Record& record, Instant now) {
  end_ = record.position;
  if (!keeps_records_) return;
  records_.push_back({record.bytes, now, appended_bytes_});
  bytes_ += record.bytes.size();
  appended_bytes_ += record.bytes.size();
  shrink(kRecentBytes, end_.lsn);
}

void RecentLog::shrink(std::uint64_t bytes_max, Lsn needed_from) {
  while (bytes_ > bytes_max && first() < std::min(needed_from, end_.lsn)) {
    bytes_ -= records_.front().bytes.size();
    records_.pop_front();
  }
}

std::vector<RecordBytes> RecentLog::read(Lsn from, std::uint64_t bytes_max) const {
  std::vector<RecordBytes> records;
  if (from < first()) return records;
  std::uint64_t bytes = 0;
  for (Lsn lsn = from; lsn <= end_.lsn && bytes < bytes_max; ++lsn) {
    records.push_back(records_[lsn - first()].bytes);
    bytes += records.back().size();
  }
  return records;
}

std::uint64_t RecentLog::bytes_from(Lsn from) const {
  if (from > end_.lsn || records_.empty()) return 0;
  return appended_bytes_ - records_[std::max(from, first()) - first()].bytes_before;
}

Lsn RecentLog::last_within(Lsn from, std::uint64_t bytes) const {
  from = std::max(from, first());
  if (from > end_.lsn) return end_.lsn;
  const auto begin = records_.begin() + static_cast<std::ptrdiff_t>(from - first());
  const std::uint64_t limit = begin->bytes_before + bytes;
  const auto beyond = std::partition_point(begin, records_.end(), [limit](const Recent& one) {
    return one.bytes_before + one.bytes.size() <= limit;
  });
  return from - 1 + static_cast<Lsn>(beyond - begin);
}

}  // namespace tandemq
