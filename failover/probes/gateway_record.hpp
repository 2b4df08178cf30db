// GatewayRecord: records when the gateways answered. A reply from any one gateway is enough. It
// counts for the time at which its request was sent. If the gateways have answered without a gap
// since the last contact with the peer, this node had a network throughout. So it is the peer that
// has none (machine.hpp).
// Pure. Owned by gateway_probe or by the simulator.
#pragma once

#include "base/time.hpp"

#include <cstdint>

namespace tandemq {

class GatewayRecord {
 public:
  // Creates an empty record. A reply continues a run if it arrives at most `gap` after the
  // previous one, or if only one ping was sent in between: a pause of this process is no fault of
  // the network. The arrival counts, because Linux holds pings while ARP has no response, and
  // sends them all when the network returns (unres_qlen in arp(7)).
  explicit GatewayRecord(Milliseconds gap) : gap_(gap) {}

  // Records a reply to the ping with this `number`, which was sent at `sent_at`. `last_sent` is the
  // number of the newest ping so far.
  void on_response(std::uint64_t number, Instant sent_at, std::uint64_t last_sent, Instant now);

  // Returns when the last answered ping was sent, or zero if none was answered.
  [[nodiscard]] Instant responded_at() const { return responded_at_; }
  // Returns when the latest uninterrupted run of replies began, or never if none has arrived.
  [[nodiscard]] Instant since() const { return since_; }

 private:
  const Milliseconds gap_;
  std::uint64_t number_ = 0;  // The number of the last answered ping.
  Instant responded_at_;
  Instant arrived_at_;           // The arrival of its reply.
  std::uint64_t last_sent_ = 0;  // The number of the newest ping at that time.
  Instant since_ = Instant::never();
};

}  // namespace tandemq
