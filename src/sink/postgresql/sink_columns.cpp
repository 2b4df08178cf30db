#include "sink/postgresql/sink_columns.hpp"

#include "base/fmt.hpp"
#include "base/wire.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>

namespace tandemq {
namespace {

// PostgreSQL's type OIDs, which are the same in every version.
constexpr std::uint32_t kBytea = 17;
constexpr std::uint32_t kBigint = 20;
constexpr std::uint32_t kText = 25;
constexpr std::uint32_t kDouble = 701;
constexpr std::uint32_t kTimestamptz = 1'184;

constexpr std::int64_t kEpoch_ms = 946'684'800'000;          // PostgreSQL's epoch, 2000-01-01.
constexpr std::int64_t kTimeMax_ms = 9'000'000'000'000'000;  // Fits in 64 bits as microseconds.

// Encodes one column. `write` appends the bytes of an element, or returns false for null.
template <class Rows, class Write>
std::string array_of(std::uint32_t type, const Rows& rows, Write write) {
  std::string array;
  Writer writer(array);
  writer.u32(1);
  writer.u32(1);
  writer.u32(type);
  writer.u32(static_cast<std::uint32_t>(rows.size()));
  writer.u32(1);
  std::string element;
  for (const auto& row : rows) {
    element.clear();
    Writer to(element);
    if (write(row, to)) {
      writer.u32(static_cast<std::uint32_t>(element.size()));
      writer.bytes(element);
    } else {
      writer.u32(UINT32_MAX);
    }
  }
  return array;
}

std::string quote_identifier(std::string_view name) {
  std::string text = "\"";
  for (const char letter : name) text += letter == '"' ? "\"\"" : std::string(1, letter);
  return text + "\"";
}

bool write_text(const std::string& value, Writer& writer) {
  writer.bytes(value);
  return true;
}

bool write_time(std::int64_t time_ms, Writer& writer) {
  const std::int64_t ms = std::clamp(time_ms, -kTimeMax_ms, kTimeMax_ms) - kEpoch_ms;
  writer.u64(static_cast<std::uint64_t>(ms * 1'000));
  return true;
}

constexpr std::string_view kColumnNames = "time, topic, value, json, payload, cluster, id";
constexpr std::string_view kColumnArrays =
    "$1::timestamptz[], $2::text[], $3::float8[], $4::text[], $5::bytea[], $6::text[], $7::int8[]";
constexpr std::string_view kOnlyOnce = " ON CONFLICT (time, cluster, id) DO NOTHING";

// Result columns that make the commit of `tandemq_new` durable before it returns:
//
//   - PostgreSQL waits for a synchronous standby only if the transaction has written to the WAL. A
//     batch of duplicates writes nothing, although the standby may lack the originals.
//   - With synchronous_commit = off, the server does not even wait for its own disk.
//   - Only a warning reveals that the wait was cancelled.
constexpr std::string_view kDurably = R"(
  CASE WHEN count(*) = 0 AND cardinality($7) > 0
       THEN pg_logical_emit_message(true, 'tandemq', ''::text) END,
  CASE current_setting('synchronous_commit') WHEN 'off'
       THEN set_config('synchronous_commit', 'on', true) END,
  set_config('client_min_messages', 'warning', true))";

}  // namespace

ColumnArrays make_columns(std::span<const SinkRow> rows) {
  return {
      array_of(kTimestamptz, rows,
               [](const SinkRow& row, Writer& writer) { return write_time(row.time_ms, writer); }),
      array_of(kText, rows,
               [](const SinkRow& row, Writer& writer) { return write_text(row.topic, writer); }),
      array_of(kDouble, rows,
               [](const SinkRow& row, Writer& writer) {
                 if (row.value) writer.u64(std::bit_cast<std::uint64_t>(*row.value));
                 return row.value.has_value();
               }),
      array_of(kText, rows,
               [](const SinkRow& row, Writer& writer) {
                 return !row.json.empty() && write_text(row.json, writer);
               }),
      array_of(kBytea, rows,
               [](const SinkRow& row, Writer& writer) { return write_text(row.payload, writer); }),
      array_of(kText, rows,
               [](const SinkRow& row, Writer& writer) { return write_text(row.cluster, writer); }),
      array_of(kBigint, rows,
               [](const SinkRow& row, Writer& writer) {
                 writer.u64(static_cast<std::uint64_t>(row.id));
                 return true;
               }),
  };
}

ColumnArrays make_columns(const RefusedRows& refused) {
  ColumnArrays columns = make_columns(std::span(refused.rows));
  columns.push_back(array_of(kText, refused.reasons, write_text));
  return columns;
}

RowKey key_of(const SinkRow& row) {
  return {std::clamp<std::int64_t>(row.time_ms, 0, kTimeMax_ms) * 1'000, row.id};
}

void append_key(ColumnArrays& parameters, const RowKey& key) {
  for (const std::int64_t value : {key.time_us - kEpoch_ms * 1'000, key.id})
    Writer(parameters.emplace_back()).u64(static_cast<std::uint64_t>(value));
}

std::string quoted_table(std::string_view table) {
  const std::size_t dot = table.find('.');
  if (dot == std::string_view::npos) return quote_identifier(table);
  return fmt::format("{}.{}", quote_identifier(table.substr(0, dot)),
                     quote_identifier(table.substr(dot + 1)));
}

// The subqueries on the table see it as it was before the INSERT.
std::string insert_statement(std::string_view table) {
  constexpr std::string_view kStatement = R"(WITH tandemq_new AS (INSERT INTO {0} ({1})
  SELECT m.time, topic, value, m.json::jsonb, payload, cluster, id FROM unnest({2}) AS m ({1}){3}
  RETURNING time::timestamptz, id)
SELECT count(*),
  (extract(epoch FROM pg_postmaster_start_time()) * 1e6)::int8,
  EXISTS (SELECT FROM {0} WHERE time = $8::timestamptz AND id = $9::int8)::int,
  EXISTS (SELECT FROM {0} WHERE time = $10::timestamptz AND id = $11::int8)::int,
  (extract(epoch FROM max(time)) * 1e6)::int8,
  (SELECT id FROM tandemq_new ORDER BY time DESC, id DESC LIMIT 1),{4}
FROM tandemq_new)";
  return fmt::format(kStatement, quoted_table(table), kColumnNames, kColumnArrays, kOnlyOnce,
                     kDurably);
}

Commit read_commit(const std::vector<std::int64_t>& values, const RowKey& offered) {
  enum Column : std::uint8_t { count, server, found_watched, found_offered, last_time, last_id };
  Commit commit{static_cast<std::uint64_t>(values.at(count)), values.at(server),
                values.at(found_watched) != 0};
  if (values.at(found_offered) != 0) commit.row = offered;
  if (commit.rows > 0) commit.row = RowKey{values.at(last_time), values.at(last_id)};
  return commit;
}

std::string probe_statement(std::string_view table, std::int64_t time_ms) {
  const std::string name = quoted_table(table);
  return fmt::format(
      "BEGIN; SET CONSTRAINTS ALL IMMEDIATE; WITH newest_row AS (SELECT {} FROM {} ORDER BY time "
      "DESC LIMIT 1), probe AS (INSERT INTO {} ({}) SELECT greatest(now(), to_timestamp({} / "
      "1000.0)), topic, value, json, payload, cluster, {} FROM newest_row) SELECT FROM newest_row",
      kColumnNames, name, name, kColumnNames, time_ms, INT64_MAX);
}

std::string last_payload_statement(std::string_view table) {
  constexpr std::string_view kStatement = R"(SELECT replace(encode(payload, 'base64'), chr(10), '')
FROM unnest(ARRAY[$1::text, $2::text]) AS tandemq_wanted (name), LATERAL (
  SELECT time, payload FROM {} WHERE topic = tandemq_wanted.name
  AND time <= to_timestamp($3::text::int8 / 1000.0) ORDER BY time DESC, id DESC LIMIT 1) AS newest
ORDER BY time DESC LIMIT 1)";
  return fmt::format(kStatement, quoted_table(table));
}

std::string refused_table(std::string_view table) {
  return std::string(table) + "_refused";
}

std::string keep_statement(std::string_view refused) {
  return fmt::format(
      "WITH tandemq_new AS (INSERT INTO {} ({}, reason) SELECT * FROM unnest({}, $8::text[]){} "
      "RETURNING id) SELECT {} FROM tandemq_new",
      quoted_table(refused), kColumnNames, kColumnArrays, kOnlyOnce, kDurably);
}

// This table must accept every row, so json is plain text and topic has no index.
std::string create_refused_statement(std::string_view refused) {
  constexpr std::string_view kStatement = R"(CREATE TABLE {} (
  time timestamptz NOT NULL,
  topic text NOT NULL,
  value double precision,
  json text,
  payload bytea NOT NULL,
  cluster text NOT NULL,
  id bigint NOT NULL,
  reason text NOT NULL,       -- why the main table refused the row
  PRIMARY KEY (time, cluster, id)
);
)";
  return fmt::format(kStatement, quoted_table(refused));
}

std::string create_statement(std::string_view table) {
  constexpr std::string_view kStatement = R"(CREATE TABLE {0} (
  time timestamptz NOT NULL,  -- when the message was published
  topic text NOT NULL,
  value double precision,     -- the payload, if it is a number, true or false
  json jsonb,                 -- the payload, if it is JSON
  payload bytea NOT NULL,     -- the unchanged payload
  cluster text NOT NULL,      -- the broker's cluster.id
  id bigint NOT NULL,         -- increases in the order of publication
  PRIMARY KEY (time, cluster, id)  -- stores each message only once
);
CREATE INDEX ON {0} (topic, time DESC);
)";
  return fmt::format(kStatement, quoted_table(table));
}

}  // namespace tandemq
