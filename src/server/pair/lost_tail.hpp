// Sets aside the records that a node must give up, with the help of data.dir/pairing. That file has
// the facts about the node's last time as a standby, or as a primary with a standby in sync. They
// outlast the role in node.state, the settings, and the records in the log:
//
//   u64 checksum of the rest | the term | varint end | u64 its chain | (varint LSN | varint id)...
//
// Without the file, more data count as acknowledged or as diverged, so nothing is lost.
// Any thread may read. Once the node has started, only the DiskGuard's thread writes.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "storage/state/state.hpp"
#include "storage/store/store.hpp"

#include <string>
#include <string_view>

namespace tandemq {

// Notes that the node has stopped as such a primary, with its log at `end`. Call it at the start,
// before node.state gets another role.
Result<void> note_paired_end(const std::string& data_dir, const Store& store, const Position& end);
// Notes that the primary of `term` continues alone. Does not wait for the disk.
Result<void> note_alone(const std::string& data_dir, Term term, const NextMessageIds& ids);
// Returns a primary's report of whether it flushes a record before each acknowledgement.
std::string commit_report(const Config& config);
// Notes that the node follows the primary of `term`, which has sent this commit_report(). The
// report of the preview is empty.
Result<void> note_following(const std::string& data_dir, Term term, std::string_view report);

struct LostTail {
  Lsn fork = 0;  // The last record that the new primary has too.
  Position end;
  Lsn committed = 0;   // The last record that this node knows to be committed.
  Term term_seen;      // The term of the new primary.
  const State& state;  // The State at `end`.
  const Store& store;
};

// Saves the tail in data.dir/diverged (storage/recovery/set_aside.hpp), and returns its path. If
// the log has none of its records, that is the path of the full copy, which must exist.
Result<std::string> set_tail_aside(const std::string& data_dir, const Config& config,
                                   const LostTail& tail);

}  // namespace tandemq
