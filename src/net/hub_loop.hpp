// HubLoop: the event loop that runs a hub at the moment, which is that of the core thread or of the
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
  // `core` is the loop of the core thread; null: the hub never runs there.
  explicit HubLoop(asio::io_context& io, const asio::io_context* core = nullptr)
      : owner_(std::make_shared<Owner>(&io)), core_(core) {}
  ~HubLoop() { *owner_ = nullptr; }
  HubLoop(const HubLoop&) = delete;
  HubLoop& operator=(const HubLoop&) = delete;

  // Any thread. The answer stays true only for the thread of that loop.
  [[nodiscard]] asio::io_context& io() const { return *owner_->load(); }
  [[nodiscard]] bool is_on_core() const { return &io() == core_; }
  // The hub's thread, as the last thing that it does with the hub.
  void move_to(asio::io_context& io) { *owner_ = &io; }

  // Any thread.
  template <class Work>
  void post(Work work) {
    post_to(owner_, io(), std::move(work));
  }
  // The hub's thread. The timer cannot be cancelled.
  template <class Work>
  void after(Milliseconds delay, Work work) {
    const auto timer = std::make_shared<asio::steady_timer>(io(), delay);
    timer->async_wait([timer, then = handler(std::move(work))](
                          const asio::error_code& error) mutable { then(error); });
  }
  // The hub's thread. For a wait on io(); `work` also runs if the wait is aborted.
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
