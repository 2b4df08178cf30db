// Supervisor: reports to systemd the state of the service, and that its core thread is running, as
// often as WatchdogSec of the unit asks. Says nothing when it was not systemd that started us.
// Owned by node; core thread.
#pragma once

#include "base/time.hpp"

#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Supervisor {
 public:
  explicit Supervisor(asio::io_context& io);

  // Before there is a loop: the start goes on, and needs more time.
  static void report_progress(const std::string& status);
  void ready(const std::string& status);
  void reloading();  // Until ready() is called again.
  // The node ends and the process goes on with the next one, whose ready() follows. The core thread
  // does not answer the watchdog until then.
  void restarting();
  void stopping();  // The process ends: systemd kills one that does not.

 private:
  void feed_watchdog();

  asio::steady_timer timer_;
  Microseconds limit_{};  // Of the watchdog; zero: there is none.
};

}  // namespace tandemq
