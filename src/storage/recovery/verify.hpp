// Verify: checks that a store is readable and consistent: each row, the chain of log records, the
// resulting State and its invariants. It does not change the stored data. Blocks the caller.
#pragma once

#include "storage/recovery/recover.hpp"
#include "storage/store/rocks_store.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

struct Verification {
  Position position;  // The end of the log.
  Lsn tables_at = 0;
  Lsn first_lsn = 0;
  Instant last_at = Instant::never();  // The time of the last record; never if there is none.
  std::array<std::uint64_t, kTableCount> rows{};
  std::uint64_t records = 0;   // The number of records in the log.
  std::uint64_t replayed = 0;  // The number of records that the tables do not include.
  std::uint64_t sessions = 0;
  std::uint64_t messages = 0;
  std::uint64_t digest = 0;  // The result of State::digest().
  std::vector<Damage> damage;
  std::vector<std::string> broken;  // The violated invariants.

  [[nodiscard]] bool valid() const { return damage.empty() && broken.empty(); }
};

// Verifies a store that is already open.
Verification verify_store(const Store& store,
                          const std::function<void(const std::string&)>& progress);

// Opens and verifies the store in `directory`, which no process may be using. Unreadable parts are
// listed as damage. Fails if the store cannot be opened at all.
Result<Verification> verify_directory(const std::string& directory,
                                      const std::function<void(const std::string&)>& progress);

// Returns the first few findings, one per line.
std::string report_of(const Verification& verification);

// Returns the last record that the tables include; 0 if they are empty or unreadable.
Lsn tables_at_of(const Store& store);

}  // namespace tandemq
