// Witness: the third party that decides what two nodes cannot decide alone (I4, I5). It holds one
// record, changed only by compare-and-swap on its revision. Every read is linearizable. A full
// witness refuses writes but still deletes. Each record is therefore stored together with the
// heir's record (heir_of()), and deleting one of the two is also a change. Never throws or blocks.
// Owned by PairService; core thread. Each callback runs once on that thread, never within read() or
// swap(). To stop the witness, destroy it; a callback may do so. Pending callbacks are then
// dropped, but a swap that was sent may still take effect.
#pragma once

#include "failover/witness/witness_record.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>

namespace tandemq {

// What stands there. A key that does not exist has no record and revision 0.
struct WitnessEntry {
  std::optional<WitnessRecord> record;
  std::uint64_t revision = 0;
  bool operator==(const WitnessEntry&) const = default;
};

// A read: that stands there. A swap: our record stands there.
struct WitnessDone {
  WitnessEntry entry;
};

// Our record does not stand there, but this one. Another node has written it.
struct WitnessConflict {
  WitnessEntry entry;
};

// No valid answer in time. A swap is then neither done nor not done, and it may still arrive later,
// even after a read that did not show it. What ends the doubt is the next swap that is done, or a
// record that is ours: it leaves the late one no revision to meet.
struct WitnessUnknown {
  std::string why;
  // Of data there that are not a record, for the operator that replaces them; otherwise 0.
  std::uint64_t damaged_revision = 0;
  bool full = false;  // It takes no writes. This swap is not done, and never will be.
};

using WitnessOutcome = std::variant<WitnessDone, WitnessConflict, WitnessUnknown>;

class Witness {
 public:
  using Callback = std::function<void(WitnessOutcome)>;

  virtual ~Witness() = default;
  // Done or unknown.
  virtual void read(Callback callback) = 0;
  // Writes `record` if the key stands at `expected_revision`; 0: if it does not exist.
  virtual void swap(std::uint64_t expected_revision, const WitnessRecord& record,
                    Callback callback) = 0;
  // Without the heir the primary is listed alone; without the primary the heir's record holds.
  virtual void remove_key(std::uint64_t expected_revision, WitnessKey removed,
                          Callback callback) = 0;
};

}  // namespace tandemq
