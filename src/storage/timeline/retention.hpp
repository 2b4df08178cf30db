// Retention decides which entries the Database deletes.
//
// Each entry belongs to a partition, and each partition to a budget, which is a share of the bytes.
// A budget may use the space that others leave free. A full database deletes from the budget that
// is furthest above its share, and there from the largest partition. So a flood pushes out only
// entries like its own.
// Pure; owned by the Database, which stores it with each commit.
#pragma once

#include "base/time.hpp"
#include "base/wire.hpp"
#include "storage/timeline/entry.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

namespace tandemq::timeline {

struct Limits {
  Milliseconds age = Days(30);
  std::uint64_t bytes = 100'000'000;  // The file with its indexes and its WAL; at least 1 MB.
};

// The stored keys have room for this many kinds.
inline constexpr std::uint64_t kKindsMax = 32;
static_assert(static_cast<std::uint64_t>(Kind::count) <= kKindsMax);

using PartitionId = std::uint64_t;

// Problems, alerts and changes have a partition for each code. The events of clients have one for
// the noisy clients, and one for the others.
PartitionId partition_of(const Entry& entry, bool is_noisy);
// Returns whether the partition can hold entries that match the query.
bool may_match(PartitionId partition, const Query& query);

class Retention {
 public:
  // A larger step of the wall clock, or a longer downtime, may be a mistake of the clock.
  static constexpr Milliseconds kClockJump = Days(1);

  struct Partition {
    std::uint64_t bytes = 0;     // An estimate, which includes the indexes.
    Milliseconds longest_sum{};  // The longest period of an entry.
    Instant complete_since{};    // All deleted entries ended before this time.
  };

  // These account for an entry whose encoding has `size` bytes.
  void note_stored(PartitionId id, const Entry& entry, std::size_t size);
  void note_deleted(PartitionId id, const Entry& entry, std::size_t size);
  // Notes that the entries which the other node has deleted will never arrive.
  void note_gaps_of(const Retention& peer);

  // Notes the wall time, and returns the time before which entries have expired. A jump of the
  // clock expires nothing at once: entries age at twice the speed until they have caught up, or
  // until the new time has lasted for `age`.
  Instant advance(Instant now, Milliseconds age);
  // Returns the partition that must shrink in a full database, or nothing if all are empty.
  [[nodiscard]] std::optional<PartitionId> most_oversized() const;
  [[nodiscard]] Instant complete_since(const Query& query) const;
  [[nodiscard]] const std::map<PartitionId, Partition>& partitions() const { return partitions_; }

  void write(Writer& writer) const;
  static Retention read(Reader& reader);  // Fails the reader if the input is malformed.

 private:
  std::map<PartitionId, Partition> partitions_;
  Instant began_{};  // The earliest time that was recorded; zero before the first advance().
  Instant now_{};
  Instant jumped_at_{};
  Milliseconds jumped_by_{};  // The part of the jumps that does not yet count as age.
};

}  // namespace tandemq::timeline
