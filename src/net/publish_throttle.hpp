// PublishThrottle: the pauses of publishers that are faster than limits.message_rate and
// limits.byte_rate. During its pause a client is not read from, and what it sends waits in the
// kernel and with the client. It loses nothing.
// Owned by a Hub; its thread.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/timers.hpp"
#include "net/hub_loop.hpp"

#include <functional>

namespace tandemq {

class PublishThrottle {
 public:
  // `resume` is called at the end of a pause. It returns false if the client cannot be read from
  // yet for another reason, and is then called again.
  PublishThrottle(HubLoop& loop, std::function<bool(ConnectionId)> resume);

  // Until its PublishGate opens, but 100 ms at least: less would be work without effect. Returns
  // the length of the pause.
  Milliseconds pause(ConnectionId id, Instant opens_at);
  void end_pause(ConnectionId id);  // Soon: its limits have changed.

  static Instant now();  // As a PublishGate counts it.

 private:
  void set(ConnectionId id, Instant until, Instant now);
  void set_timer(Instant now);
  void end_pauses();

  const std::function<bool(ConnectionId)> resume_;
  Timers<ConnectionId> pauses_;  // When they end.
  Instant timer_at_ = Instant::never();
  HubLoop& loop_;
};

}  // namespace tandemq
