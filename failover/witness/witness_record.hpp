// WitnessRecord: the value stored at the witness, which says which node leads in which term and
// which node may be promoted. The functions here are the rules for changing it. Each returns the
// record to swap in, or the reason why the change is not allowed. The compare-and-swap ensures that
// the old record has not changed meanwhile.
//
//   {"format": 1, "term": {"counter": "7", "node": "81985529216486895"}, "primary": "a",
//    "insync": [{"node": "a", "incarnation": "17", "boot": "7f3c…"}], "mode": "written",
//    "renew": "12", "released": false, "settled": true, "committed": "4711"}
//
// 64-bit numbers are strings, because most programs that read JSON would round them. Plain values;
// any thread.
#pragma once

#include "base/result.hpp"
#include "config/replication_config.hpp"
#include "storage/journal/term.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

inline constexpr std::uint64_t kWitnessFormat = 1;

// A listed node. The identifiers show whether it has restarted or rebooted since it was listed.
struct WitnessMember {
  std::string node;
  std::uint64_t incarnation = 0;  // The random identifier of the node's process.
  std::string boot;               // The boot ID of the node's machine.
  bool operator==(const WitnessMember&) const = default;
};

struct WitnessRecord {
  std::uint64_t format = kWitnessFormat;
  Term term;
  std::string primary;
  std::vector<WitnessMember> insync;                // The primary, then its standby if it has one.
  ReplicationMode mode = ReplicationMode::written;  // The mode in which the listed nodes commit.
  std::uint64_t renew = 0;                          // Rises with every change.
  bool released = false;  // The primary has stepped down; no wait is needed.
  // The primary has flushed its whole log since it began to lead. Until then, its data are only as
  // durable as a standby's.
  bool settled = false;
  // A log record that every listed node had when this was written. A node that lacks it was
  // reverted to an older copy of its disk. Zero: unknown, as always with the preview.
  Lsn committed = 0;
  bool operator==(const WitnessRecord&) const = default;
};

std::string witness_text(const WitnessRecord& record);  // Returns the record as one line of JSON.
// Parses a record. Fails if it is damaged or has a newer format.
Result<WitnessRecord> parse_witness_record(std::string_view text);

// Returns a settled record that lists only `us`, for a cluster that has no record yet.
WitnessRecord first_record(const WitnessMember& us, Term term, ReplicationMode mode);
// Returns the record that replaces `record` when `leader` begins `term`: it lists only `leader`.
// Does not check whether that node may lead.
WitnessRecord claimed_record(const WitnessRecord& record, const WitnessMember& leader, Term term,
                             ReplicationMode mode);

// Returns the record that the heir would write with its claim. The heir is the standby or, if none
// is listed, the primary itself after a restart.
WitnessRecord heir_of(const WitnessRecord& record);
enum class WitnessKey : std::uint8_t { primary, heir };
// Returns which of the witness's two keys to delete so that `record` turns into the equivalent of
// `wanted`, or nothing if no deletion does that.
std::optional<WitnessKey> key_to_remove(const WitnessRecord& record, const WitnessRecord& wanted);
// Returns the record that applies after one of the witness's two keys is deleted: the heir's record
// without the primary's key, and `record` without its standby otherwise.
WitnessRecord without(WitnessKey removed, const WitnessRecord& record);

// Returns the record with which `us` leads alone in `term`. Fails unless `us` is listed and `term`
// is higher (I5). Also fails if the node may have lost acknowledged records: those in memory after
// a restart, or unflushed ones after a reboot. That check is skipped for a lone, settled primary,
// and with `pair_here`: both listed nodes are present and this one has no fewer records, so no
// better candidate exists.
Result<WitnessRecord> claim(const WitnessRecord& record, const WitnessMember& us, Term term,
                            bool pair_here = false);

// Returns `record` without its standby, which must be stored before anything is acknowledged
// without that node (I4). Fails if the record's term is not `ours`, or it is released.
Result<WitnessRecord> go_alone(const WitnessRecord& record, Term ours);
// Returns `record` with `standby` listed as in sync. That node must have every committed record,
// and every commit must wait for it as `mode` requires. Fails if the record's term is not `ours`,
// it is released, or `standby` has the primary's node.id.
Result<WitnessRecord> admit(const WitnessRecord& record, Term ours, const WitnessMember& standby,
                            ReplicationMode mode);
// Returns `record` settled and with its renewal count raised. Fails if its term is not `ours`, or
// it is released.
Result<WitnessRecord> renewed(const WitnessRecord& record, Term ours);
// Returns `record` marked as released, for a primary that no longer serves clients. Fails if its
// term is not `ours`, or it is released already.
Result<WitnessRecord> release(const WitnessRecord& record, Term ours);

}  // namespace tandemq
