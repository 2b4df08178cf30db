// NetThread: a hub with a thread and a loop of its own, and the mailboxes between it and the core.
// While the hub shares the core thread (Hub::share_core_thread()), the core calls it directly.
// Owned by MqttServer; the methods are for the core thread.
#pragma once

#include "base/mailbox.hpp"
#include "base/time.hpp"
#include "net/hub.hpp"
#include "os/worker_thread.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

// The sockets and timers of a loop belong to its one thread, so they need no locks; what comes from
// other threads comes by post(), which keeps its own.
inline constexpr int kOneThread = static_cast<int>(ASIO_CONCURRENCY_HINT_UNSAFE_IO);

class NetThread {
 public:
  NetThread(std::uint8_t sink, const ListenerLimits& limits, HubCallbacks callbacks);
  ~NetThread() { stop(); }

  void start() { worker_.start("net"); }
  // Waits for the thread to exit. The caller may then take down its loop.
  void stop() { worker_.stop(); }
  void execute(Outputs&& outputs);
  void events_processed(std::size_t count);
  void set_limits(const ListenerLimits& limits);

  [[nodiscard]] Nanoseconds cpu_time();  // Since start().

  void pass_on(ForwardBatch&& batch);  // From the thread of another hub.

  [[nodiscard]] Hub& hub() { return hub_; }  // For what any thread may call.
  [[nodiscard]] asio::io_context& io() { return worker_.io(); }

 private:
  struct Work {
    Outputs outputs;
    std::size_t events_processed = 0;
    std::optional<ForwardBatch> forwarded{};
    std::shared_ptr<const ListenerLimits> limits{};
  };
  void put(Outputs&& outputs);
  void drain();  // The hub's thread.

  WorkerThread worker_{kOneThread};
  Hub hub_;
  Mailbox<Work> work_;
  std::vector<Work> drained_;           // The hub's thread; kept for its capacity.
  std::uint64_t events_processed_ = 0;  // Since the start,
  std::uint64_t reported_ = 0;          // and of these, those that the hub was sent.
};

}  // namespace tandemq
