#include "sink/postgresql/database.hpp"

#include "base/base64.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/time.hpp"
#include "config/text_files.hpp"
#include "mqtt/topic/sparkplug_topic.hpp"
#include "sink/sink_process.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kDecodedBytesMax = 16U << 20U;  // For one Sparkplug message.
constexpr std::size_t kBirthsBytesMax = 128U << 20U;

}  // namespace

Database::Database(const PostgresqlSettings& settings)
    : settings_(settings),
      insert_(insert_statement(settings.table)),
      refused_table_(refused_table(settings.table)),
      sparkplug_(kDecodedBytesMax) {}

// The password is read each time, so that a new one needs no restart.
Result<void> Database::connect() {
  std::string password;
  if (!settings_.database_password_file.empty()) {
    auto line = read_first_line(settings_.database_password_file, kSinkServiceUser);
    if (!line) return failure("database.password_file: " + line.error().text);
    password = std::move(*line);
  }
  return connection_.open(settings_.database, password);
}

// The server may have restarted or become a standby since the last statement. In that case, retry
// without waiting.
SqlResponse Database::execute(const std::string& statement, const ColumnArrays& parameters) {
  if (connection_.is_open()) {
    SqlResponse response = connection_.run(statement, parameters);
    if (connection_.is_open()) return response;
  }
  if (const auto connected = connect(); !connected)
    return {{Insertion::Kind::failed, connected.error().text}};
  return connection_.run(statement, parameters);
}

Result<bool> Database::exists(const std::string& table) {
  const SqlResponse found =
      execute("SELECT WHERE to_regclass($1) IS NOT NULL", {quoted_table(table)});
  if (!found.ok()) return failure(found.outcome.with_advice());
  return found.outcome.rows > 0;
}

Result<void> Database::create_if_missing(const std::string& table, const std::string& statement) {
  const auto found = exists(table);
  if (!found) return failure(found.error().text);
  if (*found) return {};
  const SqlResponse made = connection_.run(statement);
  // Another sink may have created the table in the meantime.
  if (made.ok() || exists(table).value_or(false)) return {};
  return failure("the table {} cannot be created: {}", table, made.outcome.with_advice());
}

Result<void> Database::check(CommitWatch& watch) {
  if (auto found = create_if_missing(settings_.table, create_statement(settings_.table)); !found)
    return found;
  const Insertion tried = insert({}, watch);
  ready_ = tried.kind == Insertion::Kind::done;
  return ready_ ? Result<void>() : failure(tried.with_advice());
}

StoredRows Database::write(std::span<SinkRow> rows, CommitWatch& watch) {
  if (!ready_ || rows.empty())
    if (const auto checked = check(watch); !checked) return {checked.error().text, 0, {}};
  const SinkTables tables{[&](std::span<const SinkRow> part) { return insert(part, watch); },
                          [this](std::int64_t time_ms) { return probe(time_ms); },
                          [this](const RefusedRows& refused) { return keep(refused); }};
  const Result<void> decoded = decode_sparkplug(rows);
  StoredRows all =
      decoded ? store_rows(rows, tables, failures_) : StoredRows{decoded.error().text, 0, {}};
  ready_ = all.failure.empty();
  if (!ready_) ++failures_;
  // A batch that is repeated must begin with the births that came before it.
  if (!ready_ || sparkplug_.memory() > kBirthsBytesMax) forget_births();
  if (!all.refused.empty() || std::chrono::steady_clock::now() >= count_due_) count_refused();
  return all;
}

Result<void> Database::decode_sparkplug(std::span<SinkRow> rows) {
  for (SinkRow& row : rows) {
    if (row.value || !row.json.empty()) continue;
    const Result<Json> decoded =
        sparkplug_.decode(row.topic, row.payload, false,
                          [&](const std::string& topic) { return find_birth(topic, row.time_ms); });
    if (!decoded) return failure(decoded.error().text);
    if (!decoded->is_null()) set_sparkplug_values(row, *decoded);
  }
  return {};
}

// A table that cannot be searched must not stop the sink, which may have used it for years. The
// metrics then visibly lack their names.
Result<std::string> Database::find_birth(const std::string& topic, std::int64_t time_ms) {
  const SqlResponse found =
      execute(last_payload_statement(settings_.table),
              {topic, std::string(kCertificatePrefix) + topic, std::to_string(time_ms)});
  if (!connection_.is_open()) return failure(found.outcome.with_advice());
  if (!found.ok())
    sink_warn(fmt::format("The birth '{}' cannot be looked up, so its metrics lack their names: {}",
                          excerpt(topic), found.outcome.reason));
  return decode_base64(found.text).value_or("");
}

// Keeps the previous count after an error.
void Database::count_refused() {
  if (!connection_.is_open()) return;
  count_due_ = std::chrono::steady_clock::now() + 2s;
  const auto found = exists(refused_table_);
  if (found && !*found) refused_count_ = 0;
  if (!found || !*found) return;
  const std::string query =
      fmt::format("SELECT count(*) FROM (SELECT FROM {} LIMIT {}) AS first_rows",
                  quoted_table(refused_table_), kCountMax);
  if (const SqlResponse counted = connection_.run(query); counted.ok())
    refused_count_ = static_cast<std::uint64_t>(counted.values.at(0));
}

Insertion Database::insert(std::span<const SinkRow> rows, CommitWatch& watch) {
  const auto newest = std::ranges::max_element(rows, {}, &SinkRow::id);
  const RowKey offered = rows.empty() ? RowKey() : key_of(*newest);
  ColumnArrays parameters = make_columns(rows);
  append_key(parameters, watch.row());
  append_key(parameters, offered);
  const SqlResponse response = execute(insert_, parameters);
  if (!response.ok()) return response.outcome;
  const Commit commit = read_commit(response.values, offered);
  watch.observe(commit);
  return {Insertion::Kind::done, {}, commit.rows};
}

Insertion Database::probe(std::int64_t time_ms) {
  const SqlResponse probed = execute(probe_statement(settings_.table, time_ms), {});
  if (!connection_.is_open()) return probed.outcome;
  if (const SqlResponse ended = connection_.run("ROLLBACK"); !ended.ok()) {
    // Later rows must not join the open transaction: they would be acknowledged without a commit.
    connection_.close();
    return {Insertion::Kind::failed, ended.outcome.reason};
  }
  // The copy may violate a unique key.
  if (probed.state == "23505" || probed.state == "23P01") return {Insertion::Kind::done, {}, 1};
  return probed.outcome;
}

Insertion Database::keep(const RefusedRows& refused) {
  const auto found = create_if_missing(refused_table_, create_refused_statement(refused_table_));
  if (!found) return {Insertion::Kind::failed, found.error().text};
  return execute(keep_statement(refused_table_), make_columns(refused)).outcome;
}

}  // namespace tandemq
