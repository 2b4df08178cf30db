#include "replication/snapshot_sender.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::uint64_t kSnapshotWindowBytes = 4U << 20U;  // The limit of bytes in flight.
constexpr Milliseconds kLogHeld = 10min;

Milliseconds time_for(std::uint64_t bytes, std::uint64_t bytes_per_s) {
  return bytes_per_s == 0 ? 0ms : Milliseconds(bytes * 1'000 / bytes_per_s);
}

}  // namespace

SnapshotSender::SnapshotSender(std::uint64_t number, std::uint64_t bytes_per_s,
                               const StreamProfile& profile)
    : bytes_per_s_(bytes_per_s), profile_(profile), next_number_(number) {}

OpenSnapshot SnapshotSender::begin(const std::optional<SnapshotProgress>& progress, Instant now) {
  const bool resumes = progress && is_open_ && progress->snapshot == sent_.snapshot.snapshot;
  if (!resumes) {
    sent_.snapshot = {};
    sent_.snapshot.snapshot = next_number_++;
    log_allowance_ = UINT64_MAX;  // Until the size of the snapshot is known.
  }
  sent_.rows = sent_.bytes = 0;
  sent_.began_at = next_rows_at_ = now;
  pieces_.clear();
  is_open_ = true;
  sent_all_ = false;
  return {sent_.snapshot.snapshot, resumes ? progress : std::nullopt};
}

void SnapshotSender::opened(const SnapshotBegin& begin, std::uint64_t rows_before) {
  sent_.snapshot = begin;
  sent_.rows = begin.resumed ? rows_before : 0;
  log_allowance_ = begin.bytes;
}

std::optional<ReadSnapshot> SnapshotSender::next_request(Instant now) const {
  const bool is_full = pieces_.size() * profile_.snapshot_piece_bytes >= kSnapshotWindowBytes;
  if (sent_all_ || is_full || now < next_rows_at_) return std::nullopt;
  return ReadSnapshot{profile_.snapshot_piece_bytes};
}

void SnapshotSender::sent(const SnapshotRows& rows, Instant now) {
  std::uint64_t bytes = 0;
  for (const auto& row : rows.rows) bytes += row.first.size() + row.second.size();
  sent_.rows += rows.rows.size();
  sent_.bytes += bytes;
  pieces_.push_back(sent_.rows);
  next_rows_at_ = std::max(next_rows_at_, now) + time_for(bytes, bytes_per_s_);
}

void SnapshotSender::acknowledge(const SnapshotTaken& taken) {
  while (!pieces_.empty() && pieces_.front() <= taken.rows) pieces_.pop_front();
}

bool SnapshotSender::release() {
  sent_all_ = false;
  return std::exchange(is_open_, false);
}

void SnapshotSender::disconnected(Instant now) {
  disconnected_at_ = now;
  if (log_allowance_ == UINT64_MAX) log_allowance_ = 0;  // The snapshot was never opened.
}

bool SnapshotSender::expire(Instant now) {
  const Milliseconds away = now - disconnected_at_;
  const bool drops = is_open_ && away >= profile_.snapshot_held;
  if (drops) is_open_ = false;
  if (away >= kLogHeld) sent_all_ = false;
  if (!keeps_log()) log_allowance_ = 0;
  return drops;
}

Instant SnapshotSender::expires_at() const {
  if (!keeps_log()) return Instant::never();
  return disconnected_at_ + (is_open_ ? profile_.snapshot_held : kLogHeld);
}

}  // namespace tandemq
