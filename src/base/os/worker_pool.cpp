#include "base/os/worker_pool.hpp"

#include "base/time.hpp"

#include <system_error>
#include <utility>

namespace tandemq {
namespace {

constexpr Seconds kWorkerIdleTimeout = 1s;

}  // namespace

WorkerPool::WorkerPool(std::size_t threads_max, Job prepare)
    : threads_max_(threads_max), prepare_(std::move(prepare)) {}

WorkerPool::~WorkerPool() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;  // From now on no thread changes `threads_` or `exited_`.
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  if (exited_.joinable()) exited_.join();
}

bool WorkerPool::run(Job job) {
  const std::lock_guard lock(mutex_);
  if (busy_ + jobs_.size() >= threads_.size() && threads_.size() < threads_max_) {
    const auto self = threads_.emplace(threads_.end());
    try {
      *self = std::thread([this, self] { work(self); });
    } catch (const std::system_error&) {
      threads_.erase(self);
      if (threads_.empty()) return false;
    }
  }
  jobs_.push_back(std::move(job));
  changed_.notify_one();
  return true;
}

std::size_t WorkerPool::threads() const {
  const std::lock_guard lock(mutex_);
  return threads_.size();
}

void WorkerPool::work(Threads::iterator self) {
  prepare_();
  std::unique_lock lock(mutex_);
  const auto has_work = [this] { return stopping_ || !jobs_.empty(); };
  while (changed_.wait_for(lock, kWorkerIdleTimeout, has_work)) {
    if (stopping_) return;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    ++busy_;
    lock.unlock();
    job();
    job = nullptr;  // Frees the captures outside the lock.
    lock.lock();
    --busy_;
  }
  std::thread previous = std::exchange(exited_, std::move(*self));
  threads_.erase(self);
  lock.unlock();
  if (previous.joinable()) previous.join();
}

}  // namespace tandemq
