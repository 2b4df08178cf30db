#include "server/core/spare_thread.hpp"

#include "base/os/thread_name.hpp"

#include <csignal>
#include <utility>

#include <pthread.h>

namespace tandemq {
namespace {

// Linux gives a signal for the process to the main thread, even if that thread hangs in the kernel.
// Another thread takes such a signal only when it changes its own mask.
void take_pending_signals() {
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

// A call counts as hung when two checks in a row have seen it.
SpareThread::SpareThread(Milliseconds blocked_max, Loop loop)
    : interval_(blocked_max / 2), loop_(std::move(loop)), thread_([this] {
        name_thread("core-spare");
        watch();
      }) {}

SpareThread::~SpareThread() {
  {
    const std::scoped_lock lock(mutex_);
    stops_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void SpareThread::cover(const std::function<void()>& call) {
  std::unique_lock lock(mutex_);
  has_new_call_ = true;
  if (is_asleep_) changed_.notify_all();
  {
    const DiskOperation::Scope watched(call_);
    lock.unlock();
    call();
    lock.lock();
  }
  if (!has_loop_) return;
  loop_.wake();
  changed_.notify_all();
  changed_.wait(lock, [this] { return !has_loop_; });
  loop_.moved();
}

void SpareThread::watch() {
  for (std::unique_lock lock(mutex_); !stops_;) {
    is_asleep_ = true;
    changed_.wait(lock, [this] { return has_new_call_ || stops_; });
    is_asleep_ = has_new_call_ = false;
    changed_.wait_for(lock, interval_, [this] { return stops_; });
    const std::uint64_t call = call_.running();
    if (has_new_call_ || call == 0) continue;
    has_loop_ = true;
    lock.unlock();
    run_loop(call);
    lock.lock();
    changed_.wait(lock, [&] { return call_.running() != call; });  // The loop may have ended.
    has_loop_ = false;
    changed_.notify_all();
  }
}

void SpareThread::run_loop(std::uint64_t call) {
  loop_.moved();
  while (call_.running() == call && loop_.step()) take_pending_signals();
}

}  // namespace tandemq
