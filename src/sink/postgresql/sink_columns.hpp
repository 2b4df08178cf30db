// Builds the sink's SQL statements and their parameters. A batch is one INSERT with an array per
// column, in PostgreSQL's binary format, so that no value needs quoting. Pure functions; any
// thread. The format of an array is:
//
//   i32 dimensions = 1 | i32 has nulls | i32 element type | i32 count | i32 first index = 1
//   then for each element: i32 size, or -1 for null | bytes
#pragma once

#include "sink/postgresql/commit_watch.hpp"
#include "sink/postgresql/sink_store.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

using ColumnArrays = std::vector<std::string>;

// Returns the rows as one binary array per column: the first parameters of insert_statement().
ColumnArrays make_columns(std::span<const SinkRow> rows);
// Returns one binary array per column and one of the reasons: the parameters of keep_statement().
ColumnArrays make_columns(const RefusedRows& refused);
RowKey key_of(const SinkRow& row);
// Appends the time and the id as two binary parameters.
void append_key(ColumnArrays& parameters, const RowKey& key);

// Returns the table name, NAME or SCHEMA.NAME, quoted for SQL. The functions below take the
// unquoted name.
std::string quoted_table(std::string_view table);
// Returns the INSERT of a batch. After the columns, its parameters are two keys to look for: the
// watched row, and a row that the batch offers.
std::string insert_statement(std::string_view table);
// Converts the result of insert_statement().
Commit read_commit(const std::vector<std::int64_t>& values, const RowKey& offered);
std::string create_statement(std::string_view table);
// Returns SQL that tests whether the table accepts rows: it begins a transaction, which the caller
// must roll back, and inserts a copy of the newest row with the present time, or Unix time
// `time_ms` if that is later. Its result has one row unless the table is empty.
std::string probe_statement(std::string_view table, std::int64_t time_ms);
// Returns the query for the last payload, in base64, to the topic $1 or $2 until the Unix time $3,
// which is in milliseconds. All parameters are texts.
std::string last_payload_statement(std::string_view table);

// Returns the name of the table that keeps the rows which `table` refuses.
std::string refused_table(std::string_view table);
// Returns the INSERT for the table of refused rows, whose name comes from refused_table().
std::string keep_statement(std::string_view refused);
// Returns the CREATE TABLE for the table of refused rows.
std::string create_refused_statement(std::string_view refused);

}  // namespace tandemq
