#include "net/poller.hpp"

#include "base/ensure.hpp"
#include "core/time_slice.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

int new_epoll() {
  const int set = ::epoll_create1(EPOLL_CLOEXEC);
  ENSURE(set >= 0, "the process has a file descriptor left for its poller");
  return set;
}

}  // namespace

Poller::Poller(asio::io_context& io, bool yields, Ready ready)
    : set_(io.get_executor(), new_epoll()), yields_(yields), ready_(std::move(ready)) {
  wait();
}

bool Poller::set(int socket, std::uint64_t tag, Interest now, Interest wanted) {
  if (now == wanted) return true;
  epoll_event event{};
  event.data.u64 = tag;
  event.events = (wanted.input ? EPOLLIN : 0U) | (wanted.output ? EPOLLOUT : 0U) |
                 (wanted.input || wanted.end ? EPOLLRDHUP : 0U);
  const int operation = !now.any() ? EPOLL_CTL_ADD : wanted.any() ? EPOLL_CTL_MOD : EPOLL_CTL_DEL;
  const int result = ::epoll_ctl(set_.native_handle(), operation, socket, &event);
  const bool full = result != 0 && (errno == ENOSPC || errno == ENOMEM);
  ENSURE(result == 0 || full, "a socket of ours can be watched");
  return !full;
}

void Poller::wait() {
  set_.async_wait(decltype(set_)::wait_read, [this](const asio::error_code& error) {
    if (error) return;  // The hub is going.
    const int count = ::epoll_wait(set_.native_handle(), found_.data(), kReadyMax, 0);
    report(0, static_cast<std::size_t>(std::max(count, 0)));
  });
}

void Poller::report(std::size_t first, std::size_t count) {
  const TimeSlice slice;
  for (std::size_t i = first; i < count; ++i) {
    if (yields_ && i > first && slice.is_over())
      return asio::post(set_.get_executor(), [this, i, count] { report(i, count); });
    const epoll_event& event = found_[i];
    const bool failed = (event.events & (EPOLLERR | EPOLLHUP)) != 0;
    ready_(event.data.u64,
           {failed || (event.events & EPOLLIN) != 0, failed || (event.events & EPOLLOUT) != 0,
            failed || (event.events & EPOLLRDHUP) != 0});
  }
  wait();
}

}  // namespace tandemq
