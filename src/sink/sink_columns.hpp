// Builds the sink's SQL statements and their parameters. A batch is one INSERT with an array per
// column, in PostgreSQL's binary format, so that no value needs quoting. Pure functions; any
// thread. The format of an array is:
//
//   i32 dimensions = 1 | i32 has nulls | i32 element type | i32 count | i32 first index = 1
//   then for each element: i32 size, or -1 for null | bytes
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

// Returns the table name, NAME or SCHEMA.NAME, quoted for SQL. The next three quote it themselves.
std::string quoted_table(std::string_view table);
std::string insert_statement(std::string_view table);
std::string create_statement(std::string_view table);
// Returns SQL that begins the transaction of SinkTables::probe, which the caller must roll back.
// Its result has one row unless the table is empty.
std::string probe_statement(std::string_view table, std::int64_t time_ms);

// Returns the name of the table that keeps the rows which `table` refuses.
std::string refused_table(std::string_view table);
// Return the INSERT and the CREATE TABLE for a table named by refused_table().
std::string keep_statement(std::string_view refused);
std::string create_refused_statement(std::string_view refused);

}  // namespace tandemq
