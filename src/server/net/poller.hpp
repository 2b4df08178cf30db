// Poller reports the readiness of many sockets with one wait of the loop. It is a separate epoll
// instance that Asio watches as one descriptor. A turn takes two system calls for all sockets
// together, whereas an async_wait() per socket costs one more per message, because Asio rearms the
// socket every time. It is level-triggered, so unread input is reported again. A socket without any
// interest is not in the set, so a peer that has hung up cannot make the loop spin. Owned by a Hub;
// its thread.
#pragma once

#include "base/os/descriptor.hpp"
#include "server/net/hub_loop.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include <asio/io_context.hpp>
#include <asio/posix/basic_stream_descriptor.hpp>
#include <sys/epoll.h>

namespace tandemq {

struct Interest {
  bool input : 1 = false;
  bool output : 1 = false;
  bool end : 1 = false;  // The peer has closed its side, though input may remain.
  bool operator==(const Interest&) const = default;
  [[nodiscard]] bool any() const { return input || output || end; }
};

class Poller {
 public:
  // The callback for each ready socket. After a socket error, all flags of `ready` are set.
  using Ready = std::function<void(std::uint64_t tag, Interest ready)>;

  // Creates a poller that calls `ready` for each ready socket. On the core thread other handlers
  // run after each TimeSlice, so it may report a socket that is no longer ready or is closed.
  // `done` follows each run of such calls, before any other handler. It is optional.
  Poller(HubLoop& loop, Ready ready, std::function<void()> done = nullptr);
  ~Poller();

  // Detaches from the loop before the hub moves. The poller attaches to the next loop by itself.
  void leave_loop();
  // Reports the sockets that are ready. From then on, no socket wakes the loop: the caller must
  // call poll() again, or watch(). Linux's NAPI treats a busy network card in the same way.
  void poll();
  // Lets each ready socket wake the loop again, as after construction and after leave_loop().
  void watch();
  [[nodiscard]] bool is_polled() const { return is_polled_; }
  // Says that the reported socket may be ready again, and must not wait for the next poll().
  void expect_more() { has_more_ = true; }

  // Changes a socket's interest from `now`, its last setting, to `wanted`. Returns false if the
  // kernel cannot watch another socket (fs.epoll.max_user_watches). Closing a socket removes it.
  [[nodiscard]] bool set(int socket, std::uint64_t tag, Interest now, Interest wanted);

 private:
  static constexpr int kReadyMax = 256;  // Sockets per epoll_wait(); others wait for the next turn.

  void set_mask(int operation, std::uint32_t events);
  void wait();
  void collect();
  // Calls `ready_` for found_[first] up to but excluding found_[count], and then waits again.
  void report(std::size_t first, std::size_t count);

  HubLoop& loop_;
  const Descriptor set_;
  // An epoll instance that holds only set_, so that poll() can hide set_ from Asio. Removing set_
  // from Asio's instance would not do: Linux visits every socket when set_ is added again.
  const Descriptor mask_;
  // Asio's handle for mask_. Empty from a move until the next wait.
  std::optional<asio::posix::basic_stream_descriptor<asio::io_context::executor_type>> watch_;
  bool is_polled_ = false;
  bool has_more_ = false;
  bool is_waiting_ = false;    // The handler of a wait is pending.
  bool is_reporting_ = false;  // found_ is in use.
  Ready ready_;
  std::function<void()> done_;
  std::array<epoll_event, kReadyMax> found_{};
};

}  // namespace tandemq
