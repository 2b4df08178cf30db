// Recover: builds a State from a Store. It loads the tables, replays the log after `tables_at`, and
// runs State::check(). Unreadable or inconsistent data are set aside as Damage, and the rest is
// loaded. The caller decides whether the node may serve then. Recovery writes nothing.
// Pure over the Store; the thread that is going to own the State.
#pragma once

#include "base/result.hpp"
#include "session/state.hpp"
#include "store/store.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace tandemq {

// A part that could not be taken.
struct Damage {
  std::string where;  // "session row 00000005", "record 17"
  std::string what;   // "checksum does not match"
  std::string bytes;  // As far as they could be read.
  Error::Cause cause = Error::Cause::other;
};

struct Recovery {
  Position position;  // Where the log ends.
  Lsn tables_at = 0;
  std::uint64_t rows = 0;
  std::uint64_t records = 0;  // Replayed.
  std::vector<Damage> damage;
  std::vector<std::string> broken;  // State::check(); never because of damage.
};

struct RecoverOptions {
  std::uint64_t message_cache_bytes = UINT64_MAX;
  // Called periodically: "loading messages: 1200000".
  std::function<void(const std::string&)> progress;
};

Recovery recover(const Store& store, State& state, const RecoverOptions& options);

// Fails if a row or record has an unsupported format, or was unreadable for lack of a
// permission or a resource. Such data are intact, so the caller must neither repair nor replace
// them.
Result<void> check_repairable(const Recovery& recovery);

// Writes the whole State at position `at` into a new store. After damage was set aside, the old log
// has a gap and its files are no longer trusted.
void write_full_state(Store& new_store, State& state, const Position& at);

// Sentences for the operator: the first few, and how many there are.
std::string report_of(const Recovery& recovery);

}  // namespace tandemq
