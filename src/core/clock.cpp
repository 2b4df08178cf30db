#include "core/clock.hpp"

#include "base/format.hpp"

#include <atomic>
#include <ctime>

namespace tandemq {
namespace {

std::atomic<std::int64_t> log_ahead_ms{0};

constexpr std::int64_t kMillisecond_ns = 1'000'000;

std::int64_t read_ns(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::int64_t{time.tv_sec} * 1'000 * kMillisecond_ns + time.tv_nsec;
}

// By the wall clock as it is set now.
std::int64_t boot_time_ns() {
  const std::int64_t wall_ns = read_ns(CLOCK_REALTIME);
  return wall_ns - read_ns(CLOCK_BOOTTIME);
}

}  // namespace

// In nanoseconds, so that the milliseconds of two processes on one machine begin together.
Clock::Clock(std::int64_t ahead_ms) : boot_ns_(boot_time_ns()), first_ahead_ms_(ahead_ms) {}

Instant Clock::now() const {
  return {(boot_ns_ + read_ns(CLOCK_BOOTTIME)) / kMillisecond_ns + first_ahead_ms_};
}

std::int64_t Clock::ahead_ms() const {
  return first_ahead_ms_ + (boot_ns_ - boot_time_ns()) / kMillisecond_ns;
}

void set_log_ahead(std::int64_t ahead_ms) {
  log_ahead_ms = ahead_ms;
}

std::int64_t wall_ms(std::int64_t log_ms) {
  return log_ms - log_ahead_ms;
}

Instant log_time(Instant wall) {
  return wall.plus_ms(log_ahead_ms);
}

std::string show_log_time(std::int64_t log_ms) {
  return format_time(Instant{wall_ms(log_ms)});
}

}  // namespace tandemq
