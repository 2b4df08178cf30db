// tandemq-sink-postgresql copies messages to a PostgreSQL table. A unique key in the table discards
// those that the broker sends twice.
//
// SinkService receives rows from the broker, writes them in batches, and acknowledges them after
// the commit. Owned by main(), and used on the thread of its io_context. The database has its own
// thread, because libpq blocks.
//
// Before each acknowledgement, the broker gets the position of the CommitWatch. The sink of either
// node can therefore notice that the database has lost an acknowledged row.
#pragma once

#include "base/os/worker_thread.hpp"
#include "base/time.hpp"
#include "sink/postgresql/database.hpp"
#include "sink/postgresql/postgresql_settings.hpp"
#include "sink/sink_link.hpp"
#include "sink/sink_queue.hpp"
#include "sink/standby_reporter.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class SinkService {
 public:
  SinkService(asio::io_context& io, const PostgresqlSettings& settings);

  void start();

 private:
  // The state that ends with the connection to the broker.
  struct BrokerSession {
    CommitWatch watch;
    std::string position{};     // The last position that the broker has received.
    bool has_written = false;   // Whether a write has begun with this watch.
    bool position_due = false;  // Whether to store the position even without an acknowledgement.
    bool storing = false;       // Whether the PUBACK of the position is outstanding.
    std::vector<std::uint16_t> written{};  // The packet ids that wait for the next position.
  };

  void join_session();
  void write_next_batch();
  void write(std::vector<SinkMessage>&& batch);
  void on_write_done(std::vector<SinkMessage>&& batch, const StoredRows& result,
                     std::uint64_t refused_count);
  void update_watch(CommitWatch&& watch);
  void acknowledge();
  void set_refused_count(std::uint64_t count);
  [[nodiscard]] Milliseconds poll_interval() const;
  void set_database_state(const std::string& reason);
  void schedule_poll(Milliseconds pause);
  void log_broker_state();
  void update_status();

  asio::io_context& io_;
  const PostgresqlSettings settings_;
  Database database_;  // Only the worker thread uses it.
  SinkQueue queue_;
  SinkLink link_;
  std::optional<BrokerSession> session_;
  StandbyReporter standby_reporter_;
  asio::steady_timer poll_timer_;  // Expires when the database is next checked or retried.
  asio::steady_timer slow_timer_;  // Expires when a write takes too long.
  asio::steady_timer pace_timer_;  // Until it expires, only a full batch may start.
  bool writing_ = false;           // Whether the database thread is busy.
  // Why writing fails; empty if it works, and unset before the first attempt.
  std::optional<std::string> database_error_;
  Milliseconds pause_{};    // The delay before the next retry.
  std::uint64_t rows_ = 0;  // The number of rows written since startup.
  std::string refused_;  // A report of the refused rows' count and table; empty if there are none.
  std::string status_;
  WorkerThread worker_;  // The last member, so that it stops first.
};

}  // namespace tandemq
