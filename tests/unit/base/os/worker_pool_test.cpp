#include "base/os/worker_pool.hpp"

#include <atomic>
#include <future>
#include <latch>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a pool starts threads on demand up to its limit, and queues further jobs") {
  std::atomic<int> prepared{0};
  std::latch running(2);
  std::latch released(1);
  std::latch finished(3);
  WorkerPool pool(2, [&] { ++prepared; });
  CHECK(pool.threads() == 0);
  for (int i = 0; i < 2; ++i)
    CHECK(pool.run([&] {
      running.count_down();
      released.wait();
      finished.count_down();
    }));
  CHECK(pool.run([&] { finished.count_down(); }));
  running.wait();
  CHECK(pool.threads() == 2);
  CHECK(prepared == 2);
  released.count_down();
  finished.wait();
}

TEST_CASE("an idle worker exits, and the next job starts a new one") {
  // ThreadSanitizer cannot see how libstdc++ synchronises set_value_at_thread_exit().
  struct ExitSignal {
    std::promise<void>& exited;
    ~ExitSignal() { exited.set_value(); }
  };
  std::promise<void> exited;
  std::future<void> has_exited = exited.get_future();
  std::promise<void> ran_again;
  WorkerPool pool(1, [] {});
  CHECK(pool.run([&] { thread_local const ExitSignal at_exit{exited}; }));
  has_exited.wait();
  CHECK(pool.threads() == 0);
  CHECK(pool.run([&] { ran_again.set_value(); }));
  ran_again.get_future().wait();
}
