#include "base/os/sqlite.hpp"

#include <utility>

#include <sqlite3.h>

namespace tandemq {
namespace {

int bind_sqlite_value(sqlite3_stmt* statement, int index, const SqliteValue& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value))
    return sqlite3_bind_int64(statement, index, *number);
  if (const auto* number = std::get_if<std::uint64_t>(&value))
    return sqlite3_bind_int64(statement, index, static_cast<std::int64_t>(*number));
  if (const auto* bytes = std::get_if<ByteView>(&value))
    return sqlite3_bind_blob64(statement, index, bytes->data(), bytes->size(), SQLITE_TRANSIENT);
  return sqlite3_bind_null(statement, index);
}

}  // namespace

Sqlite::Sqlite(const std::string& path, Mode mode) {
  const int flags =
      mode == Mode::read ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
  const int code =
      sqlite3_open_v2(path.c_str(), &connection_, flags | SQLITE_OPEN_NOMUTEX, nullptr);
  if (code != SQLITE_OK) {
    fail(fmt::format("SQLite cannot open it: {}.", sqlite3_errstr(code)), Error::Cause::system);
    return;
  }
  // The schema comes from the file, and a view in place of a table could run an endless query.
  for (const int feature : {SQLITE_DBCONFIG_ENABLE_VIEW, SQLITE_DBCONFIG_TRUSTED_SCHEMA})
    sqlite3_db_config(connection_, feature, 0, nullptr);
}

Sqlite::~Sqlite() {
  for (const auto& [text, statement] : prepared_) sqlite3_finalize(statement);
  sqlite3_close(connection_);
}

std::uint64_t Sqlite::run(std::string_view statement, SqliteValues values) {
  std::uint64_t result = 0;
  SqliteRows rows(*this, statement, values);
  while (rows.next()) result = rows.number<std::uint64_t>(0);
  return result;
}

void Sqlite::fail(std::string text, Error::Cause cause) {
  if (status_) status_ = failure(std::move(text), cause);
}

void Sqlite::check(int code) {
  if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return;
  // Our statements are valid, so SQLITE_ERROR means that the file has another schema.
  const bool is_damage = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR ||
                         code == SQLITE_CONSTRAINT || code == SQLITE_TOOBIG;
  fail(fmt::format("SQLite reports: {}.", sqlite3_errmsg(connection_)),
       is_damage ? Error::Cause::damage : Error::Cause::system);
}

SqliteRows::SqliteRows(Sqlite& database, std::string_view statement, SqliteValues values)
    : database_(database) {
  if (!database.status_) return;
  if (const auto found = database.prepared_.find(statement); found != database.prepared_.end()) {
    statement_ = found->second;
  } else {
    database.check(sqlite3_prepare_v2(database.connection_, statement.data(),
                                      static_cast<int>(statement.size()), &statement_, nullptr));
    if (!database.status_) return;
    database.prepared_.emplace(statement, statement_);
  }
  int index = 0;
  for (const SqliteValue& value : values)
    database.check(bind_sqlite_value(statement_, ++index, value));
}

SqliteRows::~SqliteRows() {
  sqlite3_reset(statement_);
}

bool SqliteRows::next() {
  if (!database_.status_) return false;
  const int code = sqlite3_step(statement_);
  database_.check(code);
  return code == SQLITE_ROW;
}

std::int64_t SqliteRows::integer(int column) const {
  return sqlite3_column_int64(statement_, column);
}

ByteView SqliteRows::bytes(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  if (data == nullptr) return {};
  return {data, static_cast<std::size_t>(sqlite3_column_bytes(statement_, column))};
}

bool SqliteRows::is_number(int column) const {
  const int type = sqlite3_column_type(statement_, column);
  return type == SQLITE_INTEGER || type == SQLITE_FLOAT;
}

}  // namespace tandemq
