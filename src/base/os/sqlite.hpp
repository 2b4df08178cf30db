// Sqlite is a connection to an SQLite file, and SqliteRows the result of one statement. The error
// of a connection is sticky: after the first one, statements do nothing and return no rows. So a
// caller can run a whole transaction and check once, and a failed transaction is never committed.
// The calls block on the disk; one thread at a time.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <variant>

struct sqlite3;
struct sqlite3_stmt;

namespace tandemq {

// The value of a parameter: NULL, an integer below 2^63, or a blob.
using SqliteValue = std::variant<std::monostate, std::int64_t, std::uint64_t, ByteView>;
using SqliteValues = std::initializer_list<SqliteValue>;

class Sqlite {
 public:
  enum class Mode : std::uint8_t { read, write };  // `write` creates a missing file.

  Sqlite(const std::string& path, Mode mode);
  ~Sqlite();  // Rolls back an open transaction.
  Sqlite(const Sqlite&) = delete;
  Sqlite& operator=(const Sqlite&) = delete;

  // Runs the statement. Returns the number in the first column of its last row, or else 0.
  std::uint64_t run(std::string_view statement, SqliteValues values = {});
  void fail(std::string text, Error::Cause cause);  // Keeps an earlier error.
  // The cause of an error is `damage` if the content of the file is at fault, or else `system`.
  [[nodiscard]] const Result<void>& status() const { return status_; }

 private:
  friend class SqliteRows;
  void check(int code);

  sqlite3* connection_ = nullptr;
  std::map<std::string, sqlite3_stmt*, std::less<>> prepared_;
  Result<void> status_;
};

// Only one object at a time may exist for each statement text of a connection.
class SqliteRows {
 public:
  SqliteRows(Sqlite& database, std::string_view statement, SqliteValues values = {});
  ~SqliteRows();
  SqliteRows(const SqliteRows&) = delete;
  SqliteRows& operator=(const SqliteRows&) = delete;

  bool next();  // Moves to the next row. Returns false at the end, or after an error.
  template <class Number>
  [[nodiscard]] Number number(int column) const {
    return static_cast<Number>(integer(column));
  }
  [[nodiscard]] ByteView bytes(int column) const;  // The bytes are valid until the next row.
  [[nodiscard]] bool is_number(int column) const;

 private:
  [[nodiscard]] std::int64_t integer(int column) const;

  Sqlite& database_;
  sqlite3_stmt* statement_ = nullptr;
};

}  // namespace tandemq
