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

#include <functional>
#include <memory>

namespace tandemq {

class NetworkProbes {
 public:
  struct Callbacks {
    std::function<Beat()> about_us;
    // The other node has sent a heartbeat. True: it is the primary, it has asked this node to write
    // down that it is outdated, and that is on the disk now.
    std::function<bool()> notes;
    std::function<void()> look;  // After that; the answer to the other node leaves behind it.
  };

  NetworkProbes(const NodeParts& node, Callbacks callbacks)
      : node_(node), callbacks_(std::move(callbacks)) {}

  // `silent_after`: see failover::Settings. The error is for the operator.
  Result<void> start(Milliseconds silent_after);
  void stop();
  void reload();  // The secrets have changed.
  void tell();    // See HeartbeatSocket.

  void add_to(failover::PairView& view) const;
  void add_to(FailoverStatus& status) const;

 private:
  Result<void> open_second_path();
  void take_heartbeat();

  const NodeParts& node_;
  const Callbacks callbacks_;
  std::unique_ptr<HeartbeatSocket> second_path_;  // Null: no heartbeat.listen.
  std::unique_ptr<GatewayProbe> gateways_;        // Null: no failover.gateway.
};

}  // namespace tandemq
