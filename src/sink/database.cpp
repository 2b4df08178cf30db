#include "sink/database.hpp"

#include "config/text_files.hpp"
#include "sink/sink_columns.hpp"
#include "sink/sink_errors.hpp"

#include <array>
#include <cstdlib>
#include <utility>

#include <postgresql/libpq-fe.h>

namespace tandemq {
namespace {

struct Clear {
  void operator()(PGresult* result) const { PQclear(result); }
};
using Answer = std::unique_ptr<PGresult, Clear>;

// On one line: libpq ends some texts with a new line, and begins others with a hint.
std::string one_line(std::string text) {
  while (!text.empty() && text.back() == '\n') text.pop_back();
  for (char& letter : text)
    if (letter == '\n' || letter == '\t') letter = ' ';
  return text;
}

std::string_view field(const Answer& answer, int name) {
  const char* const text = PQresultErrorField(answer.get(), name);
  return text == nullptr ? std::string_view() : std::string_view(text);
}

Insertion judge(const Answer& answer, PGconn* connection) {
  const std::string text = one_line(PQerrorMessage(connection));
  const std::string_view primary = field(answer, PG_DIAG_MESSAGE_PRIMARY);
  const bool lost = PQstatus(connection) != CONNECTION_OK;
  return judge(DatabaseError{lost ? std::string_view() : field(answer, PG_DIAG_SQLSTATE),
                             primary.empty() ? std::string_view(text) : primary,
                             !field(answer, PG_DIAG_CONSTRAINT_NAME).empty()});
}

}  // namespace

void Database::Close::operator()(pg_conn* connection) const {
  PQfinish(connection);
}

Database::Database(const SinkSettings& settings)
    : settings_(settings), insert_(insert_statement(settings.table)) {}

// The password is read each time, so that a new one needs no restart.
Result<void> Database::connect() {
  std::string password;
  if (!settings_.database_password_file.empty()) {
    auto line = read_first_line(settings_.database_password_file, kSinkServiceUser);
    if (!line) return failure("database.password_file: " + line.error().text);
    password = std::move(*line);
  }
  // Those before dbname are defaults, which the connection string may change.
  const std::array<const char*, 9> keys = {
      "fallback_application_name", "connect_timeout",  "keepalives_idle",
      "keepalives_interval",       "tcp_user_timeout", "dbname",
      "client_encoding",           "password",         nullptr};
  const std::array<const char*, 9> values = {"tandemq-sink-postgresql",
                                             "10",
                                             "30",
                                             "10",
                                             "60000",
                                             settings_.database.c_str(),
                                             "UTF8",
                                             password.empty() ? nullptr : password.c_str(),
                                             nullptr};
  connection_.reset(PQconnectdbParams(keys.data(), values.data(), 1));
  if (PQstatus(connection_.get()) == CONNECTION_OK) {
    // Notices, such as of a table that exists, are not for the log.
    PQsetNoticeProcessor(
        connection_.get(), [](void*, const char*) {}, nullptr);
    return {};
  }
  std::string why = one_line(PQerrorMessage(connection_.get()));
  connection_ = nullptr;
  return failure(std::move(why));
}

Result<void> Database::find_table() {
  const std::string name = quoted_table(settings_.table);
  const char* const value = name.c_str();
  const Answer found(PQexecParams(connection_.get(), "SELECT to_regclass($1)", 1, nullptr, &value,
                                  nullptr, nullptr, 0));
  if (PQresultStatus(found.get()) != PGRES_TUPLES_OK)
    return failure(judge(found, connection_.get()).why);
  if (PQgetisnull(found.get(), 0, 0) == 0) return {};
  const Answer made(PQexec(connection_.get(), create_statement(settings_.table).c_str()));
  if (PQresultStatus(made.get()) == PGRES_COMMAND_OK) return {};
  return failure("the table " + settings_.table +
                 " cannot be created: " + judge(made, connection_.get()).why);
}

Result<void> Database::check() {
  if (!connection_)
    if (auto connected = connect(); !connected) return connected;
  if (auto found = find_table(); !found) {
    if (PQstatus(connection_.get()) != CONNECTION_OK) connection_ = nullptr;
    return found;
  }
  const Insertion tried = insert({});
  ready_ = tried.kind == Insertion::Kind::done;
  return tried.kind == Insertion::Kind::done ? Result<void>() : failure(tried.why);
}

StoredRows Database::write(std::span<SinkRow> rows) {
  if (!ready_ || rows.empty())
    if (const auto checked = check(); !checked) return {checked.error().text, 0, {}};
  StoredRows all = store_rows(rows, [this](std::span<const SinkRow> part) { return insert(part); });
  ready_ = all.failure.empty();
  return all;
}

// The server may have restarted since the last insert. In that case, retry without waiting.
Insertion Database::insert(std::span<const SinkRow> rows) {
  const bool was_connected = connection_ != nullptr;
  Insertion result = insert_once(rows);
  return was_connected && !connection_ ? insert_once(rows) : result;
}

Insertion Database::insert_once(std::span<const SinkRow> rows) {
  if (!connection_)
    if (const auto connected = connect(); !connected)
      return {Insertion::Kind::failed, connected.error().text, 0};
  const ColumnArrays columns = make_columns(rows);
  std::array<const char*, kSinkColumns> values{};
  std::array<int, kSinkColumns> sizes{};
  std::array<int, kSinkColumns> formats{};
  for (std::size_t i = 0; i < kSinkColumns; ++i) {
    values[i] = columns[i].data();
    sizes[i] = static_cast<int>(columns[i].size());
    formats[i] = 1;  // Binary.
  }
  const Answer answer(PQexecParams(connection_.get(), insert_.c_str(), kSinkColumns, nullptr,
                                   values.data(), sizes.data(), formats.data(), 0));
  if (PQresultStatus(answer.get()) == PGRES_COMMAND_OK)
    return {Insertion::Kind::done, {}, std::strtoull(PQcmdTuples(answer.get()), nullptr, 10)};
  Insertion result = judge(answer, connection_.get());
  if (PQstatus(connection_.get()) != CONNECTION_OK) connection_ = nullptr;
  return result;
}

}  // namespace tandemq
