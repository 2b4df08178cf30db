// Database: the connection to PostgreSQL, by libpq. Each call waits for the answer, so it has a
// thread of its own. The next call restores a lost connection.
// Owned by a SinkService; used by its database thread alone.
#pragma once

#include "base/result.hpp"
#include "sink/sink_settings.hpp"
#include "sink/sink_store.hpp"

#include <memory>
#include <span>
#include <string>

struct pg_conn;

namespace tandemq {

class Database {
 public:
  explicit Database(const SinkSettings& settings);

  // Without rows it only looks whether it could write some.
  StoredRows write(std::span<SinkRow> rows);

 private:
  struct Close {
    void operator()(pg_conn* connection) const;
  };

  Result<void> connect();
  // Connects, creates the table if there is none, and tries an INSERT without rows: it finds a
  // column that is missing, and rights, before a message comes. The error is a clause.
  Result<void> check();
  Result<void> find_table();
  Insertion insert(std::span<const SinkRow> rows);
  Insertion insert_once(std::span<const SinkRow> rows);

  const SinkSettings& settings_;
  const std::string insert_;
  std::unique_ptr<pg_conn, Close> connection_;  // Null, or it was connected.
  bool ready_ = false;                          // The last INSERT has worked.
};

}  // namespace tandemq
