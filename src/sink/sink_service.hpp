// SinkService: the whole sink: rows come from the broker, go to the database in batches, and are
// acknowledged when they are there. The database has a thread of its own, because libpq waits.
// Owned by main(); the thread of its io_context.
#pragma once

#include "base/time.hpp"
#include "os/worker_thread.hpp"
#include "sink/database.hpp"
#include "sink/sink_link.hpp"
#include "sink/sink_queue.hpp"
#include "sink/sink_settings.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class SinkService {
 public:
  struct Callbacks {
    std::function<void(const std::string&)> inform;  // Sentences for the log.
    std::function<void(const std::string&)> warn;
    std::function<void(const std::string&)> set_status;  // A line for `systemctl status`.
  };

  SinkService(asio::io_context& io, const SinkSettings& settings, Callbacks callbacks);

  void start();

 private:
  void write_next_batch();
  void write(std::vector<SinkRow>&& batch);
  void on_write_done(std::vector<SinkRow>&& batch, const StoredRows& result,
                     std::uint64_t refused_count);
  void set_refused_count(std::uint64_t count);
  [[nodiscard]] Milliseconds poll_interval() const;
  void set_database_state(const std::string& reason);
  void schedule_poll(Milliseconds pause);
  void log_broker_state();
  void update_status();

  asio::io_context& io_;
  const SinkSettings settings_;
  const Callbacks callbacks_;
  Database database_;  // Only the worker thread uses it.
  SinkQueue queue_;
  SinkLink link_;
  asio::steady_timer poll_timer_;              // Of the next look at the database.
  asio::steady_timer slow_timer_;              // Expires when a write takes too long.
  asio::steady_timer pace_timer_;              // Until it expires, only a full batch begins.
  bool writing_ = false;                       // The thread is busy.
  std::optional<std::string> database_error_;  // It takes nothing; empty: it does. None: not known.
  Milliseconds pause_{};                       // Before the next try.
  std::uint64_t rows_ = 0;                     // Written since the start.
  std::string refused_;  // How many refused rows are kept, and where; empty: none.
  std::string status_;
  WorkerThread worker_;  // Last: it ends first.
};

}  // namespace tandemq
