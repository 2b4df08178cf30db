#include "transport/dialer.hpp"

#include "transport/client_tls.hpp"

#include <utility>

#include <asio/connect.hpp>
#include <asio/ip/address.hpp>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

constexpr int kSilence_s = 10;

// If the server's address has moved to another machine, that one answers with a reset. A client
// that only waits for something would not notice it.
void look_when_silent(asio::ip::tcp::socket& socket) {
  const int on = 1;
  ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &kSilence_s, sizeof kSilence_s);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPINTVL, &kSilence_s, sizeof kSilence_s);
}

}  // namespace

using asio::ip::tcp;

bool ClientStream::is_sending() {
  constexpr std::uint32_t kRecent_ms = 2'000;
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
         info.tcpi_unacked > 1 && info.tcpi_last_ack_recv < kRecent_ms;
}

void ClientStream::close() {
  asio::error_code ignored;  // Closing is all that can be done.
  socket.close(ignored);
}

Dialer::Dialer(asio::io_context& io, ServerAddress address, Done done, Passed passed)
    : address_(std::move(address)),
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

// Calls `then` with what came of a step, unless the dialer was cancelled.
template <class Then>
auto Dialer::step(Then then) {
  return [self = shared_from_this(), then](const asio::error_code& error, auto&&... results) {
    if (self->done_) then(*self, error, results...);
  };
}

// An address needs no resolver, which a server of names that is silent may keep busy.
void Dialer::resolve() {
  asio::error_code error;
  const asio::ip::address address = asio::ip::make_address(address_.host, error);
  if (!error) {
    pass(kDialName, address_.host + " is an address");
    return connect({tcp::endpoint(address, address_.port)});
  }
  resolver_.async_resolve(
      address_.host, std::to_string(address_.port), tcp::resolver::numeric_service,
      step([](Dialer& self, const asio::error_code& failed,
              const tcp::resolver::results_type& found) {
        if (failed) return self.fail("no such name: " + failed.message());
        std::string addresses;
        for (const auto& one : found)
          addresses += (addresses.empty() ? "" : ", ") + one.endpoint().address().to_string();
        self.pass(kDialName, addresses);
        self.connect({found.begin(), found.end()});
      }));
}

void Dialer::connect(const std::vector<tcp::endpoint>& endpoints) {
  asio::async_connect(stream_->socket, endpoints,
                      step([](Dialer& self, const asio::error_code& error, const auto&) {
                        if (error) return self.fail("it cannot be reached: " + error.message());
                        tcp::socket& socket = self.stream_->socket;
                        asio::error_code gone;  // Reading finds it.
                        const tcp::endpoint end = socket.remote_endpoint(gone);
                        self.pass(kDialTcp, end.address().to_string() + " port " +
                                                std::to_string(self.address_.port) + " answers");
                        ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
                        socket.set_option(tcp::no_delay(true), gone);
                        look_when_silent(socket);
                        if (self.address_.tls) return self.secure();
                        self.finish(self.stream_);
                      }));
}

void Dialer::secure() {
  auto& tls = stream_->tls.emplace(stream_->socket, *address_.tls);
  expect_server_name(tls.native_handle(), address_.host);
  tls.async_handshake(asio::ssl::stream_base::client,
                      step([](Dialer& self, const asio::error_code& failed) {
                        SSL* const connection = self.stream_->tls->native_handle();
                        if (failed) return self.fail(client_tls_failure(connection, failed));
                        if (self.passed_) self.pass(kDialTls, client_tls_finding(connection));
                        self.finish(self.stream_);
                      }));
}

void Dialer::pass(std::string_view step, const std::string& found) {
  if (passed_) passed_(step, found);
}

void Dialer::fail(std::string why) {
  stream_->close();
  finish(failure(std::move(why)));
}

void Dialer::finish(Result<std::shared_ptr<ClientStream>> result) {
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace tandemq
