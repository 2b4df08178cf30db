// standby_report: the datagrams with which a sink tells a standby on its machine that it could not
// work after a failover. A standby accepts no MQTT connection, so they go to the abstract Unix
// socket @tandemq/sink/PORT, where PORT is that of the sink's listener. An abstract socket needs no
// file, so it also works between the containers of a pod. A datagram is the client id, a zero byte
// and the problem. No call blocks. Any thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace tandemq {

// A sink repeats its problem at this interval.
inline constexpr Seconds kStandbyReportInterval = 3s;

struct StandbyReport {
  std::string client_id;  // Cut to 160 bytes in transit.
  std::string problem;    // A clause, cut to 512 bytes in transit. An empty one ends the problem.
};

// Sends the report. It is lost if no standby listens, as beside a primary, or if its socket is
// full.
void send_standby_report(std::uint16_t port, const StandbyReport& report);

// Opens the socket for the reports about `port`. The error names the socket and the reason.
Result<Descriptor> open_standby_reports(std::uint16_t port);

struct ReceivedStandbyReport {
  // The sender's Unix user, from the kernel. Every user can send to an abstract socket.
  std::uint32_t uid = UINT32_MAX;
  StandbyReport report;
};
// Returns the next report from a socket of open_standby_reports(), or nothing if none waits.
std::optional<ReceivedStandbyReport> receive_standby_report(const Descriptor& socket);

}  // namespace tandemq
