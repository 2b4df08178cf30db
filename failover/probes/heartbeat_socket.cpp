#include "failover/probes/heartbeat_socket.hpp"

#include "base/fmt.hpp"
#include "base/os/socket_address.hpp"
#include "config/host_port.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq {

using asio::ip::udp;

namespace {

constexpr Milliseconds kWarnEvery = 60s;

}  // namespace

HeartbeatSocket::HeartbeatSocket(asio::io_context& io, Config config, Heartbeat heartbeat,
                                 Callbacks callbacks)
    : config_(std::move(config)),
      heartbeat_(std::move(heartbeat)),
      callbacks_(std::move(callbacks)),
      socket_(io),
      resolver_(io),
      timer_(io) {}

Result<void> HeartbeatSocket::start() {
  const auto address = parse_host_port(config_.listen);
  if (!address) return failure("heartbeat.listen = " + address.error().text);
  asio::error_code error;
  const auto found = resolver_.resolve(address->host, std::to_string(address->port),
                                       udp::resolver::passive, error);
  if (!error) socket_.open(found.begin()->endpoint().protocol(), error);
  if (!error) allow_absent_address(socket_.native_handle());
  if (!error) socket_.bind(found.begin()->endpoint(), error);
  if (!error) socket_.non_blocking(true, error);
  if (error) return failure("heartbeat.listen = '{}': {}", config_.listen, error.message());
  receive();
  send();
  send_later();
  return {};
}

void HeartbeatSocket::stop() {
  stopped_ = true;
  asio::error_code ignored;  // A failure to close cannot be handled.
  socket_.close(ignored);
  resolver_.cancel();
  timer_.cancel();
}

std::uint16_t HeartbeatSocket::port() const {
  asio::error_code error;
  const udp::endpoint endpoint = socket_.local_endpoint(error);
  return error ? std::uint16_t{0} : endpoint.port();
}

// ---------------------------------------------------------------- sending

void HeartbeatSocket::send_if_changed() {
  if (!stopped_ && peer_ && callbacks_.own_state() != last_sent_) send();
}

void HeartbeatSocket::send_later() {
  timer_.expires_after(config_.interval);
  timer_.async_wait([this](const asio::error_code& error) {
    if (error || stopped_) return;
    send();
    send_later();
  });
}

void HeartbeatSocket::send() {
  if (!peer_) return resolve();
  last_sent_ = callbacks_.own_state();
  asio::error_code lost;  // Ignored, like a datagram that is lost in transit.
  socket_.send_to(asio::buffer(heartbeat_.beat(last_sent_, callbacks_.now())), *peer_, 0, lost);
}

void HeartbeatSocket::resolve() {
  if (std::exchange(resolving_, true)) return;
  const auto address = parse_host_port(config_.peer);
  if (!address) return warn("heartbeat.peer = " + address.error().text);
  asio::error_code ignored;  // The socket is bound.
  const udp protocol = socket_.local_endpoint(ignored).protocol();
  // An address must not wait in the resolver's only thread, behind the lookup of another name.
  asio::error_code not_numeric;
  const udp::endpoint numeric(asio::ip::make_address(address->host, not_numeric), address->port);
  if (!not_numeric && numeric.protocol() == protocol) {
    peer_ = numeric;
    return asio::post(socket_.get_executor(), [this] {
      if (!stopped_) send();
    });
  }
  resolver_.async_resolve(
      protocol, address->host, std::to_string(address->port),
      [this](const asio::error_code& error, const udp::resolver::results_type& found) {
        if (stopped_) return;
        resolving_ = false;
        if (error)
          return warn(fmt::format("heartbeat.peer = '{}': {}", config_.peer, error.message()));
        peer_ = found.begin()->endpoint();
        send();
      });
}

// ---------------------------------------------------------------- receiving

void HeartbeatSocket::receive() {
  socket_.async_receive_from(asio::buffer(input_), sender_,
                             [this](const asio::error_code& error, std::size_t size) {
                               if (stopped_) return;
                               if (!error) on_datagram(ByteView(input_.data(), size));
                               if (!stopped_) receive();
                             });
}

void HeartbeatSocket::on_datagram(ByteView bytes) {
  const auto receipt = heartbeat_.on_datagram(bytes, callbacks_.now());
  if (!receipt)
    return warn(fmt::format("heartbeat: a datagram from {} was rejected: {}",
                            sender_.address().to_string(), receipt.error().text));
  if (receipt->needs_reply) send();
  if (receipt->counts) callbacks_.received();
}

void HeartbeatSocket::warn(const std::string& message) {
  const Instant now = callbacks_.now();
  if (message == warned_ && now - warned_at_ < kWarnEvery) return;
  warned_ = message;
  warned_at_ = now;
  callbacks_.warn(message);
}

}  // namespace tandemq
