// Clock: the source of Instants, in log time. It runs on the kernel's boot clock, which never steps
// and keeps counting during suspend. It starts at wall time and ignores later changes of the wall
// clock, so sessions and messages expire by elapsed time. node.state stores the offset. A standby
// follows its primary's clock.
// Owned by node; any thread may ask.
#pragma once

#include "base/time.hpp"

#include <string>

namespace tandemq {

class Clock {
 public:
  explicit Clock(Milliseconds ahead = 0ms);
  [[nodiscard]] Instant now() const;
  // Of the wall clock as it is set now.
  [[nodiscard]] Milliseconds ahead() const;
  [[nodiscard]] Instant wall() const { return now() - ahead(); }

 private:
  Nanoseconds boot_time_;  // Wall time at which the boot clock was zero, as it was set at first.
  Milliseconds first_ahead_;
};

// What operators read is wall time. Any thread.
void set_log_ahead(Milliseconds ahead);
std::int64_t wall_ms(std::int64_t log_ms);
std::string show_log_time(std::int64_t log_ms);
Instant log_time(Instant wall);  // The way back.

}  // namespace tandemq
