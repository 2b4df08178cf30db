#include "outbound/dialer.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/text.hpp"
#include "outbound/client_handshakes.hpp"
#include "outbound/client_tls.hpp"
#include "outbound/http_message.hpp"

#include <utility>

#include <asio/connect.hpp>
#include <asio/ip/address.hpp>
#include <asio/ssl/error.hpp>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

constexpr Seconds kProbeInterval = 10s;
constexpr std::size_t kResponseHeadMax = 16'384;  // Bytes.

// If the server's address has moved to another machine, that machine responds to a probe with a
// reset. Without probes, a client that only waits for input would never notice.
void enable_keepalive(asio::ip::tcp::socket& socket) {
  const int on = 1;
  ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  const int idle = static_cast<int>(kKeepaliveIdle.count());
  const int interval = static_cast<int>(kProbeInterval.count());
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
}

}  // namespace

using asio::ip::tcp;

Dialer::Dialer(asio::io_context& io, ServerAddress address, Done done, Passed passed)
    : address_(std::move(address)),
      first_hop_(address_.proxy.value_or(HostPort{address_.host, address_.port})),
      resolver_(io),
      stream_(std::make_shared<ClientStream>(io)),
      done_(std::move(done)),
      passed_(std::move(passed)) {}

std::shared_ptr<Dialer> Dialer::dial(asio::io_context& io, ServerAddress address, Done done,
                                     Passed passed) {
  const std::shared_ptr<Dialer> dialer(
      new Dialer(io, std::move(address), std::move(done), std::move(passed)));
  dialer->resolve();
  return dialer;
}

void Dialer::cancel() {
  done_ = nullptr;
  resolver_.cancel();
  stream_->close();
}

// Returns a handler that calls `then` with a step's results, unless the dialer was cancelled.
template <class Then>
auto Dialer::step(Then then) {
  return [self = shared_from_this(), then](const asio::error_code& error, auto&&... results) {
    if (self->done_) then(*self, error, results...);
  };
}

// An IP address bypasses the resolver, which an unresponsive DNS server may keep busy.
void Dialer::resolve() {
  asio::error_code error;
  const asio::ip::address address = asio::ip::make_address(first_hop_.host, error);
  if (!error) {
    report_step(first_hop_.host + " is an address");
    return connect({tcp::endpoint(address, first_hop_.port)});
  }
  resolver_.async_resolve(first_hop_.host, std::to_string(first_hop_.port),
                          tcp::resolver::numeric_service,
                          step([](Dialer& self, const asio::error_code& failed,
                                  const tcp::resolver::results_type& found) {
                            if (failed) return self.fail("no such name: " + failed.message());
                            std::string addresses;
                            for (const auto& one : found)
                              append_item(addresses, one.endpoint().address().to_string());
                            self.report_step(addresses);
                            self.connect({found.begin(), found.end()});
                          }));
}

void Dialer::connect(const std::vector<tcp::endpoint>& endpoints) {
  step_ = kDialTcp;
  asio::async_connect(
      stream_->socket, endpoints,
      step([](Dialer& self, const asio::error_code& error, const auto&) {
        if (error) return self.fail("it cannot be reached: " + error.message());
        tcp::socket& socket = self.stream_->socket;
        asio::error_code gone;  // A later read detects a closed connection.
        const tcp::endpoint end = socket.remote_endpoint(gone);
        self.report_step(fmt::format("{} port {} is reachable", end.address().to_string(),
                                     self.first_hop_.port));
        ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
        socket.set_option(tcp::no_delay(true), gone);
        enable_keepalive(socket);
        self.tunnel();
      }));
}

void Dialer::tunnel() {
  if (!address_.proxy) return secure();
  step_ = kDialProxy;
  request(proxy_request({address_.host, address_.port}, address_.proxy_login), [](Dialer& self) {
    const ServerAddress& server = self.address_;
    const auto opened = check_proxy_response(self.response_, !server.proxy_login.empty());
    if (!opened) return self.fail(opened.error().text);
    self.report_step("it has opened a tunnel to " + format_host_port(server.host, server.port));
    self.secure();
  });
}

void Dialer::secure() {
  if (!address_.tls) return upgrade();
  step_ = kDialTls;
  auto& tls = stream_->tls.emplace(stream_->socket, *address_.tls);
  expect_server_name(tls.native_handle(),
                     address_.server_name.empty() ? address_.host : address_.server_name);
  tls.async_handshake(asio::ssl::stream_base::client,
                      step([](Dialer& self, const asio::error_code& failed) {
                        SSL* const connection = self.stream_->tls->native_handle();
                        if (failed) return self.fail(client_tls_failure(connection, failed));
                        if (self.passed_) self.report_step(describe_client_tls(connection));
                        self.upgrade();
                      }));
}

void Dialer::upgrade() {
  if (address_.websocket_path.empty()) return finish(stream_);
  step_ = kDialWebSocket;
  const std::string key = new_websocket_key();
  request(websocket_request({address_.host, address_.port}, address_.tls != nullptr,
                            address_.websocket_path, key),
          [key](Dialer& self) {
            const auto opened = check_websocket_response(self.response_, key);
            if (!opened) return self.fail(opened.error().text);
            self.stream_->websocket.emplace(*self.stream_);
            self.report_step(self.address_.websocket_path + " has the subprotocol mqtt");
            self.finish(self.stream_);
          });
}

void Dialer::request(std::string text, std::function<void(Dialer&)> then) {
  request_ = std::move(text);
  response_.clear();
  on_response_ = std::move(then);
  // A write error is ignored, because the read then fails too.
  stream_->write(asio::buffer(request_), step([](Dialer& self, const asio::error_code&,
                                                 std::size_t) { self.read_response(); }));
}

// Reads single bytes, because the bytes after the head belong to the next layer.
void Dialer::read_response() {
  const auto on_byte = step([](Dialer& self, const asio::error_code& error, std::size_t size) {
    const std::string_view head = self.response_;
    // An alert of TLS 1.3 about our certificate arrives after the handshake.
    if (error.category() == asio::error::get_ssl_category())
      return self.fail(client_tls_failure(self.stream_->tls->native_handle(), error));
    if (size == 1 && is_http_text(head.substr(head.size() - 1)) && !head.ends_with("\r\n\r\n") &&
        head.size() < kResponseHeadMax)
      return self.read_response();
    std::exchange(self.on_response_, nullptr)(self);
  });
  response_ += '\0';
  stream_->read_some(asio::buffer(&response_.back(), 1), on_byte);
}

void Dialer::report_step(const std::string& found) {
  if (passed_) passed_(step_, with_proxy_prefix(found));
}

// Names the proxy in the steps that concern it: the operator sees only the address of the server.
std::string Dialer::with_proxy_prefix(const std::string& clause) const {
  if (!address_.proxy || step_ == kDialTls || step_ == kDialWebSocket) return clause;
  return fmt::format("proxy {}: {}", format_host_port(first_hop_.host, first_hop_.port), clause);
}

void Dialer::fail(const Error& error) {
  stream_->close();
  finish(failure(with_proxy_prefix(error.text), error.cause));
}

void Dialer::finish(Result<std::shared_ptr<ClientStream>> result) {
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace tandemq
