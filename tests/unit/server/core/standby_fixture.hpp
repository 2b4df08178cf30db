// StandbyFixture: a Standby with the log of its primary, moved by hand. It has that log up to
// record 3 of 6, its tables at 2. The primary's term is the one that begins with record 5.
#pragma once

#include "config/config.hpp"
#include "server/core/standby.hpp"
#include "tests/unit/replication/sample_log.hpp"

#include <memory>
#include <variant>
#include <vector>

namespace tandemq::tests {

template <class Kind>
std::vector<Kind> demands_of(const std::vector<StandbyAction>& demands) {
  std::vector<Kind> found;
  for (const StandbyAction& demand : demands)
    if (const auto* wanted = std::get_if<Kind>(&demand)) found.push_back(*wanted);
  return found;
}

class StandbyFixture {
 public:
  explicit StandbyFixture(ReplicationMode mode = ReplicationMode::written);

  Hello connect() { return standby->connected(Hello{}, now); }
  void take(Frame frame);
  [[nodiscard]] Welcome welcome(Welcome::Method method, Lsn lsn) const;
  // Connects and is streamed to.
  void follow();
  // Acts as the writer: writes and flushes everything received.
  void write();
  std::vector<Durable> answers() { return frames_of<Durable>(standby->take_frames()); }
  // The only demand is a HangUp.
  HangUp hang_up();

  SampleLog log;
  State state;
  Config config;
  Instant now{1'000'000};
  std::unique_ptr<Standby> standby;
};

}  // namespace tandemq::tests
