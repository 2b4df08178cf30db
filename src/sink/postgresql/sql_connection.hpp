// SqlConnection is a libpq connection to the server that accepts writes. The connection closes
// itself when that server is lost or becomes read-only, so that the next open() finds the new
// primary. All calls block. Owned by a Database, and used on its thread.
#pragma once

#include "base/result.hpp"
#include "sink/postgresql/sink_store.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

struct pg_conn;

namespace tandemq {

struct SqlResponse {
  Insertion outcome;                   // Its `rows` is the number of rows in the result.
  std::string state{};                 // The SQLSTATE of an error.
  std::vector<std::int64_t> values{};  // The first row, with 0 for any value that is no integer.
  std::string text{};                  // The first value of that row as text.

  [[nodiscard]] bool ok() const { return outcome.kind == Insertion::Kind::done; }
};

class SqlConnection {
 public:
  using Options = std::vector<std::pair<std::string, std::string>>;  // Keywords of libpq.

  SqlConnection() = default;
  SqlConnection(const SqlConnection&) = delete;
  SqlConnection& operator=(const SqlConnection&) = delete;

  // Connects to the first host of the connection string that accepts writes. The error has the
  // reason for each host.
  Result<void> open(const std::string& database, const std::string& password);
  void close() { connection_ = nullptr; }
  [[nodiscard]] bool is_open() const { return connection_ != nullptr; }

  // Runs one statement with binary parameters, or several without any. Needs is_open(). A commit
  // that has stopped waiting for a synchronous standby counts as failed.
  SqlResponse run(const std::string& sql, std::span<const std::string> parameters = {});

 private:
  struct Close {
    void operator()(pg_conn* connection) const;
  };

  void dial(const Options& options);
  // Closes the connection and returns the reason, unless its server accepts writes.
  Result<void> require_writable();
  void leave_read_only_server();

  std::unique_ptr<pg_conn, Close> connection_;  // Null while closed.
  bool unreplicated_ = false;  // Whether the last commit has stopped waiting for the standby.
};

}  // namespace tandemq
