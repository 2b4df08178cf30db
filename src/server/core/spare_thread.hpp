// SpareThread: lets the thread of an event loop make a call that is normally short, but can hang,
// such as a small write to the log. If the call hangs, the spare thread runs the loop until the
// call returns. One thread at a time has the loop, so the loop's data need no lock. Go's runtime
// treats a blocked system call in the same way.
//
// This is cheaper than passing each call to another thread, because the spare thread only checks
// the calls at intervals. It sleeps while there are none. Owned by Runner; the loop's thread.
#pragma once

#include "base/time.hpp"
#include "server/core/disk_operation.hpp"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

namespace tandemq {

class SpareThread {
 public:
  struct Loop {
    std::function<bool()> step;   // Runs one step. Returns false once the loop has ended.
    std::function<void()> wake;   // Makes a step that waits return. Any thread.
    std::function<void()> moved;  // Called on the thread that has just got the loop.
  };

  // A call keeps the loop from running for at most `blocked_max`.
  SpareThread(Milliseconds blocked_max, Loop loop);
  ~SpareThread();
  SpareThread(const SpareThread&) = delete;
  SpareThread& operator=(const SpareThread&) = delete;

  // Makes `call` on this thread, and returns when this thread has the loop again. Steps may run
  // meanwhile, so `call` must not use the loop's data. Requires that has_loop() is false.
  void cover(const std::function<void()>& call);
  // Returns true in the steps that the spare thread runs.
  [[nodiscard]] bool has_loop() const { return has_loop_; }

 private:
  void watch();
  void run_loop(std::uint64_t call);

  const Milliseconds interval_;
  const Loop loop_;
  DiskOperation call_;

  std::mutex mutex_;  // Guards this group.
  std::condition_variable changed_;
  bool has_new_call_ = false;  // A call has begun since the last check.
  bool is_asleep_ = false;     // The spare thread waits without a deadline.
  bool has_loop_ = false;
  bool stops_ = false;

  std::thread thread_;
};

}  // namespace tandemq
