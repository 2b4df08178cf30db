// PublishThrottle times the pauses of publishers that exceed limits.message_rate or
// limits.byte_rate. A paused client is not read, so its data waits in the kernel and in the client,
// and nothing is lost. Owned by a Hub; its thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/timers.hpp"
#include "server/net/hub_loop.hpp"

#include <functional>

namespace tandemq {

class PublishThrottle {
 public:
  // Creates a throttle that calls `resume` at the end of each pause. If the client cannot be read
  // from yet for another reason, `resume` returns false and is called again later.
  PublishThrottle(HubLoop& loop, std::function<bool(ConnectionId)> resume);

  // Pauses a client until its PublishGate opens, but for at least 100 ms, because shorter pauses
  // only cost work. Returns the length of the pause.
  Milliseconds pause(ConnectionId id, Instant opens_at);
  void end_pause(ConnectionId id);  // Ends a pause early, after the limits have changed.

  static Instant now();  // Returns the time on the clock that PublishGate uses.

 private:
  void set(ConnectionId id, Instant until, Instant now);
  void set_timer(Instant now);
  void end_pauses();

  const std::function<bool(ConnectionId)> resume_;
  Timers<ConnectionId> pauses_;  // The end of each pause.
  Instant timer_at_ = Instant::never();
  HubLoop& loop_;
};

}  // namespace tandemq
