#include "failover/probes/gateway_probe.hpp"

#include "base/os/descriptor.hpp"
#include "base/platform.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <asio/ip/icmp.hpp>
#include <netinet/in.h>
#include <sys/socket.h>

namespace tandemq {
namespace {

constexpr std::size_t kPacketMax = 512;  // Large enough for any valid reply with its IP header.

// Returns the descriptor, or -1 with errno set.
int open_socket(EchoFamily family) {
  const int domain = family == EchoFamily::v4 ? AF_INET : AF_INET6;
  const int protocol = family == EchoFamily::v4 ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6};
  constexpr int kHow = SOCK_NONBLOCK | SOCK_CLOEXEC;
  const int socket = ::socket(domain, SOCK_DGRAM | kHow, protocol);
  return socket >= 0 ? socket : ::socket(domain, SOCK_RAW | kHow, protocol);
}

EchoFamily family_of(const asio::ip::address& address) {
  return address.is_v4() ? EchoFamily::v4 : EchoFamily::v6;
}

}  // namespace

GatewayProbe::GatewayProbe(asio::io_context& io, Config config, Callbacks callbacks)
    : io_(io),
      config_(std::move(config)),
      callbacks_(std::move(callbacks)),
      record_(config_.gap),
      timer_(io) {}

Result<void> GatewayProbe::start() {
  for (const std::string& text : config_.gateways) {
    asio::error_code error;
    gateways_.push_back(asio::ip::make_address(text, error));
    if (error) return failure("failover.gateway = '{}': expected an IP address", text);
  }
  for (PingSocket& ping : sockets_) {
    const bool needed = std::any_of(
        gateways_.begin(), gateways_.end(),
        [&ping](const asio::ip::address& one) { return family_of(one) == ping.family; });
    if (!needed) continue;
    if (auto opened = open(ping); !opened) return opened;
    receive(ping);
  }
  send_pings();
  schedule_pings();
  return {};
}

Result<void> GatewayProbe::open(PingSocket& ping) {
  Descriptor socket(open_socket(ping.family));
  if (!socket)
    return failure("failover.gateway: this process may not ping ({}): {}", std::strerror(errno),
                   advice_for(Advice::allow_ping));
  asio::error_code error;
  ping.socket.emplace(io_);
  ping.socket->assign(socket.number(), error);
  if (error) return failure("failover.gateway: " + error.message());
  socket.release();  // Asio owns it now.
  return {};
}

void GatewayProbe::stop() {
  stopped_ = true;
  timer_.cancel();
  asio::error_code ignored;  // A failure to close cannot be handled.
  for (PingSocket& ping : sockets_)
    if (ping.socket) ping.socket->close(ignored);
}

// ---------------------------------------------------------------- sending

void GatewayProbe::schedule_pings() {
  timer_.expires_after(config_.interval);
  timer_.async_wait([this](const asio::error_code& error) {
    if (error || stopped_) return;
    log_change();
    send_pings();
    schedule_pings();
  });
}

// Send errors are ignored: an unreachable network looks the same as a silent one.
void GatewayProbe::send_pings() {
  sent_.push_back({++number_, callbacks_.now()});
  if (sent_.size() > kSentKept) sent_.pop_front();
  for (const asio::ip::address& gateway : gateways_) {
    PingSocket& ping = sockets_[gateway.is_v4() ? 0 : 1];
    const asio::ip::icmp::endpoint to(gateway, 0);
    const std::string packet = echo_request(ping.family, config_.nonce, number_);
    static_cast<void>(::sendto(ping.socket->native_handle(), packet.data(), packet.size(), 0,
                               to.data(), static_cast<socklen_t>(to.size())));
  }
}

bool GatewayProbe::responds() const {
  return !record_.since().is_never() &&
         callbacks_.now() - record_.responded_at() <= config_.gap + config_.interval;
}

void GatewayProbe::log_change() {
  // Right after the start, the first reply may still be in transit.
  if (number_ * config_.interval <= config_.gap || responds() == logged_responding_) return;
  logged_responding_ = !logged_responding_;
  callbacks_.warn(logged_responding_
                      ? "a gateway is reachable again (failover.gateway)"
                      : "no gateway is reachable (failover.gateway): this node may be cut off");
}

// ---------------------------------------------------------------- receiving

void GatewayProbe::receive(PingSocket& ping) {
  ping.socket->async_wait(asio::posix::stream_descriptor::wait_read,
                          [this, &ping](const asio::error_code& error) {
                            if (error || stopped_) return;
                            read(ping);
                            receive(ping);
                          });
}

void GatewayProbe::read(PingSocket& ping) {
  std::array<char, kPacketMax> input{};
  while (true) {
    asio::ip::icmp::endpoint from;
    auto size = static_cast<socklen_t>(from.capacity());
    const ssize_t count =
        ::recvfrom(ping.socket->native_handle(), input.data(), input.size(), 0, from.data(), &size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return;
    from.resize(size);
    const bool is_gateway =
        std::find(gateways_.begin(), gateways_.end(), from.address()) != gateways_.end();
    const auto number = read_echo_reply(ping.family, config_.nonce,
                                        ByteView(input.data(), static_cast<std::size_t>(count)));
    if (is_gateway && number) on_reply(*number);
  }
}

void GatewayProbe::on_reply(std::uint64_t number) {
  const auto sent = std::find_if(sent_.begin(), sent_.end(),
                                 [number](const Sent& one) { return one.number == number; });
  if (sent != sent_.end()) record_.on_response(number, sent->at, number_, callbacks_.now());
}

}  // namespace tandemq
