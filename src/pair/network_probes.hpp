// NetworkProbes: what shows a node, beside the replication link, whether the other node is gone or
// the network is: the heartbeats of the second path, and the answers of failover.gateway. Each is
// optional. The PairController judges them.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "failover/pair_controller.hpp"
#include "failover/probes/gateway_probe.hpp"
#include "failover/probes/heartbeat_socket.hpp"
#include "pair/node_parts.hpp"
#include "pair/node_status.hpp"

#include <memory>

namespace tandemq {

class PairService;

class NetworkProbes {
 public:
  NetworkProbes(const NodeParts& node, const failover::PairController& controller,
                PairService& pair)
      : node_(node), controller_(controller), pair_(pair) {}

  // `silent_after`: see failover::Settings. The error is for the operator.
  Result<void> start(Milliseconds silent_after);
  void stop();
  void reload();    // The secrets have changed.
  void announce();  // See HeartbeatSocket.

  void add_to(failover::PairView& view) const;
  void add_to(FailoverStatus& status) const;

 private:
  Result<void> open_second_path();
  void on_heartbeat();

  const NodeParts& node_;
  const failover::PairController& controller_;
  PairService& pair_;
  std::unique_ptr<HeartbeatSocket> second_path_;  // Null: no heartbeat.listen.
  std::unique_ptr<GatewayProbe> gateways_;        // Null: no failover.gateway.
};

}  // namespace tandemq
