// BridgeBackoff decides how long a bridge waits before it reconnects. Each failure doubles the
// delay, and a healthy connection resets it. Pure. Owned by a BridgeLink, and used on its thread.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_protocol.hpp"

namespace tandemq {

class BridgeBackoff {
 public:
  // Records how a connection ended. `was_stable` means that it worked for at least a minute.
  void record_end(const BridgeProtocol::End& end, bool was_stable);
  // Returns the delay after a failure: 1 to 60 s, or 1 to 15 minutes if the login was `refused`.
  Milliseconds next_delay(bool refused);
  // Returns true if the search for a harmful message (BridgeSuspects) may reconnect without delay.
  // That is allowed 60 times in a row, and on average once every two seconds.
  bool skip_delay(Instant now);

 private:
  Milliseconds delay_{};
  Instant skips_repaid_at_;  // The time when all 60 skips are available again.
};

}  // namespace tandemq
