// WorkerPool: runs jobs on threads that start on demand and exit after a second without work, so
// an idle pool has no thread. The owner bounds the number of queued jobs. Any thread may call
// run().
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace tandemq {

class WorkerPool {
 public:
  using Job = std::function<void()>;

  // Creates a pool without threads. Each new thread runs `prepare` first, such as to set its name.
  WorkerPool(std::size_t threads_max, Job prepare);
  ~WorkerPool();  // Waits for the running jobs and drops the queued ones.
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Queues the job. Returns false, and drops it, if the pool has no thread and cannot start one.
  [[nodiscard]] bool run(Job job);

  [[nodiscard]] std::size_t threads() const;
  [[nodiscard]] std::size_t threads_max() const { return threads_max_; }

 private:
  using Threads = std::list<std::thread>;

  void work(Threads::iterator self);

  const std::size_t threads_max_;
  const Job prepare_;
  mutable std::mutex mutex_;  // Guards the members below.
  std::condition_variable changed_;
  std::deque<Job> jobs_;
  Threads threads_;
  std::thread exited_;  // The last thread that exited. The next one, or the destructor, joins it.
  std::size_t busy_ = 0;
  bool stopping_ = false;
};

}  // namespace tandemq
