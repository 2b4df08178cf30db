// Poller: the readiness of many sockets behind one wait of the loop. It is an epoll instance of its
// own that Asio watches as one descriptor: a turn takes two system calls for all sockets together,
// where an async_wait() for each takes one more a message (Asio rearms the socket every time).
// Level-triggered: what is not taken is reported again. A socket in which there is no interest is
// not in the set, so a peer that has hung up cannot make the loop spin.
// Owned by a Hub; its thread.
#pragma once

#include "net/hub_loop.hpp"
#include "os/descriptor.hpp"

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
  bool end : 1 = false;  // The peer has closed its side, though there may be something to read.
  bool operator==(const Interest&) const = default;
  [[nodiscard]] bool any() const { return input || output || end; }
};

class Poller {
 public:
  // Called with the tag of each socket that is ready; for one that has failed all hold.
  // `is_alone`: no other socket is ready.
  using Ready = std::function<void(std::uint64_t tag, Interest ready, bool is_alone)>;

  // On the core thread other handlers run after each TimeSlice, so a socket may be reported that
  // is no longer ready or has been closed.
  Poller(HubLoop& loop, Ready ready);
  ~Poller();

  void leave_loop();  // Before the hub moves. The poller goes on by itself on the next loop.

  // `now` is what the socket was last set to. Closing a socket takes it out of the set. False: the
  // kernel has no room to watch one more (fs.epoll.max_user_watches).
  [[nodiscard]] bool set(int socket, std::uint64_t tag, Interest now, Interest wanted);

 private:
  static constexpr int kReadyMax = 256;  // Sockets of one call; others wait for the next turn.

  void wait();
  void report(std::size_t first, std::size_t count);  // Reports a range of found_, then waits.

  HubLoop& loop_;
  const Descriptor set_;
  // The set, as the loop watches it. Unset from a move until the next wait.
  std::optional<asio::posix::basic_stream_descriptor<asio::io_context::executor_type>> watch_;
  Ready ready_;
  std::array<epoll_event, kReadyMax> found_{};
};

}  // namespace tandemq
