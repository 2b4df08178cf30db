#include "base/fmt.hpp"
#include "base/os/socket_address.hpp"
#include "config/host_port.hpp"
#include "replication/peer_address.hpp"
#include "replication/peer_link.hpp"

#include <cerrno>
#include <list>
#include <utility>

#include <asio/error.hpp>
#include <asio/ip/v6_only.hpp>
#include <asio/steady_timer.hpp>
#include <fcntl.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

using asio::ip::tcp;

constexpr int kBacklog = 256;  // Far more than the handshakes of a relay, so the link finds room.
constexpr Milliseconds kNoFilesPause = 100ms;  // The pause after running out of descriptors.

bool is_missing_family(const asio::error_code& error) {
  return error == asio::error::address_family_not_supported || error.value() == EADDRNOTAVAIL;
}

Error explain(const std::string& address, const tcp::endpoint& endpoint,
              const asio::error_code& error) {
  const std::string start = fmt::format("'{}': ", address);
  const std::string at = text_of(endpoint);
  if (error == asio::error::address_in_use) {
    return {
        fmt::format("{}{} is in use by another process; stop that one ('ss -ltnp' shows it), or "
                    "choose another port",
                    start, at)};
  }
  if (error == asio::error::access_denied) {
    return {fmt::format(
        "{}no permission to listen on {}; ports below 1024 need CAP_NET_BIND_SERVICE", start, at)};
  }
  if (error.value() == EADDRNOTAVAIL) {
    return {fmt::format("{}no interface of this machine has the address {}", start,
                        endpoint.address().to_string())};
  }
  return {fmt::format("{}cannot listen on {}: {}", start, at, error.message())};
}

asio::error_code listen(tcp::acceptor& acceptor, const tcp::endpoint& endpoint,
                        bool may_be_absent) {
  asio::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) ::fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  // Otherwise [::] would take 0.0.0.0 too.
  if (!error && endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(true), error);
  if (!error) acceptor.non_blocking(true, error);
  if (!error && may_be_absent) allow_absent_address(acceptor.native_handle());
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(kBacklog, error);
  return error;
}

}  // namespace

// One socket for each address of the name. Pending waits keep this object alive.
struct PeerListener::ListenSockets : std::enable_shared_from_this<ListenSockets> {
  struct ListenSocket {
    explicit ListenSocket(asio::io_context& context) : acceptor(context), pause(context) {}
    tcp::acceptor acceptor;
    asio::steady_timer pause;
  };

  ListenSockets(asio::io_context& context, std::function<void(tcp::socket)> to)
      : io(context), accepted(std::move(to)) {}

  Result<void> open(const std::string& address, bool may_be_absent);
  void close();
  void wait(ListenSocket& one);
  void wait_for_files(ListenSocket& one);
  void accept(ListenSocket& one);

  asio::io_context& io;
  const std::function<void(tcp::socket)> accepted;
  std::list<ListenSocket> all;  // A list, because pending waits refer to the elements.
};

Result<void> PeerListener::ListenSockets::open(const std::string& address, bool may_be_absent) {
  const TRY(parsed, parse_host_port(address));
  asio::error_code error;
  const auto found =
      tcp::resolver(io).resolve(parsed->host, std::to_string(parsed->port),
                                tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error) return failure("'{}': the name has no address: {}", address, error.message());
  for (const auto& entry : found) {
    ListenSocket& one = all.emplace_back(io);
    error = listen(one.acceptor, entry.endpoint(), may_be_absent);
    if (!error) continue;
    // A machine without IPv6 still has names with IPv6 addresses.
    if (!(found.size() > 1 && is_missing_family(error)))
      return tl::unexpected(explain(address, entry.endpoint(), error));
    all.pop_back();
  }
  if (all.empty()) return failure("'{}': no address of that name belongs to this machine", address);
  for (ListenSocket& one : all) wait(one);
  return {};
}

void PeerListener::ListenSockets::close() {
  for (ListenSocket& one : all) {
    asio::error_code ignored;  // A failure to close cannot be handled.
    one.acceptor.close(ignored);
    one.pause.cancel();
  }
}

void PeerListener::ListenSockets::wait(ListenSocket& one) {
  one.acceptor.async_wait(tcp::acceptor::wait_read,
                          [self = shared_from_this(), &one](const asio::error_code& error) {
                            if (!one.acceptor.is_open()) return;
                            error ? self->wait_for_files(one) : self->accept(one);
                          });
}

void PeerListener::ListenSockets::wait_for_files(ListenSocket& one) {
  one.pause.expires_after(kNoFilesPause);
  one.pause.async_wait([self = shared_from_this(), &one](const asio::error_code& error) {
    if (!error && one.acceptor.is_open()) self->wait(one);
  });
}

void PeerListener::ListenSockets::accept(ListenSocket& one) {
  const int descriptor =
      ::accept4(one.acceptor.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (descriptor < 0) {
    const bool full = errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
    return full ? wait_for_files(one) : wait(one);
  }
  asio::error_code error;
  const tcp protocol = one.acceptor.local_endpoint(error).protocol();
  tcp::socket socket(io);
  socket.assign(protocol, descriptor, error);
  wait(one);
  accepted(std::move(socket));  // The callback may close the listener.
}

PeerListener::PeerListener(asio::io_context& io, std::function<void(tcp::socket)> accepted)
    : sockets_(std::make_shared<ListenSockets>(io, std::move(accepted))) {}

PeerListener::~PeerListener() {
  sockets_->close();
}

Result<void> PeerListener::open(const std::string& address, bool may_be_absent) {
  return sockets_->open(address, may_be_absent);
}

void PeerListener::close() {
  sockets_->close();
}

std::uint16_t PeerListener::port() const {
  asio::error_code error;  // A closed socket gives port 0.
  if (sockets_->all.empty()) return 0;
  return sockets_->all.front().acceptor.local_endpoint(error).port();
}

}  // namespace tandemq
