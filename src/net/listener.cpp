#include "net/listener.hpp"

#include "base/ip_address.hpp"
#include "base/platform.hpp"
#include "os/socket_address.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <utility>

#include <asio/ip/v6_only.hpp>
#include <fmt/core.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

using asio::ip::tcp;

constexpr int kBacklog = 65'535;  // The kernel caps it at net.core.somaxconn.
constexpr int kAcceptsMax = 64;   // Accepts per handler, so that others get their turn.
constexpr Milliseconds kNoFilesPause = 100ms;  // The wait for a free file descriptor.

// Returns the monotonic time for the accept budget.
Instant now() {
  return to_instant(std::chrono::steady_clock::now());
}

std::string text_of(const tcp::endpoint& endpoint) {
  return format_host_port(endpoint.address().to_string(), endpoint.port());
}

ProxyUse use_of(const ListenerConfig& config) {
  if (config.proxies.empty()) return ProxyUse::none;
  return config.proxy_user ? ProxyUse::address_and_user : ProxyUse::address;
}

bool is_missing_family(const asio::error_code& error) {
  return error == asio::error::address_family_not_supported || error.value() == EADDRNOTAVAIL;
}

}  // namespace

Listener::Listener(asio::io_context& io, ListenerConfig config, Acceptor& acceptor,
                   std::shared_ptr<const TlsContext> tls)
    : io_(io), config_(std::move(config)), url_(config_.url), acceptor_(acceptor) {
  transport_.tls = std::move(tls);
  if (config_.websocket)
    transport_.websocket = std::make_shared<const ListenerWebSocket>(*config_.websocket);
  transport_.proxy = use_of(config_);
}

Result<void> Listener::open() {
  if (!config_.unix_path.empty()) return open_socket_file();
  tcp::resolver resolver(io_);
  asio::error_code error;
  const auto found =
      resolver.resolve(config_.host, std::to_string(config_.port),
                       tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error)
    return failure("listener {}: the name '{}' has no address: {}", config_.url, config_.host,
                   error.message());
  for (const auto& entry : found) {
    ListenSocket& listen_socket = listen_sockets_.emplace_back(io_, entry.endpoint());
    error = open(listen_socket);
    if (!error) continue;
    // A machine without IPv6 still has names with IPv6 addresses.
    if (!(found.size() > 1 && is_missing_family(error)))
      return failure("listener {}: {}", config_.url, explain(listen_socket, error));
    listen_sockets_.pop_back();
  }
  if (listen_sockets_.empty())
    return failure("listener {}: no address of '{}' belongs to this machine", config_.url,
                   config_.host);
  return {};
}

Result<void> Listener::open_socket_file() {
  socket_file_ = std::make_unique<UnixSocketFile>(config_.unix_path, config_.unix_mode);
  auto socket = socket_file_->open(kBacklog);
  if (!socket) return failure("listener {}: {}", config_.url, socket.error().text);
  asio::error_code error;
  ListenSocket& listen_socket = listen_sockets_.emplace_back(io_, tcp::endpoint());
  listen_socket.acceptor.assign(asio::generic::stream_protocol(AF_UNIX, 0), socket->release(),
                                error);
  return error ? failure("listener {}: {}", config_.url, error.message()) : Result<void>();
}

Result<void> Listener::try_to_open() {
  if (!config_.unix_path.empty()) {
    const auto cleared = UnixSocketFile(config_.unix_path, config_.unix_mode).remove_stale();
    return cleared ? cleared : failure("listener {}: {}", config_.url, cleared.error().text);
  }
  asio::error_code error;
  const auto address = asio::ip::make_address(config_.host, error);
  if (error) return {};
  ListenSocket listen_socket(io_, tcp::endpoint(address, config_.port));
  error = bind(listen_socket);
  return error ? failure("listener {}: {}", config_.url, explain(listen_socket, error))
               : Result<void>();
}

asio::error_code Listener::bind(ListenSocket& listen_socket) {
  asio::error_code error;
  AsioAcceptor& acceptor = listen_socket.acceptor;
  acceptor.open(listen_socket.endpoint.protocol(), error);
  if (!error) acceptor.set_option(AsioAcceptor::reuse_address(true), error);
  // Otherwise [::] would also bind 0.0.0.0, which could then not have its own listener.
  if (!error && listen_socket.endpoint.address().is_v6())
    acceptor.set_option(asio::ip::v6_only(true), error);
  if (!error) acceptor.non_blocking(true, error);
  if (!error) acceptor.bind(listen_socket.endpoint, error);
  return error;
}

asio::error_code Listener::open(ListenSocket& listen_socket) {
  AsioAcceptor& acceptor = listen_socket.acceptor;
  asio::error_code error = bind(listen_socket);
  if (!error) acceptor.listen(kBacklog, error);
  if (error) return error;
  const auto bound = acceptor.local_endpoint(error);  // This has the port that the kernel chose.
  std::memcpy(listen_socket.endpoint.data(), bound.data(),
              std::min(bound.size(), listen_socket.endpoint.size()));
  return error;
}

