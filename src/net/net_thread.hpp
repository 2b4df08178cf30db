// NetThread: a hub with a thread and a loop of its own, and the mailboxes between it and the core.
// While the hub shares the core thread (Hub::share_core_thread()), the core calls it directly.
// Owned by MqttServer; the methods are for the core thread.
#pragma once

#include "base/mailbox.hpp"
#include "net/hub.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

namespace tandemq {

// The sockets and timers of a loop belong to its one thread, so they need no locks; what comes from
// other threads comes by post(), which keeps its own.
inline constexpr int kOneThread = static_cast<int>(ASIO_CONCURRENCY_HINT_UNSAFE_IO);

class NetThread {
 public:
  NetThread(std::uint8_t sink, const ListenerLimits& limits, HubCallbacks callbacks);
  ~NetThread();
  NetThread(const NetThread&) = delete;
  NetThread& operator=(const NetThread&) = delete;

  void start();
  void stop();  // Waits for the thread's end; then its loop may be taken down by the caller.
  void execute(Outputs&& outputs);
  void events_taken(std::size_t count);
  void set_limits(const ListenerLimits& limits);

  [[nodiscard]] std::chrono::nanoseconds cpu_time();  // Since start().

  void pass_on(ForwardBatch&& batch);  // From the thread of another hub.

  [[nodiscard]] Hub& hub() { return hub_; }  // For what any thread may call.
  [[nodiscard]] asio::io_context& io() { return io_; }

 private:
  struct Work {
    Outputs outputs;
    std::size_t events_taken = 0;
    std::optional<ForwardBatch> forwarded{};
    std::shared_ptr<const ListenerLimits> limits{};
  };
  void put(Outputs&& outputs);
  void drain();  // The hub's thread.

  asio::io_context io_{kOneThread};
  Hub hub_;
  Mailbox<Work> work_;
  std::vector<Work> drained_;       // The hub's thread; kept for its capacity.
  std::uint64_t events_taken_ = 0;  // Since the start,
  std::uint64_t reported_ = 0;      // and of these, those that the hub was sent.
  asio::executor_work_guard<asio::io_context::executor_type> guard_;
  std::thread thread_;
};

}  // namespace tandemq
