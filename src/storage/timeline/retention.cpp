#include "storage/timeline/retention.hpp"

#include "base/checksum.hpp"

#include <algorithm>
#include <array>

namespace tandemq::timeline {
namespace {

// A budget is named after its first kind. The beginning and the end of a problem or a connection
// share a partition, so that an end is not deleted before its beginning.
Kind budget_of(Kind kind) {
  if (kind == Kind::resolved) return Kind::problem;
  return kind == Kind::disconnected ? Kind::connected : kind;
}

// A PartitionId consists of a subdivision and, in the low bits, the budget.
Kind budget_of(PartitionId partition) {
  return static_cast<Kind>(partition % kKindsMax);
}

// Returns the budget's share of the bytes, in per cent.
std::uint64_t share_of(Kind budget) {
  switch (budget) {
    case Kind::sample:
      return 30;
    case Kind::connected:
      return 28;
    case Kind::dropped:
      return 12;
    case Kind::problem:
      return 9;
    default:
      return 3;
  }
}

constexpr std::uint64_t kRowOverhead = 70;  // The bytes of a row's other columns and its indexes.
constexpr int kExpiryStepsPerAge = 720;     // Deleting once an hour, by default, saves writes.

}  // namespace

PartitionId partition_of(const Entry& entry, bool is_noisy) {
  const Kind budget = budget_of(entry.kind);
  PartitionId subdivision = is_noisy ? 1 : 0;
  if (budget == Kind::problem || budget == Kind::alert || budget == Kind::change)
    subdivision = checksum(entry.code) & 0x3FFFFU;
  return subdivision * kKindsMax + static_cast<PartitionId>(budget);
}

bool may_match(PartitionId partition, const Query& query) {
  if (query.kinds.empty()) return is_selected(budget_of(partition), query);
  return std::ranges::any_of(query.kinds,
                             [&](Kind kind) { return budget_of(kind) == budget_of(partition); });
}

void Retention::note_stored(PartitionId id, const Entry& entry, std::size_t size) {
  Partition& partition = partitions_[id];
  partition.bytes += size + kRowOverhead;
  partition.longest_sum = std::max(partition.longest_sum, end_of(entry) - entry.at);
  began_ = std::min(began_, entry.at);
}

void Retention::note_deleted(PartitionId id, const Entry& entry, std::size_t size) {
  Partition& partition = partitions_[id];
  partition.bytes -= std::min<std::uint64_t>(partition.bytes, size + kRowOverhead);
  const Instant end = entry.at > now_ + kClockJump ? now_ : end_of(entry);
  partition.complete_since = std::max(partition.complete_since, end + 1ms);
}

void Retention::note_gaps_of(const Retention& peer) {
  for (const auto& [id, partition] : peer.partitions_) {
    Instant& ours = partitions_[id].complete_since;
    ours = std::max(ours, partition.complete_since);
  }
}

Instant Retention::advance(Instant now, Milliseconds age) {
  if (now_ == Instant{}) began_ = now_ = now;
  const Milliseconds step = now - now_;
  now_ = now;
  if (std::chrono::abs(step) > kClockJump) {
    jumped_by_ += step;
    jumped_at_ = now;
  } else if (now - jumped_at_ >= age) {
    jumped_by_ = 0ms;
  } else if (jumped_by_ > 0ms) {
    jumped_by_ -= std::clamp(step, 0ms, jumped_by_);
  }
  const Instant expiry = now - age - std::max(jumped_by_, 0ms);
  return expiry - Milliseconds(expiry.ms) % std::max(age / kExpiryStepsPerAge, 1ms);
}

std::optional<PartitionId> Retention::most_oversized() const {
  std::array<std::uint64_t, kKindsMax> used{};
  for (const auto& [id, partition] : partitions_) used[id % kKindsMax] += partition.bytes;
  std::optional<PartitionId> worst;
  std::pair<std::uint64_t, std::uint64_t> worst_size;
  for (const auto& [id, partition] : partitions_) {
    const std::pair size(used[id % kKindsMax] / share_of(budget_of(id)), partition.bytes);
    if (size <= worst_size) continue;
    worst = id;
    worst_size = size;
  }
  return worst;
}

Instant Retention::complete_since(const Query& query) const {
  Instant since = began_;
  for (const auto& [id, partition] : partitions_)
    if (may_match(id, query)) since = std::max(since, partition.complete_since);
  return since;
}

void Retention::write(Writer& writer) const {
  for (const Instant time : {began_, now_, jumped_at_, now_ - jumped_by_}) write_time(writer, time);
  writer.varint(partitions_.size());
  for (const auto& [id, partition] : partitions_) {
    writer.varint(id);
    writer.varint(partition.bytes);
    write_time(writer, Instant{} + partition.longest_sum);
    write_time(writer, partition.complete_since);
  }
}

Retention Retention::read(Reader& reader) {
  Retention retention;
  retention.began_ = read_time(reader);
  retention.now_ = read_time(reader);
  retention.jumped_at_ = read_time(reader);
  retention.jumped_by_ = retention.now_ - read_time(reader);
  for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) {
    Partition& partition = retention.partitions_[reader.varint()];
    partition.bytes = reader.varint();
    partition.longest_sum = read_time(reader) - Instant{};
    partition.complete_since = read_time(reader);
  }
  return retention;
}

}  // namespace tandemq::timeline
