// HubLoop is the event loop that currently runs a hub: either the core thread's loop or that of the
// hub's own thread. A hub moves as a whole, with all its connections, so ids and routes stay valid.
// A handler that was queued on one loop follows the hub to the other, and may then overtake others.
// After the destructor, handlers do nothing. Owned by a Hub; see each method for its thread.
#pragma once

#include "base/time.hpp"

#include <atomic>
#include <memory>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class HubLoop {
 public:
  // Starts on the loop `io`. `core` is the core thread's loop, or null if the hub never runs there.
  explicit HubLoop(asio::io_context& io, const asio::io_context* core = nullptr)
      : owner_(std::make_shared<Owner>(&io)), core_(core) {}
  ~HubLoop() { *owner_ = nullptr; }
  HubLoop(const HubLoop&) = delete;
  HubLoop& operator=(const HubLoop&) = delete;

  // Returns the current loop. Any thread, but the result is stable only on that loop's thread.
  [[nodiscard]] asio::io_context& io() const { return *owner_->load(); }
  [[nodiscard]] bool is_on_core() const { return &io() == core_; }
  // Moves the hub to `io`. Call it on the hub's thread, as that thread's last use of the hub.
  void move_to(asio::io_context& io) { *owner_ = &io; }

  // Queues `work` for the hub's thread. Any thread.
  template <class Work>
  void post(Work work) {
    post_to(owner_, io(), std::move(work));
  }
  // Runs `work` after the delay. The timer cannot be cancelled. The hub's thread only.
  template <class Work>
  void after(Milliseconds delay, Work work) {
    const auto timer = std::make_shared<asio::steady_timer>(io(), delay);
    timer->async_wait([timer, then = handler(std::move(work))](
                          const asio::error_code& error) mutable { then(error); });
  }
  // Returns a completion handler for a wait on io(), which runs `work` even if the wait is aborted.
  // The hub's thread only.
  template <class Work>
  auto handler(Work work) {
    return [owner = owner_, here = &io(), then = std::move(work)](const asio::error_code&) mutable {
      run(std::move(owner), here, std::move(then));
    };
  }

 private:
  using Owner = std::atomic<asio::io_context*>;

  template <class Work>
  static void post_to(std::shared_ptr<Owner> owner, asio::io_context& io, Work work) {
    asio::post(io, [kept = std::move(owner), here = &io, then = std::move(work)]() mutable {
      run(std::move(kept), here, std::move(then));
    });
  }
  template <class Work>
  static void run(std::shared_ptr<Owner> owner, const asio::io_context* here, Work work) {
    asio::io_context* const io = *owner;
    if (io == here) return work();
    if (io != nullptr) post_to(std::move(owner), *io, std::move(work));
  }

  const std::shared_ptr<Owner> owner_;
  const asio::io_context* const core_;
};

}  // namespace tandemq
