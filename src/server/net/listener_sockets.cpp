#include "server/net/listener_sockets.hpp"

#include "base/fmt.hpp"
#include "base/platform.hpp"
#include "replication/peer_address.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <asio/ip/v6_only.hpp>
#include <sys/socket.h>

namespace tandemq {
namespace {

using asio::ip::tcp;

constexpr int kBacklog = 65'535;  // The kernel caps it at net.core.somaxconn.
constexpr int kAcceptsMax = 64;   // Accepts per handler, so that others get their turn.
constexpr Milliseconds kNoFilesPause = 100ms;  // The wait for a free file descriptor.

bool is_missing_family(const asio::error_code& error) {
  return error == asio::error::address_family_not_supported || error.value() == EADDRNOTAVAIL;
}

}  // namespace

ListenerSockets::ListenerSockets(asio::io_context& io, ListenerConfig config, Callbacks callbacks)
    : io_(io), config_(std::move(config)), callbacks_(std::move(callbacks)) {}

Result<void> ListenerSockets::open(std::vector<Descriptor> inherited) {
  if (!config_.unix_path.empty()) return open_socket_file();
  for (Descriptor& socket : inherited)
    if (auto taken = inherit(std::move(socket)); !taken) return taken;
  if (is_open()) return {};
  tcp::resolver resolver(io_);
  asio::error_code error;
  const auto found =
      resolver.resolve(config_.host, std::to_string(config_.port),
                       tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error)
    return failure("listener {}: the name '{}' has no address: {}", config_.url, config_.host,
                   error.message());
  for (const auto& entry : found) {
    const Shared one = std::make_shared<ListenSocket>(io_, entry.endpoint());
    error = listen(*one);
    if (!error) sockets_.push_back(one);
    // A machine without IPv6 still has names with IPv6 addresses.
    if (error && !(found.size() > 1 && is_missing_family(error)))
      return failure("listener {}: {}", config_.url, explain(*one, error));
  }
  if (sockets_.empty())
    return failure("listener {}: no address of '{}' belongs to this machine", config_.url,
                   config_.host);
  return {};
}

Result<void> ListenerSockets::open_socket_file() {
  socket_file_ = std::make_unique<UnixSocketFile>(config_.unix_path, config_.unix_mode);
  auto socket = socket_file_->open(kBacklog);
  if (!socket) return failure("listener {}: {}", config_.url, socket.error().text);
  asio::error_code error;
  sockets_.push_back(std::make_shared<ListenSocket>(io_, tcp::endpoint()));
  sockets_.back()->acceptor.assign(asio::generic::stream_protocol(AF_UNIX, 0), socket->release(),
                                   error);
  return error ? failure("listener {}: {}", config_.url, error.message()) : Result<void>();
}

Result<void> ListenerSockets::inherit(Descriptor socket) {
  tcp::endpoint bound;
  auto size = static_cast<socklen_t>(bound.capacity());
  if (::getsockname(socket.number(), bound.data(), &size) != 0)
    return failure("listener {}: {}", config_.url, std::strerror(errno));
  const Shared one = std::make_shared<ListenSocket>(io_, bound);
  asio::error_code error;
  one->acceptor.assign(bound.protocol(), socket.number(), error);
  if (error) return failure("listener {}: {}", config_.url, explain(*one, error));
  socket.release();
  sockets_.push_back(one);
  return {};
}

Result<void> ListenerSockets::try_to_open() const {
  if (!config_.unix_path.empty()) {
    const auto cleared = UnixSocketFile(config_.unix_path, config_.unix_mode).remove_stale();
    return cleared ? cleared : failure("listener {}: {}", config_.url, cleared.error().text);
  }
  asio::error_code error;
  const auto address = asio::ip::make_address(config_.host, error);
  if (error) return {};
  ListenSocket one(io_, tcp::endpoint(address, config_.port));
  error = bind(one);
  return error ? failure("listener {}: {}", config_.url, explain(one, error)) : Result<void>();
}

asio::error_code ListenerSockets::bind(ListenSocket& one) {
  asio::error_code error;
  AsioAcceptor& acceptor = one.acceptor;
  acceptor.open(one.endpoint.protocol(), error);
  if (!error) acceptor.set_option(AsioAcceptor::reuse_address(true), error);
  // Otherwise [::] would also bind 0.0.0.0, which could then not have its own listener.
  if (!error && one.endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(true), error);
  if (!error) acceptor.non_blocking(true, error);
  if (!error) acceptor.bind(one.endpoint, error);
  return error;
}

asio::error_code ListenerSockets::listen(ListenSocket& one) {
  asio::error_code error = bind(one);
  if (!error) one.acceptor.listen(kBacklog, error);
  if (error) return error;
  const auto bound =
      one.acceptor.local_endpoint(error);  // This has the port that the kernel chose.
  std::memcpy(one.endpoint.data(), bound.data(), std::min(bound.size(), one.endpoint.size()));
  return error;
}

std::string ListenerSockets::explain(const ListenSocket& one, const asio::error_code& error) {
  const std::string at = text_of(one.endpoint);
  if (error == asio::error::address_in_use)
    return at +
           " is in use by another process; stop that one ('ss -ltnp' shows it), or choose another "
           "port in 'listener'";
  if (error == asio::error::access_denied)
    return fmt::format("no permission to listen on {}; ports below 1024 need CAP_NET_BIND_SERVICE",
                       at);
  if (error.value() == EADDRNOTAVAIL)
    return "no interface of this machine has the address " + one.endpoint.address().to_string();
  return fmt::format("cannot listen on {}: {}", at, error.message());
}

void ListenerSockets::start() {
  for (const Shared& one : sockets_) wait(one);
}

void ListenerSockets::close() {
  if (socket_file_) socket_file_->remove();
  for (const Shared& one : std::exchange(sockets_, {})) {
    asio::error_code ignored;  // Nothing can be done about an error here.
    one->acceptor.close(ignored);
    one->pause.cancel();
  }
}

std::vector<Descriptor> ListenerSockets::release() {
  std::vector<Descriptor> released;
  for (const Shared& one : sockets_) {
    asio::error_code error;  // The next owner then binds anew.
    Descriptor socket(one->acceptor.release(error));
    if (error) break;
    released.push_back(std::move(socket));
  }
  if (released.size() < sockets_.size()) released.clear();
  close();
  return released;
}

std::vector<std::string> ListenerSockets::bound_urls() const {
  std::vector<std::string> urls;
  if (socket_file_) return {fmt::format("{}://{}", config_.scheme, config_.unix_path)};
  const std::string path = config_.websocket ? config_.websocket->path : "";
  for (const Shared& one : sockets_)
    urls.push_back(fmt::format("{}://{}{}", config_.scheme, text_of(one->endpoint), path));
  return urls;
}

void ListenerSockets::wait(const Shared& one) {
  one->acceptor.async_wait(AsioAcceptor::wait_read, [this, one](const asio::error_code& error) {
    if (!one->acceptor.is_open()) return;
    // The kernel may lack the memory to watch the socket, which is temporary.
    if (error) return accept_later(one, kNoFilesPause);
    for (int i = 0; i < kAcceptsMax; ++i)
      if (!accept_one(one)) return;
    wait(one);
  });
}

void ListenerSockets::accept_later(const Shared& one, Milliseconds pause) {
  one->pause.expires_after(pause);
  one->pause.async_wait([this, one](const asio::error_code& error) {
    if (!error && one->acceptor.is_open()) wait(one);
  });
}

bool ListenerSockets::accept_one(const Shared& one) {
  const Instant at = monotonic_now();
  if (const Instant next_at = callbacks_.next_at(at); next_at > at) {
    accept_later(one, next_at - at);
    return false;
  }
  tcp::endpoint peer;
  auto size = static_cast<socklen_t>(peer.capacity());
  Descriptor socket(
      ::accept4(one->acceptor.native_handle(), peer.data(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!socket) {
    const int error = errno;
    if (error == EINTR || error == ECONNABORTED) return true;
    if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
      callbacks_.warn("no file descriptor or memory for a new connection; raise " +
                      advice_for(Advice::file_limit) + ", or lower limits.max_connections");
      accept_later(one, kNoFilesPause);
    } else {
      wait(one);
    }
    return false;
  }
  // A Unix peer's path may not fit into `peer`, and is not needed.
  if (!socket_file_) peer.resize(size);
  callbacks_.accepted(std::move(socket), peer,
                      socket_file_ || one->endpoint.address().is_loopback());
  return true;
}

}  // namespace tandemq
