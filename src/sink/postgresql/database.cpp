#include "sink/postgresql/database.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "config/text_files.hpp"
#include "sink/postgresql/sink_errors.hpp"

#include <array>
#include <utility>
#include <vector>

#include <libpq-fe.h>

namespace tandemq {
namespace {

using QueryResult = CPtr<PGresult, PQclear>;

// Joins a libpq message into one line. Some end with a newline, and some have a hint on a second.
std::string one_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  for (char& letter : text)
    if (letter == '\n' || letter == '\t') letter = ' ';
  return text;
}

std::string_view field(const QueryResult& response, int name) {
  const char* const text = PQresultErrorField(response.get(), name);
  return text == nullptr ? std::string_view() : std::string_view(text);
}

Insertion classify_error(const QueryResult& response, PGconn* connection) {
  const std::string text = one_line(PQerrorMessage(connection));
  const std::string_view primary = field(response, PG_DIAG_MESSAGE_PRIMARY);
  const bool lost = PQstatus(connection) != CONNECTION_OK;
  return classify_error(DatabaseError{lost ? std::string_view() : field(response, PG_DIAG_SQLSTATE),
                                      primary.empty() ? std::string_view(text) : primary,
                                      !field(response, PG_DIAG_CONSTRAINT_NAME).empty()});
}

}  // namespace

void Database::Close::operator()(pg_conn* connection) const {
  PQfinish(connection);
}

Database::Database(const PostgresqlSettings& settings)
    : settings_(settings),
      insert_(insert_statement(settings.table)),
      refused_table_(refused_table(settings.table)) {}

// The password is read each time, so that a new one needs no restart.
Result<void> Database::connect() {
  std::string password;
  if (!settings_.database_password_file.empty()) {
    auto line = read_first_line(settings_.database_password_file, kSinkServiceUser);
    if (!line) return failure("database.password_file: " + line.error().text);
    password = std::move(*line);
  }
  // The keys before dbname are defaults, which the connection string can override.
  const std::array<const char*, 9> keys = {
      "fallback_application_name", "connect_timeout",  "keepalives_idle",
      "keepalives_interval",       "tcp_user_timeout", "dbname",
      "client_encoding",           "password",         nullptr};
  const char* const dbname = settings_.database.c_str();
  const char* const secret = password.empty() ? nullptr : password.c_str();
  const std::array<const char*, 9> values = {
      "tandemq-sink-postgresql", "10", "30", "10", "60000", dbname, "UTF8", secret, nullptr};
  connection_.reset(PQconnectdbParams(keys.data(), values.data(), 1));
  if (PQstatus(connection_.get()) == CONNECTION_OK) {
    // Keep notices, such as "table already exists", out of the log.
    PQsetNoticeProcessor(
        connection_.get(), [](void*, const char*) {}, nullptr);
    return {};
  }
  std::string reason = one_line(PQerrorMessage(connection_.get()));
  connection_ = nullptr;
  return failure(std::move(reason));
}

void Database::close_if_lost() {
  if (PQstatus(connection_.get()) != CONNECTION_OK) connection_ = nullptr;
}

Result<bool> Database::exists(const std::string& table) {
  const std::string name = quoted_table(table);
  const char* const value = name.c_str();
  const QueryResult found(PQexecParams(connection_.get(), "SELECT to_regclass($1)", 1, nullptr,
                                       &value, nullptr, nullptr, 0));
  if (PQresultStatus(found.get()) == PGRES_TUPLES_OK) return PQgetisnull(found.get(), 0, 0) == 0;
  std::string reason = classify_error(found, connection_.get()).with_advice();
  close_if_lost();
  return failure(std::move(reason));
}

Result<void> Database::create_if_missing(const std::string& table, const std::string& statement) {
  const auto found = exists(table);
  if (!found) return failure(found.error().text);
  if (*found) return {};
  const QueryResult made(PQexec(connection_.get(), statement.c_str()));
  if (PQresultStatus(made.get()) == PGRES_COMMAND_OK) return {};
  const std::string reason = classify_error(made, connection_.get()).with_advice();
  close_if_lost();
  return failure("the table {} cannot be created: {}", table, reason);
}

Result<void> Database::check() {
  if (!connection_)
    if (auto connected = connect(); !connected) return connected;
  if (auto found = create_if_missing(settings_.table, create_statement(settings_.table)); !found)
    return found;
  const Insertion tried = insert({});
  ready_ = tried.kind == Insertion::Kind::done;
  return ready_ ? Result<void>() : failure(tried.with_advice());
}

