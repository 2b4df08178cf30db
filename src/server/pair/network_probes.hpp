// NetworkProbes: collects evidence, apart from the replication link, on whether the peer or the
// network has failed: the heartbeats on the second path, and the responses of failover.gateway.
// Both are optional. The PairController evaluates them.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "failover/probes/gateway_probe.hpp"
#include "failover/probes/heartbeat_socket.hpp"
#include "server/pair/node_parts.hpp"
#include "server/pair/node_status.hpp"

#include <memory>

namespace tandemq {

class PairService;

class NetworkProbes {
 public:
  NetworkProbes(const NodeParts& node, const failover::PairController& controller,
                PairService& pair)
      : node_(node), controller_(controller), pair_(pair) {}

  // Starts the heartbeats and the pings to the gateways, each if it is configured. `silent_after`
  // is heartbeat.timeout_ms. Fails if a socket cannot be set up.
  Result<void> start(Milliseconds silent_after);
  void stop();
  // Applies the current secrets to the heartbeats.
  void reload();
  void announce();  // Sends a heartbeat at once if its content has changed.

  void add_to(failover::PairView& view) const;
  void add_to(FailoverStatus& status) const;

 private:
  Result<void> open_second_path();
  void on_heartbeat();

  const NodeParts& node_;
  const failover::PairController& controller_;
  PairService& pair_;
  std::unique_ptr<HeartbeatSocket> second_path_;  // Null without heartbeat.listen.
  std::unique_ptr<GatewayProbe> gateways_;        // Null without failover.gateway.
};

}  // namespace tandemq
