// store_rows: writes a batch, and decides whether single rows or the table have caused a refusal.
// The error code cannot decide that: a trigger or a constraint uses the same one for both. So the
// table gets a row that it has accepted before. If it refuses that one and the last row of the
// batch, all messages wait. Otherwise the refused rows go to a second table, and stop none of the
// others. Pure: the database is a set of functions.
#pragma once

#include "sink/sink_row.hpp"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace tandemq {

// What came of one INSERT, which is a transaction.
struct Insertion {
  enum class Kind : std::uint8_t {
    done,
    refused,         // Because of a row, or because the table refuses all rows.
    untranslatable,  // Like `refused`: the encoding of the database lacks a character.
    failed,          // Nothing is wrong with the rows: it may work later.
  };
  Kind kind{};
  std::string reason;      // A clause, if it is not done.
  std::uint64_t rows = 0;  // New ones: others were there.
  std::string advice{};    // What to do if the table or the server is at fault; may be empty.

  [[nodiscard]] std::string with_advice() const {
    return advice.empty() ? reason : reason + "; " + advice;
  }
};

struct RefusedRows {
  std::vector<SinkRow> rows;
  std::vector<std::string> reasons;  // One for each row.
};

struct SinkTables {
  std::function<Insertion(std::span<const SinkRow>)> insert;
  // Inserts a copy of the table's newest row with the present time, or with `time_ms` if that is
  // later, and rolls back. Insertion::rows is 0 if the table is empty.
  std::function<Insertion(std::int64_t time_ms)> probe;
  std::function<Insertion(const RefusedRows&)> keep;  // Inserts into the table of refused rows.
};

struct StoredRows {
  std::string failure;  // Empty: each row is in one of the two tables.
  std::uint64_t rows = 0;
  std::string refused;  // A message for the log; empty: no row was refused.
};

// After a failure the same rows may be stored again: those that are there are left alone. `attempt`
// counts the failures; it selects the rows that are tried singly.
StoredRows store_rows(std::span<SinkRow> rows, const SinkTables& tables, std::size_t attempt);

}  // namespace tandemq
