// WorkerThread: a named thread with an event loop of its own, which runs jobs in the order in which
// they were posted. Declare it after the members that the jobs use, so that it stops before they
// are destroyed. An owner with timers or sockets on io() has to declare it before those, and
// therefore calls stop() or finish() in its destructor.
// post() and io() are for any thread, the other methods for the owner's.
#pragma once

#include "base/os/thread_name.hpp"

#include <memory>
#include <thread>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>

namespace tandemq {

class WorkerThread {
 public:
  explicit WorkerThread(int concurrency_hint = 1)
      : io_(std::make_shared<asio::io_context>(concurrency_hint)) {}
  ~WorkerThread() { stop(); }

  // Starts the thread and gives it a name of at most 15 bytes. Jobs that were posted earlier run
  // now. Call it only once.
  void start(const char* name) {
    thread_ = std::thread([loop = io_, name] {
      name_thread(name);
      loop->run();
    });
  }
  template <class Job>
  void post(Job&& job) {
    asio::post(*io_, std::forward<Job>(job));
  }

  // Lets the thread exit when no job, timer or I/O operation is pending. Does not wait.
  void exit_when_idle() { keep_running_.reset(); }
  // Waits until nothing is pending and the thread has exited.
  void finish() {
    exit_when_idle();
    if (thread_.joinable()) thread_.join();
  }
  // Stops the thread, and waits for the running job to end. The queued jobs never run.
  void stop() {
    io_->stop();
    finish();
  }
  // Like stop(), but does not wait. The running job must own everything that it uses.
  void abandon() {
    io_->stop();
    if (thread_.joinable()) thread_.detach();
  }

  // Returns true from start() until stop(), finish() or abandon().
  [[nodiscard]] bool is_started() const { return thread_.joinable(); }
  [[nodiscard]] asio::io_context& io() { return *io_; }
  [[nodiscard]] std::thread::native_handle_type native_handle() { return thread_.native_handle(); }

 private:
  std::shared_ptr<asio::io_context> io_;  // Shared with the thread, for abandon().
  asio::executor_work_guard<asio::io_context::executor_type> keep_running_{io_->get_executor()};
  std::thread thread_;
};

}  // namespace tandemq
