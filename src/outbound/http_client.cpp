#include "outbound/http_client.hpp"

#include "base/ensure.hpp"
#include "base/ip_address.hpp"
#include "outbound/dialer.hpp"

#include <array>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kReadBytes = 8'192;

}  // namespace

// Requests run one at a time. Each has a number, so that late results of an older one are ignored.
struct HttpClient::Impl : std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& context, ServiceUrl to, std::shared_ptr<asio::ssl::context> with)
      : io(context), url(std::move(to)), tls_context(std::move(with)), timer(io) {}

  void begin(const HttpRequest& request, const std::string& token, Clock::time_point deadline,
             Done then);
  void dial();
  void send();
  void read();
  void on_data(std::size_t size, bool ended);
  void fail(const std::string& reason, Error::Cause cause = Error::Cause::other);
  void finish(tl::expected<HttpResponse, Failure> result);
  void close();

  // Returns a handler that calls `then` with a step's results, if the request is still current.
  template <class Then>
  auto step(Then then) {
    return [self = shared_from_this(), begun = number, on = connection, then](
               const asio::error_code& error, auto&&... results) {
      if (self->number == begun) then(*self, error, results...);
    };
  }

  asio::io_context& io;
  const ServiceUrl url;
  const std::shared_ptr<asio::ssl::context> tls_context;
  asio::steady_timer timer;                  // The deadline of the whole request.
  std::shared_ptr<Dialer> dialer;            // Null unless a dial is in progress.
  std::shared_ptr<ClientStream> connection;  // Null while not connected.
  std::uint64_t number = 0;
  bool reused = false;  // Whether the connection has served an earlier request.
  std::string outgoing;
  std::string incoming;
  std::array<char, kReadBytes> buffer{};
  Done done;
};

void HttpClient::Impl::begin(const HttpRequest& request, const std::string& token,
                             Clock::time_point deadline, Done then) {
  ENSURE(done == nullptr, "one request at a time");
  ++number;
  done = std::move(then);
  outgoing = http_text(request, format_host_port(url.host, url.port), token);
  incoming.clear();
  reused = connection != nullptr;
  timer.expires_at(deadline);
  timer.async_wait(step([](Impl& self, const asio::error_code& error) {
    if (error) return;
    self.reused = false;  // A timeout does not mean that the connection was stale.
    self.fail("no response in time");
  }));
  if (reused) return send();
  dial();
}

void HttpClient::Impl::dial() {
  dialer = Dialer::dial(io, {url.host, url.port, url.tls ? tls_context : nullptr},
                        [self = shared_from_this(), begun = number](auto dialled) {
                          if (self->number != begun) return;
                          self->dialer = nullptr;
                          if (!dialled)
                            return self->fail(dialled.error().text, dialled.error().cause);
                          self->connection = std::move(*dialled);
                          self->send();
                        });
}

void HttpClient::Impl::send() {
  connection->write(asio::buffer(outgoing),
                    step([](Impl& self, const asio::error_code& error, std::size_t) {
                      if (error)
                        return self.fail("it has closed the connection: " + error.message());
                      self.read();
                    }));
}

void HttpClient::Impl::read() {
  connection->read_some(asio::buffer(buffer),
                        step([](Impl& self, const asio::error_code& error, std::size_t size) {
                          const bool ended = error == asio::error::eof;
                          if (error && !ended)
                            return self.fail("it has closed the connection: " + error.message());
                          self.on_data(size, ended);
                        }));
}

void HttpClient::Impl::on_data(std::size_t size, bool ended) {
  incoming.append(buffer.data(), size);
  if (incoming.size() > kHttpResponseMax) return fail("a response that is too long");
  auto parsed = parse_http_response(incoming, ended);
  if (!parsed) return fail(parsed.error().text);
  if (!*parsed) return read();
  if (!(*parsed)->stays_open) close();
  finish(std::move(**parsed));
}

void HttpClient::Impl::fail(const std::string& reason, Error::Cause cause) {
  const bool stale_connection = reused && incoming.empty();
  close();
  finish(tl::unexpected<Failure>(Failure{reason, stale_connection, cause}));
}

void HttpClient::Impl::finish(tl::expected<HttpResponse, Failure> result) {
  ++number;
  timer.cancel();
  const Done last = std::exchange(done, nullptr);
  last(std::move(result));
}

void HttpClient::Impl::close() {
  if (dialer != nullptr) std::exchange(dialer, nullptr)->cancel();
  if (connection != nullptr) std::exchange(connection, nullptr)->close();
}

HttpClient::HttpClient(asio::io_context& io, ServiceUrl url,
                       std::shared_ptr<asio::ssl::context> tls)
    : impl_(std::make_shared<Impl>(io, std::move(url), std::move(tls))) {}

HttpClient::~HttpClient() {
  if (impl_ == nullptr) return;  // Moved from.
  const Done last = std::exchange(impl_->done, nullptr);
  ++impl_->number;
  impl_->timer.cancel();
  impl_->close();
}

HttpClient::HttpClient(HttpClient&&) noexcept = default;

void HttpClient::send(const HttpRequest& request, const std::string& token,
                      Clock::time_point deadline, Done done) {
  impl_->begin(request, token, deadline, std::move(done));
}

const ServiceUrl& HttpClient::url() const {
  return impl_->url;
}

}  // namespace tandemq
