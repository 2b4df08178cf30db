// TableMarks: the table rows that have become out of date since the last collection. A message that
// is stored and acknowledged between two collections leaves no mark, so it costs no row.
// Part of State: changed by State alone.
#pragma once

#include "session/stored_message.hpp"
#include "session/tables.hpp"

#include <cstdint>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

namespace tandemq {

// Of the queue of a session, see block_of().
struct QueueBlock {
  SessionId session{};
  std::uint64_t block = 0;
  auto operator<=>(const QueueBlock&) const = default;
};

struct TableMarks {
  std::vector<SessionId> sessions;  // Each has Session::marked set, or has ended.
  std::vector<TableKey> gone;       // Rows to delete.
  std::vector<QueueBlock> blocks;   // With a row that is out of date; some of them twice.
  std::vector<MessageId> sparse;    // Rows of messages most of which are gone.
  std::set<std::pair<SessionId, std::string>> filters;
  std::set<std::uint64_t> retained;       // Blocks of message ids.
  std::unordered_set<std::string> wills;  // Client ids.
  std::set<std::uint64_t> site_blocks;    // Numbers.
  std::set<std::string> bridges;          // Names, and kSiteKey.
  std::set<std::string> config;           // Keys of ConfigPut.
  std::uint64_t single_bytes = 0;         // Rough size of `filters`, `wills`, `config`.
  StoredList unwritten;                   // Messages without a row.
  std::uint64_t unwritten_bytes = 0;
  std::size_t unwritten_retained = 0;  // Retained messages among them.
  std::size_t waiting_deliveries = 0;  // Without a row, and in a queue and not in flight,
  std::uint64_t waiting_bytes = 0;     // and the size of their messages.

  void add_filter(SessionId session, const std::string& filter) {
    if (filters.emplace(session, filter).second) single_bytes += filter.size();
  }
  // `size`: of the will's message; 0 if there is none.
  void add_will(const std::string& client_id, std::size_t size) {
    wills.insert(client_id);
    single_bytes += client_id.size() + size;
  }

  // Entries of which one each is left by what comes and goes.
  [[nodiscard]] std::size_t entry_count() const {
    return sessions.size() + filters.size() + retained.size() + wills.size();
  }
  // Those of which a collection makes a row each.
  [[nodiscard]] std::size_t single_rows() const {
    return filters.size() + retained.size() + wills.size();
  }
};

}  // namespace tandemq
