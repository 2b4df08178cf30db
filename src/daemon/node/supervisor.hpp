// Supervisor: reports the service's state to systemd, and feeds its watchdog from the core thread.
// It does nothing unless systemd started the process. Owned by Node; core thread.
#pragma once

#include "base/time.hpp"

#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Supervisor {
 public:
  explicit Supervisor(asio::io_context& io);

  // Reports progress during startup, and extends systemd's start timeout to 60 s from now.
  static void report_progress(const std::string& status);
  // Returns how the service's last process in this boot ended, such as "oom-kill KILL", or "".
  static std::string last_exit();
  // Reports readiness with a status line, and starts feeding the watchdog.
  void ready(const std::string& status);
  void reloading();  // Reports a reload, which the next ready() ends.
  // Extends the watchdog to 5 minutes while serve() builds the next Node, whose ready() resets it.
  void restarting();
  void stopping();  // Reports that the process is about to exit.

 private:
  void feed_watchdog();

  asio::steady_timer timer_;
  Microseconds limit_{};  // The watchdog's timeout, or zero without one.
};

}  // namespace tandemq
