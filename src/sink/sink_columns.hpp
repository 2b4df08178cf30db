// sink_columns: rows as the parameters of one INSERT: an array for each column, in PostgreSQL's
// binary format, so that nothing has to be quoted. And the statements themselves. Pure functions.
//
//   i32 dimensions = 1 | i32 has nulls | i32 type of the elements | i32 count | i32 first index = 1
//   | count elements: i32 size, -1 for null | bytes
#pragma once

#include "sink/sink_store.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

using ColumnArrays = std::vector<std::string>;

// Return the parameters of insert_statement() and of keep_statement(), which adds the reason.
ColumnArrays make_columns(std::span<const SinkRow> rows);
ColumnArrays make_columns(const RefusedRows& refused);

// `table` as in the settings: NAME or SCHEMA.NAME.
std::string quoted_table(std::string_view table);
std::string insert_statement(std::string_view table);
std::string create_statement(std::string_view table);
// Begins a transaction for SinkTables::probe, which the caller must roll back. Its result has a row
// unless the table is empty.
std::string probe_statement(std::string_view table, std::int64_t time_ms);

// Returns the name of the table that keeps the rows which `table` refuses.
std::string refused_table(std::string_view table);
// These two take that name.
std::string keep_statement(std::string_view refused);
std::string create_refused_statement(std::string_view refused);

}  // namespace tandemq
