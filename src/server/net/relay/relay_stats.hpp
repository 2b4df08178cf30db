// RelayStats: the state of the relay on this node, for status, health and metrics. Plain values;
// any thread.
#pragma once

#include <cstdint>
#include <string>

namespace tandemq {

// The connections to replication.listen that a RelayAcceptor has refused.
struct RelayRefusals {
  std::uint64_t unproved = 0;     // No valid header came in time.
  std::uint64_t no_listener = 0;  // This node has no listener with the same rules.
};

struct RelayStats {
  // The reason why this standby cannot pass clients on, as a clause; empty if it can.
  std::string problem;
  std::uint64_t connections = 0;  // The clients that are connected through this node now.
  std::uint64_t passed = 0;       // The clients that the primary has accepted.
  std::uint64_t failed = 0;       // The clients that were closed because the primary did not.
  std::uint64_t over_limit = 0;   // The clients that were closed because the relay was full.
  RelayRefusals refusals;
};

}  // namespace tandemq
