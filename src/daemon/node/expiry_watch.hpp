// ExpiryWatch reports the chains, CAs, revocation lists and outgoing certificates of this node that
// have expired or are due for renewal. Owned by Node; core thread.
#pragma once

#include "broker/telemetry/problems.hpp"
#include "config/config.hpp"
#include "config/tls/expiry.hpp"
#include "server/core/disk_guard.hpp"
#include "server/net/tls/certificates.hpp"
#include "storage/state/state.hpp"

#include <future>
#include <string>
#include <string_view>

namespace tandemq {

class ExpiryWatch {
 public:
  explicit ExpiryWatch(const Config& config)
      : config_(config), of_startup_(startup_expiries(config)) {}

  // Reads the files of bridges and alerts on the thread of `disk`, once a minute. Their users read
  // them for each connection, so they can change without a reload.
  void poll(DiskGuard& disk, const State& state, Instant now);
  void read_soon() { read_at_ = {}; }
  // Records the problems, including those of the listeners, and resolves those that have ended.
  void note(Problems& problems, const Certificates& listeners, Instant wall_time,
            Instant now) const;

  // Returns the due items of the files that only this node has, because only the primary sends
  // alerts. Each is a u8 that is 1 after its end, and its name, finding and remedy as varint bytes.
  [[nodiscard]] std::string report(const Certificates& listeners, Instant wall_time) const;
  // Records the problems in the standby's report(). Call it after note().
  static void note_report(Problems& problems, std::string_view report, Instant now);

 private:
  const Config& config_;
  const Expiries of_startup_;
  Expiries of_outgoing_;
  std::future<Expiries> reading_;
  Instant read_at_;  // The time of the next reading.
};

}  // namespace tandemq
