// Timelines: finds the history in an archive that leads from a backup to a moment.
//
// A timeline is a run of consecutive records. The archive begins a new one whenever the log does
// not continue the newest: after a restore, a cut tail, a full sync or an empty start. A timeline
// does not name its parent. The parent is the older timeline with the record that precedes its
// first one, by lsn and chain.
// Plain functions that block on the disk; any thread.
#pragma once

#include "storage/recovery/segment.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct HistoryRequest {
  Position backup;
  Instant backup_at;  // The time when the backup's last record was sealed.
  // The target time, which selects the timeline with the latest record up to it. If empty, the
  // target is the end of the newest timeline. Only timelines that continue the backup count.
  std::optional<Instant> until;
  std::uint32_t timeline = 0;  // The only timeline to consider, with its ancestors; 0: all.
};

struct ArchivedHistory {
  std::uint32_t timeline = 0;
  std::vector<Segment> segments;  // The segments for read_history(), including the ancestors'.
  Position last;                  // The last record to restore.
  std::vector<std::uint32_t> unrelated;  // The timelines that do not continue the backup.
};

// Returns the history that leads from the backup to the target. Fails unless the archive proves
// that `last` was the last record at that time. The error says what is missing, and which time can
// be restored instead.
Result<ArchivedHistory> find_history(const std::string& directory, const HistoryRequest& request);

}  // namespace tandemq
