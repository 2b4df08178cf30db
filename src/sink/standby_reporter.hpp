// StandbyReporter: tells a standby on this machine why the sink could not work after a failover, so
// that `tandemqctl problems` shows standby_sink on both nodes. A primary and a single broker do not
// listen. base/os/standby_report.hpp has the protocol. Owned by the sink; the thread of its
// io_context.
#pragma once

#include "base/os/standby_report.hpp"

#include <cstdint>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class StandbyReporter {
 public:
  // `broker_port` is the TCP port of the listener that the sink connects to.
  StandbyReporter(asio::io_context& io, std::uint16_t broker_port, std::string client_id);

  // Sends the problem at once if it has changed, and repeats it until the next change. It is a
  // clause of up to 512 bytes without a final period. An empty one ends the problem.
  void set(std::string problem);

 private:
  void send();

  const std::uint16_t broker_port_;
  StandbyReport report_;
  asio::steady_timer repeat_timer_;
};

}  // namespace tandemq
