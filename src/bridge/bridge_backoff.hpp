// BridgeBackoff: how long a bridge waits before it dials again. Each failure doubles the pause, and
// a healthy connection resets it. Pure. Owned by a BridgeLink.
#pragma once

#include "base/time.hpp"
#include "bridge/bridge_protocol.hpp"

namespace tandemq {

class BridgeBackoff {
 public:
  // `lasted`: the connection has served for a minute or so.
  void record_end(const BridgeProtocol::End& end, bool was_stable);
  // After a failure. `refused`: only an operator can mend it.
  Milliseconds next_delay(bool refused);
  // Returns true if the search for a message that ends connections (BridgeSuspects) may dial
  // without a pause: 60 times in a row, and on average once in two seconds.
  bool skip_delay(Instant now);

 private:
  Milliseconds delay_{};
  Instant skips_repaid_at_;  // When all 60 are available again.
};

}  // namespace tandemq
