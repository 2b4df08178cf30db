#include "daemon/node/supervisor.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <cstdlib>

#include <systemd/sd-daemon.h>

namespace tandemq {
namespace {

// The watchdog's timeout while the node reloads its data for a new role.
constexpr Microseconds kRestartMax = 5min;

// A failure means that systemd does not listen, which does not matter to the broker.
void notify(const std::string& state) {
  static_cast<void>(::sd_notify(0, state.c_str()));
}

}  // namespace

Supervisor::Supervisor(asio::io_context& io) : timer_(io) {
  std::uint64_t limit_us = 0;
  if (::sd_watchdog_enabled(0, &limit_us) > 0) limit_ = Microseconds(limit_us);
}

void Supervisor::report_progress(const std::string& status) {
  notify("EXTEND_TIMEOUT_USEC=60000000\nSTATUS=" + status);
}

// See ExecStopPost in tandemq.service.
std::string Supervisor::last_exit() {
  const char* const directories = std::getenv("RUNTIME_DIRECTORY");
  for (const std::string& directory : split_words(directories != nullptr ? directories : "", ":"))
    if (const auto text = read_file(directory + "/last-exit")) return std::string(trim(*text));
  return {};
}

void Supervisor::ready(const std::string& status) {
  notify(fmt::format("READY=1\nSTATUS={}{}", status,
                     limit_.count() == 0 ? "" : fmt::format("\nWATCHDOG_USEC={}", limit_.count())));
  feed_watchdog();
}

void Supervisor::restarting() {
  notify("STATUS=restarting with its new role");
  if (limit_.count() > 0) notify(fmt::format("WATCHDOG_USEC={}", kRestartMax.count()));
}

void Supervisor::reloading() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  notify(fmt::format("RELOADING=1\nMONOTONIC_USEC={}", now / 1us));
}

void Supervisor::stopping() {
  notify("STOPPING=1");
}

void Supervisor::feed_watchdog() {
  if (limit_.count() == 0) return;
  notify("WATCHDOG=1");
  timer_.expires_after(limit_ / 3);  // Tolerates two late notifications.
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) feed_watchdog();
  });
}

}  // namespace tandemq
