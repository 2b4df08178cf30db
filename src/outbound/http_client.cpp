#include "outbound/http_client.hpp"

#include "base/ensure.hpp"
#include "base/ip_address.hpp"
#include "outbound/dialer.hpp"

#include <array>
#include <utility>

#include <asio/buffer.hpp>
#include <asio/error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>

namespace tandemq {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kReadBytes = 8'192;

}  // namespace

// One request after the other. Each has a number; what comes of an older one is not for us.
struct HttpClient::Wire : std::enable_shared_from_this<Wire> {
  Wire(asio::io_context& context, EtcdUrl to, std::shared_ptr<asio::ssl::context> with)
      : io(context), url(std::move(to)), tls_context(std::move(with)), timer(io) {}

  void post(const HttpRequest& request, const std::string& token, Clock::time_point deadline,
            Done then);
  void dial();
  void send();
  void read();
  void take(std::size_t size, bool ended);
  void fail(const std::string& why);
  void finish(tl::expected<HttpAnswer, Failure> result);
  void close();

  // Calls `then` with what came of a step, if that is still for us.
  template <class Then>
  auto step(Then then) {
    return [self = shared_from_this(), begun = number, on = connection, then](
               const asio::error_code& error, auto&&... results) {
      if (self->number == begun) then(*self, error, results...);
    };
  }

  asio::io_context& io;
  const EtcdUrl url;
  const std::shared_ptr<asio::ssl::context> tls_context;
  asio::steady_timer timer;                  // Of the whole request.
  std::shared_ptr<Dialer> dialer;            // Null: none is under way.
  std::shared_ptr<ClientStream> connection;  // Null: there is none.
  std::uint64_t number = 0;
  bool kept = false;  // The connection has served an older request.
  std::string outgoing;
  std::string incoming;
  std::array<char, kReadBytes> buffer{};
  Done done;
};

void HttpClient::Wire::post(const HttpRequest& request, const std::string& token,
                            Clock::time_point deadline, Done then) {
  ENSURE(done == nullptr, "one request at a time");
  ++number;
  done = std::move(then);
  outgoing = http_text(request, format_host_port(url.host, url.port), token);
  incoming.clear();
  kept = connection != nullptr;
  timer.expires_at(deadline);
  timer.async_wait(step([](Wire& self, const asio::error_code& error) {
    if (error) return;
    self.kept = false;  // A silent server has not hung up.
    self.fail("no answer in time");
  }));
  if (kept) return send();
  dial();
}

void HttpClient::Wire::dial() {
  dialer = Dialer::dial(io, {url.host, url.port, url.tls ? tls_context : nullptr},
                        [self = shared_from_this(), begun = number](auto dialled) {
                          if (self->number != begun) return;
                          self->dialer = nullptr;
                          if (!dialled) return self->fail(dialled.error().text);
                          self->connection = std::move(*dialled);
                          self->send();
                        });
}

void HttpClient::Wire::send() {
  connection->with([&](auto& stream) {
    asio::async_write(stream, asio::buffer(outgoing),
                      step([](Wire& self, const asio::error_code& error, std::size_t) {
                        if (error) return self.fail("it has hung up: " + error.message());
                        self.read();
                      }));
  });
}

void HttpClient::Wire::read() {
  connection->with([&](auto& stream) {
    stream.async_read_some(asio::buffer(buffer),
                           step([](Wire& self, const asio::error_code& error, std::size_t size) {
                             const bool ended = error == asio::error::eof;
                             if (error && !ended)
                               return self.fail("it has hung up: " + error.message());
                             self.take(size, ended);
                           }));
  });
}

void HttpClient::Wire::take(std::size_t size, bool ended) {
  incoming.append(buffer.data(), size);
  if (incoming.size() > kHttpAnswerMax) return fail("an answer that is too long");
  auto parsed = parse_http_answer(incoming, ended);
  if (!parsed) return fail(parsed.error().text);
  if (!*parsed) return read();
  if (!(*parsed)->stays_open) close();
  finish(std::move(**parsed));
}

void HttpClient::Wire::fail(const std::string& why) {
  const bool was_kept = kept && incoming.empty();
  close();
  finish(tl::unexpected<Failure>(Failure{why, was_kept}));
}

void HttpClient::Wire::finish(tl::expected<HttpAnswer, Failure> result) {
  ++number;
  timer.cancel();
  const Done last = std::exchange(done, nullptr);
  last(std::move(result));
}

void HttpClient::Wire::close() {
  if (dialer != nullptr) std::exchange(dialer, nullptr)->cancel();
  if (connection != nullptr) std::exchange(connection, nullptr)->close();
}

HttpClient::HttpClient(asio::io_context& io, EtcdUrl url, std::shared_ptr<asio::ssl::context> tls)
    : wire_(std::make_shared<Wire>(io, std::move(url), std::move(tls))) {}

HttpClient::~HttpClient() {
  if (wire_ == nullptr) return;  // Moved from.
  const Done last = std::exchange(wire_->done, nullptr);
  ++wire_->number;
  wire_->timer.cancel();
  wire_->close();
}

HttpClient::HttpClient(HttpClient&&) noexcept = default;

void HttpClient::post(const HttpRequest& request, const std::string& token,
                      Clock::time_point deadline, Done done) {
  wire_->post(request, token, deadline, std::move(done));
}

const EtcdUrl& HttpClient::url() const {
  return wire_->url;
}

}  // namespace tandemq
