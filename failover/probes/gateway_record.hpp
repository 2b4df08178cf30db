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
  // Creates an empty record. Two answered pings count as uninterrupted if they are at most `gap`
  // apart, or consecutive: a pause of this process is no fault of the network.
  explicit GatewayRecord(Milliseconds gap) : gap_(gap) {}

  // Records a reply to the ping with this `number`, which was sent at `sent_at`.
  void on_response(std::uint64_t number, Instant sent_at);

  // Returns when the last answered ping was sent, or zero if none was answered.
  [[nodiscard]] Instant responded_at() const { return responded_at_; }
  // Returns the start of the latest uninterrupted run of answered pings, or never if none was
  // answered.
  [[nodiscard]] Instant since() const { return since_; }

 private:
  const Milliseconds gap_;
  std::uint64_t number_ = 0;  // The number of the last answered ping.
  Instant responded_at_;
  Instant since_ = Instant::never();
};

}  // namespace tandemq
