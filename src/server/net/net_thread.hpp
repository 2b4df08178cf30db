// NetThread is a hub with its own thread and loop, and the mailbox through which the core and other
// hubs reach it. While the hub shares the core thread (Hub::share_core_thread()), the core calls it
// directly. Owned by MqttServer; core thread, unless a method says otherwise.
#pragma once

#include "base/mailbox.hpp"
#include "base/os/worker_thread.hpp"
#include "base/time.hpp"
#include "server/net/hub.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

// Asio's concurrency hint for a loop whose sockets and timers only one thread uses, so that they
// need no locks. Other threads use only post(), which still locks.
inline constexpr int kOneThread = static_cast<int>(ASIO_CONCURRENCY_HINT_UNSAFE_IO);

class NetThread {
 public:
  NetThread(std::uint8_t sink, const ListenerLimits& limits, HubCallbacks callbacks);
  ~NetThread() { stop(); }

  void start() { worker_.start("net"); }
  // Stops the thread and waits for it to exit. The caller may then destroy its loop.
  void stop() { worker_.stop(); }
  // Executes the queued work on this thread, and then Hub::finish(). Only after stop().
  void finish();
  void execute(Outputs&& outputs);
  void events_processed(std::size_t count);
  void set_limits(const ListenerLimits& limits);

  [[nodiscard]] Nanoseconds cpu_time();  // Returns the thread's CPU time since start().

  void pass_on(ForwardBatch&& batch);  // Queues forwarded messages. Called on another hub's thread.

  [[nodiscard]] Hub& hub() { return hub_; }  // Use only the hub's thread-safe methods.
  [[nodiscard]] asio::io_context& io() { return worker_.io(); }

 private:
  struct Work {
    Outputs outputs;
    std::size_t events_processed = 0;
    std::optional<ForwardBatch> forwarded{};
    std::shared_ptr<const ListenerLimits> limits{};
  };
  void put(Outputs&& outputs);
  void drain();  // Executes the queued work, on the hub's thread.

  WorkerThread worker_{kOneThread};
  Hub hub_;
  Mailbox<Work> work_;
  std::vector<Work> drained_;           // Used on the hub's thread; a member to keep its capacity.
  std::uint64_t events_processed_ = 0;  // The number of events that the core has processed.
  std::uint64_t reported_ = 0;          // The number of those that were reported to the hub.
};

}  // namespace tandemq
