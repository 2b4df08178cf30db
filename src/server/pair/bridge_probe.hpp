// BridgeProbe: checks that the standby can reach the remote sites of the bridges, so that a missing
// file or a firewall rule is noticed before a failover. The standby probes every hour, after a
// reload or a change of the bridges, and when the primary requests it. A probe goes as far as the
// TLS handshake, and does not log in.
// Owned by PairService; core thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "bridge/bridge_settings.hpp"
#include "bridge/bridge_tester.hpp"
#include "replication/protocol.hpp"
#include "server/pair/node_parts.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace tandemq {

class BridgeProbe {
 public:
  using Steps = std::vector<BridgeProbes::Step>;
  using Reply = std::function<void(const Result<Steps>&)>;

  explicit BridgeProbe(const NodeParts& node) : node_(node) {}

  void schedule() { due_at_ = Instant{}; }  // Makes the next probe due at once.
  // Asks the standby to test its connections to the bridges' remote sites. `reply` gets the steps
  // of all bridges from a probe that began after this call, or an error if the link is lost or
  // another request replaces this one. Only for the primary.
  void request(Reply reply);
  void on_link_lost();  // Forgets the last result, and fails the pending request, if any.
  // Returns the frames to send to the peer now: the primary's request for a probe of the bridges,
  // or the standby's result. On the standby it also advances the probe.
  std::vector<Frame> frames_to_send(bool is_standby);
  // Handles a BridgeProbes frame, the peer's request or result, and returns true. Returns false for
  // any other frame.
  bool on_frame(const Frame& frame);

  // Returns a message for each step that failed in the standby's last probe.
  [[nodiscard]] std::vector<std::string> errors(const std::string& only_bridge = {}) const;

 private:
  void begin_next();
  void advance();
  void set_result(Steps steps);

  const NodeParts& node_;
  Instant due_at_;
  Instant compared_at_;                 // The time of the last check for changed bridges.
  std::vector<BridgeSettings> probed_;  // The bridges of the last probe.
  // The state of a running probe, on the standby.
  std::vector<BridgeSettings> remaining_;  // The bridges left; the last one is being probed.
  std::unique_ptr<BridgeTester> probe_;    // Null while no probe runs.
  Steps steps_;
  std::uint64_t responds_to_ = 0;  // The number of the primary's request; 0: none.
  // The standby's last result, which both nodes keep.
  Steps result_;
  bool result_unsent_ = false;
  // The state of a request, on the primary.
  std::uint64_t last_request_ = 0;  // The number of the last request.
  bool request_unsent_ = false;
  Reply reply_;  // Null if no request is pending.
};

}  // namespace tandemq