StoredRows Database::write(std::span<SinkRow> rows) {
  if (!ready_ || rows.empty())
    if (const auto checked = check(); !checked) return {checked.error().text, 0, {}};
  const SinkTables tables{[this](std::span<const SinkRow> part) { return insert(part); },
                          [this](std::int64_t time_ms) { return probe(time_ms); },
                          [this](const RefusedRows& refused) { return keep(refused); }};
  StoredRows all = store_rows(rows, tables, failures_);
  ready_ = all.failure.empty();
  if (!ready_) ++failures_;
  if (!all.refused.empty() || std::chrono::steady_clock::now() >= count_due_) count_refused();
  return all;
}

// Keeps the previous count after an error.
void Database::count_refused() {
  if (!connection_) return;
  count_due_ = std::chrono::steady_clock::now() + 2s;
  const auto found = exists(refused_table_);
  if (found && !*found) refused_count_ = 0;
  if (!found || !*found) return;
  const std::string query =
      fmt::format("SELECT count(*) FROM (SELECT FROM {} LIMIT {}) AS first_rows",
                  quoted_table(refused_table_), kCountMax);
  const QueryResult counted(PQexec(connection_.get(), query.c_str()));
  if (PQresultStatus(counted.get()) == PGRES_TUPLES_OK)
    refused_count_ = parse_number<std::uint64_t>(PQgetvalue(counted.get(), 0, 0)).value_or(0);
  close_if_lost();
}

// The server may have restarted since the last insert. In that case, retry without waiting.
Insertion Database::insert(std::span<const SinkRow> rows) {
  const ColumnArrays columns = make_columns(rows);
  const bool was_connected = connection_ != nullptr;
  Insertion result = execute(insert_, columns);
  return was_connected && !connection_ ? execute(insert_, columns) : result;
}

// store_rows() calls probe() and keep() only while the connection is open.
Insertion Database::probe(std::int64_t time_ms) {
  const QueryResult response(
      PQexec(connection_.get(), probe_statement(settings_.table, time_ms).c_str()));
  Insertion result{Insertion::Kind::done, {}, 1};
  const std::string_view state = field(response, PG_DIAG_SQLSTATE);
  if (PQresultStatus(response.get()) == PGRES_TUPLES_OK) {
    result.rows = static_cast<std::uint64_t>(PQntuples(response.get()));
  } else if (state != "23505" && state != "23P01") {  // The copy may violate a unique key.
    result = classify_error(response, connection_.get());
  }
  const QueryResult ended(PQexec(connection_.get(), "ROLLBACK"));
  if (PQresultStatus(ended.get()) == PGRES_COMMAND_OK) return result;
  // Later rows must not join the open transaction: they would be acknowledged without a commit.
  if (result.kind != Insertion::Kind::failed)
    result = {Insertion::Kind::failed, classify_error(ended, connection_.get()).reason};
  connection_ = nullptr;
  return result;
}

Insertion Database::keep(const RefusedRows& refused) {
  const auto found = create_if_missing(refused_table_, create_refused_statement(refused_table_));
  if (!found) return {Insertion::Kind::failed, found.error().text};
  return execute(keep_statement(refused_table_), make_columns(refused));
}

Insertion Database::execute(const std::string& statement, const ColumnArrays& columns) {
  if (!connection_)
    if (const auto connected = connect(); !connected)
      return {Insertion::Kind::failed, connected.error().text, 0};
  std::vector<const char*> values;
  std::vector<int> sizes;
  for (const std::string& column : columns) {
    values.push_back(column.data());
    sizes.push_back(static_cast<int>(column.size()));
  }
  const std::vector<int> formats(columns.size(), 1);  // Binary.
  const QueryResult response(PQexecParams(connection_.get(), statement.c_str(),
                                          static_cast<int>(columns.size()), nullptr, values.data(),
                                          sizes.data(), formats.data(), 0));
  if (PQresultStatus(response.get()) == PGRES_COMMAND_OK)
    return {Insertion::Kind::done,
            {},
            parse_number<std::uint64_t>(PQcmdTuples(response.get())).value_or(0)};
  Insertion result = classify_error(response, connection_.get());
  close_if_lost();
  return result;
}

}  // namespace tandemq
