// StandbySinks: receives the reports of the sinks beside a standby (base/os/standby_report.hpp),
// and keeps each problem for as long as its sink repeats it. Owned by Node; core thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/standby_report.hpp"
#include "base/time.hpp"
#include "config/listeners/listener_config.hpp"
#include "server/pair/node_status.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {

class StandbySinks {
 public:
  static constexpr std::size_t kProblemsMax = 16;
  static constexpr Seconds kForgottenAfter = 5 * kStandbyReportInterval;

  // `log` gets one line for each socket that cannot be opened, and for the first ignored report.
  explicit StandbySinks(std::function<void(const std::string&)> log) : log_(std::move(log)) {}

  // Opens a socket for the port of each TCP listener, reads the waiting reports, and forgets stale
  // ones. Never blocks. Call it about twice a second while the node is a standby.
  void poll(const std::vector<ListenerConfig>& listeners, Instant now);
  // Records a report if it comes from root, the broker's user or the user tandemq-sink.
  void on_report(ReceivedStandbyReport received, Instant now);
  // Closes the sockets and forgets all problems.
  void close();

  [[nodiscard]] SinkProblems problems() const;

 private:
  struct Reported {
    std::string problem;
    Instant at;
  };

  void open_sockets(const std::vector<ListenerConfig>& listeners);
  bool is_trusted(std::uint32_t uid, Instant now);

  const std::function<void(const std::string&)> log_;
  std::map<std::uint16_t, Descriptor> sockets_;  // By port; empty if opening has failed.
  std::map<std::string, Reported> reported_;     // By client id.
  std::optional<std::uint32_t> sink_uid_;
  Instant next_lookup_;  // The earliest time to read /etc/passwd again.
  bool has_logged_stranger_ = false;
};

}  // namespace tandemq
