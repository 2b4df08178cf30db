#include "core/clock.hpp"

#include "admin/table.hpp"

#include <atomic>
#include <ctime>

namespace tandemq {
namespace {

std::atomic<std::int64_t> log_ahead_ms{0};

std::int64_t read_ms(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::int64_t{time.tv_sec} * 1'000 + time.tv_nsec / 1'000'000;
}

}  // namespace

Clock::Clock(std::int64_t ahead_ms)
    : boot_ms_(read_ms(CLOCK_REALTIME) + ahead_ms - read_ms(CLOCK_BOOTTIME)) {}

Instant Clock::now() const {
  return {boot_ms_ + read_ms(CLOCK_BOOTTIME)};
}

std::int64_t Clock::ahead_ms() const {
  return now().ms - read_ms(CLOCK_REALTIME);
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
  return show_time(wall_ms(log_ms));
}

}  // namespace tandemq
