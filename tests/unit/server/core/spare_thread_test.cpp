#include "server/core/spare_thread.hpp"

#include "base/os/semaphore.hpp"

#include <atomic>
#include <chrono>
#include <random>
#include <thread>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

void work_for(std::chrono::microseconds length) {
  const auto end = std::chrono::steady_clock::now() + length;
  while (std::chrono::steady_clock::now() < end) continue;
}

}  // namespace

TEST_CASE("the spare thread runs the loop during each call that hangs, and never outside a call") {
  constexpr Milliseconds kBlockedMax = 2ms;
  std::mt19937 random(1);
  Semaphore stepped;
  Semaphore woken;
  std::atomic<bool> is_in_cover{false};
  std::thread::id owner = std::this_thread::get_id();  // Only the thread with the loop uses it.
  bool has_ended = false;
  const auto step = [&] {
    CHECK(is_in_cover);
    CHECK(owner == std::this_thread::get_id());
    stepped.release();
    if (!has_ended) woken.acquire();  // As a loop does that has nothing to do.
    return !has_ended;
  };
  SpareThread spare(kBlockedMax,
                    {step, [&] { woken.release(); }, [&] { owner = std::this_thread::get_id(); }});
  for (int i = 0; i < 300; ++i) {
    has_ended = random() % 4 == 0;
    const auto kind = random() % 4;
    const std::chrono::microseconds length(random() % 3'000);  // Around the time of a check.
    if (kind == 3) work_for(length);                           // The spare thread may fall asleep.
    while (stepped.try_acquire_for(0ms)) continue;
    is_in_cover = true;
    spare.cover([&] {
      if (kind >= 2) REQUIRE(stepped.try_acquire_for(30s));
      if (kind % 2 == 1) work_for(length);
    });
    is_in_cover = false;
    REQUIRE_FALSE(spare.has_loop());
    REQUIRE(owner == std::this_thread::get_id());
  }
}
