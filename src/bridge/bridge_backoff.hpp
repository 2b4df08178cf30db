// BridgeBackoff decides how long a bridge waits before it reconnects. Each failure doubles the
// delay, and a healthy connection resets it. Pure. Owned by a BridgeLink, and used on its thread.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_protocol.hpp"

namespace tandemq {

class BridgeBackoff {
 public:
  // Adjusts the delay after a connection has ended: resets it if the connection made progress or
  // `was_stable` (worked for a minute), and raises it if another client took over the client id.
  void record_end(const BridgeProtocol::End& end, bool was_stable);
  // Doubles and returns the delay before the next attempt: 1 to 60 s, or 1 to 15 minutes if the
  // login was `refused`.
  Milliseconds next_delay(bool refused);
  // Uses up one immediate reconnect for the search for a harmful message (BridgeSuspects). Returns
  // false if none is left: 60 are allowed in a row, and on average one every two seconds.
  bool skip_delay(Instant now);

 private:
  Milliseconds delay_{};
  Instant skips_repaid_at_;  // The time when all 60 skips are available again.
};

}  // namespace tandemq
