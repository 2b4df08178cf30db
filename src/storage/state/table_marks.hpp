// TableMarks: the table rows that have become out of date since the last collection. A message that
// is stored and acknowledged between two collections leaves no mark, so it costs no row.
// Owned by State, which alone changes it.
#pragma once

#include "storage/state/stored_message.hpp"
#include "storage/state/tables.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

namespace tandemq {

// One block of a session's queue; see block_of().
struct QueueBlock {
  SessionId session{};
  std::uint64_t block = 0;
  auto operator<=>(const QueueBlock&) const = default;
};

struct TableMarks {
  std::vector<SessionId> sessions;  // Each has Session::marked set, or has ended.
  std::vector<TableKey> gone;       // Rows to delete.
  std::vector<QueueBlock> blocks;   // Blocks whose row is out of date; may contain duplicates.
  std::vector<MessageId> sparse;    // Rows in which most messages have been removed.
  std::set<std::pair<SessionId, std::string>> filters;
  std::set<std::uint64_t> retained;       // Blocks of message ids.
  std::unordered_set<std::string> wills;  // Client ids.
  std::set<std::uint64_t> site_blocks;    // Block numbers.
  std::set<std::string> bridges;          // Names, and kSiteKey.
  std::set<std::string> config;           // Keys of ConfigPut.
  std::uint64_t single_bytes = 0;         // Rough size of `filters`, `wills`, `config`.
  StoredList unwritten;                   // Messages without a row.
  std::uint64_t unwritten_bytes = 0;
  std::size_t unwritten_retained = 0;  // Retained messages among them.
  std::size_t waiting_deliveries = 0;  // The number of queued deliveries that have no row.
  std::uint64_t waiting_bytes = 0;     // The total size of their messages.
  std::size_t collected = 0;  // The entries of `sessions`, then of `blocks`, that a round has done.

  void add_filter(SessionId session, const std::string& filter) {
    if (filters.emplace(session, filter).second) single_bytes += filter.size();
  }
  // Marks the row of a will as out of date. `size` is its message's size, or 0 if it was cleared.
  void add_will(const std::string& client_id, std::size_t size) {
    wills.insert(client_id);
    single_bytes += client_id.size() + size;
  }

  // Returns the number of marks that remain even if the change is undone before the next
  // collection.
  [[nodiscard]] std::size_t entry_count() const {
    return sessions.size() + filters.size() + retained.size() + wills.size();
  }
  // Returns the number of marks that each produce one row.
  [[nodiscard]] std::size_t single_rows() const {
    return filters.size() + retained.size() + wills.size();
  }
};

}  // namespace tandemq
