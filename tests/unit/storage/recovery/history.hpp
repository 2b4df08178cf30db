// Support for the recovery tests: builds a store's history without a broker. Writes mutations as
// sealed records, and the tables from time to time.
#pragma once

#include "storage/journal/record.hpp"
#include "storage/state/state.hpp"
#include "storage/store/store.hpp"

#include <string>
#include <vector>

namespace tandemq::tests {

// Mutations of this history. tests/unit/storage/state/mutations.hpp has others of these names.
namespace in_history {
// The session ids of Ann and Bob.
inline constexpr auto kAnn = static_cast<SessionId>(1);
inline constexpr auto kBob = static_cast<SessionId>(2);

MessageStored stored(std::uint64_t id, const std::string& topic, std::string payload);
Queued queued(SessionId session, std::uint64_t sequence, std::uint64_t message);
}  // namespace in_history

class RecordedHistory {
 public:
  explicit RecordedHistory(Store& store) : store_(store) {}

  // Applies them and appends them as one record, sealed at this time.
  void record(const std::vector<Mutation>& mutations, std::int64_t at_ms = 1'000);
  void write_tables();

  // Sessions of Ann and Bob, each with a subscription and two messages, a retained message, a will,
  // all in the tables, at record 3.
  void begin();
  // A message to both, records 4 to 6; record 5 is all that Bob's part is in.
  void go_on();

  // Keeps the next records from the store and gives other bytes instead.
  std::string replace_next_by;

  State state;
  Position position{{1, 0}, 0, 0};

 private:
  Store& store_;
  RecordDraft draft_;
};

// Flips a bit in the middle of a row.
void damage_row(Store& store, Table table, const std::string& key);

}  // namespace tandemq::tests
