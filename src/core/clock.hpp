// Clock: where Instants come from. Runs with the kernel's boot clock, which never steps and counts
// while the machine sleeps. It is the time of the log: it starts with the time of the wall clock
// and is not affected when that is set, so sessions and messages expire by elapsed time. node.state
// keeps how much it is ahead; a standby goes by its primary.
// Owned by node; any thread may ask.
#pragma once

#include "base/time.hpp"

#include <string>

namespace tandemq {

class Clock {
 public:
  explicit Clock(std::int64_t ahead_ms = 0);
  [[nodiscard]] Instant now() const;
  // Of the wall clock as it is set now.
  [[nodiscard]] std::int64_t ahead_ms() const;
  [[nodiscard]] Instant wall() const { return now().plus_ms(-ahead_ms()); }

 private:
  std::int64_t boot_ms_;  // Time of the log at which the boot clock was zero.
};

// What operators read is wall time. Any thread.
void set_log_ahead(std::int64_t ahead_ms);
std::int64_t wall_ms(std::int64_t log_ms);
std::string show_log_time(std::int64_t log_ms);
Instant log_time(Instant wall);  // The way back.

}  // namespace tandemq
