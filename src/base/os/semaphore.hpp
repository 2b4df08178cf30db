// Semaphore: a POSIX semaphore. libstdc++'s std::counting_semaphore spins and calls sched_yield()
// before it sleeps, which costs several system calls for each wake-up. Any thread.
#pragma once

#include "base/time.hpp"

#include <cerrno>
#include <chrono>
#include <ctime>

#include <semaphore.h>

namespace tandemq {

class Semaphore {
 public:
  Semaphore() { ::sem_init(&count_, 0, 0); }
  ~Semaphore() { ::sem_destroy(&count_); }
  Semaphore(const Semaphore&) = delete;
  Semaphore& operator=(const Semaphore&) = delete;

  void release() { ::sem_post(&count_); }
  void acquire() {
    while (::sem_wait(&count_) != 0) continue;  // Interrupted by a signal.
  }
  // Waits until the count is positive, and decrements it. Returns false if the deadline comes
  // first.
  bool try_acquire_until(std::chrono::steady_clock::time_point deadline) {
    const auto since = deadline.time_since_epoch();
    const auto seconds = std::chrono::floor<Seconds>(since);
    const timespec until{seconds.count(), Nanoseconds(since - seconds).count()};
    while (::sem_clockwait(&count_, CLOCK_MONOTONIC, &until) != 0)
      if (errno != EINTR) return false;
    return true;
  }
  bool try_acquire_for(Milliseconds time) {
    return try_acquire_until(std::chrono::steady_clock::now() + time);
  }

 private:
  sem_t count_{};
};

}  // namespace tandemq