std::string Listener::explain(const ListenSocket& listen_socket, const asio::error_code& error) {
  const std::string at = text_of(listen_socket.endpoint);
  if (error == asio::error::address_in_use)
    return at +
           " is in use by another process; stop that one ('ss -ltnp' shows it), or choose another "
           "port in 'listener'";
  if (error == asio::error::access_denied)
    return fmt::format("no permission to listen on {}; ports below 1024 need CAP_NET_BIND_SERVICE",
                       at);
  if (error.value() == EADDRNOTAVAIL)
    return "no interface of this machine has the address " +
           listen_socket.endpoint.address().to_string();
  return fmt::format("cannot listen on {}: {}", at, error.message());
}

void Listener::start() {
  for (ListenSocket& listen_socket : listen_sockets_) wait(listen_socket);
}

void Listener::close() {
  if (socket_file_) socket_file_->remove();
  for (ListenSocket& listen_socket : listen_sockets_) {
    asio::error_code ignored;  // Nothing can be done about an error here.
    listen_socket.acceptor.close(ignored);
    listen_socket.pause.cancel();
  }
}

std::vector<std::string> Listener::bound_urls() const {
  std::vector<std::string> urls;
  if (socket_file_) return {fmt::format("{}://{}", config_.scheme, config_.unix_path)};
  const std::string path = transport_.websocket ? transport_.websocket->path : "";
  for (const ListenSocket& listen_socket : listen_sockets_)
    urls.push_back(fmt::format("{}://{}{}", config_.scheme, text_of(listen_socket.endpoint), path));
  return urls;
}

void Listener::wait(ListenSocket& listen_socket) {
  if (!listen_socket.acceptor.is_open()) return;
  listen_socket.acceptor.async_wait(
      AsioAcceptor::wait_read, [this, &listen_socket](const asio::error_code& error) {
        if (error == asio::error::operation_aborted) return;
        // The kernel may lack the memory to watch the socket, which is temporary.
        error ? accept_later(listen_socket, kNoFilesPause) : accept_waiting(listen_socket);
      });
}

void Listener::accept_later(ListenSocket& listen_socket, Milliseconds pause) {
  listen_socket.pause.expires_after(pause);
  listen_socket.pause.async_wait([this, &listen_socket](const asio::error_code& error) {
    if (!error) wait(listen_socket);
  });
}

void Listener::accept_waiting(ListenSocket& listen_socket) {
  if (!listen_socket.acceptor.is_open()) return;
  for (int i = 0; i < kAcceptsMax; ++i)
    if (!accept_one(listen_socket)) return;
  wait(listen_socket);
}

bool Listener::accept_one(ListenSocket& listen_socket) {
  const Instant at = now();
  if (const Instant next_at = acceptor_.next_at(config_.number, at); next_at > at) {
    accept_later(listen_socket, next_at - at);
    return false;
  }
  tcp::endpoint peer;
  auto size = static_cast<socklen_t>(peer.capacity());
  const int socket = ::accept4(listen_socket.acceptor.native_handle(), peer.data(), &size,
                               SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (socket < 0) {
    const int error = errno;
    if (error == EINTR || error == ECONNABORTED) return true;
    if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
      acceptor_.warn_rate_limited("no file descriptor or memory for a new connection; raise " +
                                      advice_for(Advice::file_limit) +
                                      ", or lower limits.max_connections",
                                  at);
      accept_later(listen_socket, kNoFilesPause);
    } else {
      wait(listen_socket);
    }
    return false;
  }
  // A Unix peer's path may not fit into `peer`, and is not needed.
  if (!socket_file_) peer.resize(size);
  auto origin = std::make_unique<Origin>(origin_of(socket, listen_socket, peer));
  if (!config_.proxies.empty() && !is_proxy(peer)) {
    acceptor_.refuse_unlisted(Descriptor(socket), *origin, at);
    return true;
  }
  acceptor_.dispatch(socket, std::move(origin), transport_);
  return true;
}

Origin Listener::origin_of(int socket, const ListenSocket& listen_socket,
                           const tcp::endpoint& peer) const {
  Origin origin;
  origin.address = socket_file_ ? unix_peer_text(socket) : text_of(peer);
  origin.listener = url_;
  origin.listener_number = config_.number;
  origin.loopback = socket_file_ || listen_socket.endpoint.address().is_loopback();
  return origin;
}

bool Listener::is_proxy(const tcp::endpoint& peer) const {
  const auto from = endpoint_of(peer.data());
  return from &&
         std::any_of(config_.proxies.begin(), config_.proxies.end(),
                     [&](const IpNetwork& proxies) { return proxies.contains(from->address); });
}

}  // namespace tandemq
