#include "base/os/worker_thread.hpp"

#include <array>
#include <future>
#include <latch>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <pthread.h>

using namespace tandemq;

TEST_CASE("a worker thread has its name, and finish() runs all jobs in order") {
  std::vector<int> order;
  std::array<char, 16> name{};
  WorkerThread worker;
  worker.post([&] { order.push_back(1); });
  CHECK_FALSE(worker.is_started());
  worker.start("example");
  CHECK(worker.is_started());
  worker.post([&] {
    ::pthread_getname_np(::pthread_self(), name.data(), name.size());
    order.push_back(2);
    worker.post([&] { order.push_back(3); });
  });
  worker.finish();
  CHECK_FALSE(worker.is_started());
  CHECK(order == std::vector{1, 2, 3});
  CHECK(std::string(name.data()) == "example");
}

TEST_CASE("stop() ends a worker thread that always has another job") {
  struct Repeat {
    void operator()() const { worker->post(*this); }
    WorkerThread* worker;
  };
  std::latch running(1);
  WorkerThread worker;
  worker.post(Repeat{&worker});
  worker.post([&] { running.count_down(); });
  worker.start("example");
  running.wait();
  worker.stop();
  CHECK_FALSE(worker.is_started());
}

TEST_CASE("a worker thread that was never started drops its jobs") {
  bool has_run = false;
  {
    WorkerThread worker;
    worker.post([&] { has_run = true; });
    worker.finish();
  }
  CHECK_FALSE(has_run);
}

TEST_CASE("the running job of an abandoned worker outlives the worker") {
  std::promise<void> started;
  std::promise<void> released;
  std::future<void> has_started = started.get_future();
  std::packaged_task<bool()> job([sign = std::move(started), go = released.get_future()]() mutable {
    sign.set_value();
    go.wait();
    return true;
  });
  std::future<bool> result = job.get_future();
  {
    WorkerThread worker;
    worker.start("abandoned");
    worker.post([task = std::move(job)]() mutable { task(); });
    has_started.wait();
    worker.abandon();
  }
  released.set_value();
  CHECK(result.get());
}
