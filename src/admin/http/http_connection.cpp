#include "admin/http/http_connection.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "base/time.hpp"
#include "os/socket_address.hpp"
#include "outbound/http_message.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr Milliseconds kStopPoll = 50ms;  // A blocked worker notices a stop within this time.
constexpr int kUnreadReads = 16;          // Each read fills one buffer.
constexpr std::size_t kReadSize = 4'096;
constexpr char kTlsHandshakeRecord = 0x16;  // The type of the first record (RFC 8446, section 5.1).
constexpr std::string_view kHeadEnd = "\r\n\r\n";

// Bytes. A request is in the input buffer or in its parsed fields. TLS adds its state and a record
// in each direction, and during the handshake the buffer for the longest message of the protocol.
constexpr std::size_t kPlainMemory = 48U << 10U;
constexpr std::size_t kTlsMemory = 96U << 10U;
constexpr std::size_t kHandshakeMemory = 256U << 10U;

std::string peer_address_of(int socket) {
  const auto peer = peer_endpoint(socket);
  return peer ? format_endpoint(*peer) : "";
}

// The server of cpp-httplib without its sockets. Hides how the versions 0.11 and 0.18 of Debian 12
// and 13 differ.
class HttpEngine : public httplib::Server {
 public:
  void process(auto& stream) {
    svr_sock_ = stream.socket();  // Without a socket here, the library ends a stream at once.
    bool closed = false;
    if constexpr (requires { this->process_request(stream, true, closed, nullptr); }) {
      this->process_request(stream, true, closed, nullptr);
    } else {
      this->process_request(stream, "", 0, "", 0, true, closed, nullptr);
    }
  }
};

}  // namespace

// Gives the library a fixed request in place of the client's, and takes its response. No method
// is marked `override`, because the virtual ones differ between the versions of the library.
class HttpConnection::ResponseStream : public httplib::Stream {
 public:
  // Brotli is not offered: it takes 20 times as long as gzip, 29 ms for 17 KB of metrics.
  explicit ResponseStream(HttpConnection& connection)
      : connection_(connection),
        unread_(fmt::format(
            "{} / HTTP/1.1\r\n{}", connection.request_.method == "HEAD" ? "HEAD" : "GET",
            connection.request_.accepts_gzip ? "Accept-Encoding: gzip\r\n\r\n" : "\r\n")) {}

  ssize_t read(char* to, std::size_t size) {
    const std::size_t count = unread_.copy(to, size);
    unread_.erase(0, count);
    return static_cast<ssize_t>(count);
  }
  ssize_t write(const char* from, std::size_t size) {
    connection_.output_.append(from, size);
    failed_ =
        failed_ || (connection_.is_trusted() && !connection_.complete(&HttpConnection::flush));
    return failed_ ? -1 : static_cast<ssize_t>(size);
  }
  bool is_readable() const { return !unread_.empty(); }
  // socat and `nc -N` shut down their output after the request, and then read the response. A unix
  // socket reports a full close as POLLHUP. With TCP both look the same, and count as a disconnect.
  bool is_writable() const {
    pollfd closed{socket(), static_cast<short>(connection_.address_.empty() ? 0 : POLLRDHUP), 0};
    return !failed_ && poll(&closed, 1, 0) <= 0;
  }
  bool wait_readable() const { return is_readable(); }
  bool wait_writable() const { return is_writable(); }
  time_t duration() const { return 0; }
  void get_remote_ip_and_port(std::string&, int&) const {}
  void get_local_ip_and_port(std::string&, int&) const {}
  socket_t socket() const { return connection_.socket(); }

 private:
  HttpConnection& connection_;
  std::string unread_;
  bool failed_ = false;
};

HttpConnection::HttpConnection(int socket, std::shared_ptr<SSL_CTX> context,
                               const std::atomic<bool>& stopping)
    : socket_(socket),
      address_(peer_address_of(socket)),
      context_(std::move(context)),
      stopping_(stopping),
      awaited_(POLLIN) {
  const int on = 1;  // The library writes head and body one after the other.
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

HttpConnection::~HttpConnection() {
  if (tls_) SSL_shutdown(tls_.get());
  ERR_clear_error();
  // Unread bytes would make the kernel discard the response.
  char unread[kReadSize];
  for (int i = 0; i < kUnreadReads; ++i)
    if (recv(socket_.number(), unread, sizeof unread, 0) <= 0) break;
}

HttpConnection::Progress HttpConnection::read_request() {
  if (const Progress detected = detect_tls(); detected != Progress::done) return detected;
  Progress progress = read_head();
  if (progress == Progress::done && request_.error_status == 0 &&
      request_.content_length <= kSmallBodyMax)
    progress = read_rest_of_body();
  return progress == Progress::closed ? abandon_request() : progress;
}

HttpConnection::Progress HttpConnection::abandon_request() {
  if (!has_head_ && input_.empty()) return Progress::closed;
  request_ = parse_request_head({});
  return Progress::done;
}

// The first read does the handshake.
HttpConnection::Progress HttpConnection::detect_tls() {
  if (has_begun_ || !context_) return Progress::done;
  char first = 0;
  const ssize_t count = recv(socket_.number(), &first, 1, MSG_PEEK);
  if (count <= 0) return count == 0 ? Progress::closed : after_failure(POLLIN);
  has_begun_ = true;
  if (first != kTlsHandshakeRecord) return Progress::done;
  tls_.reset(SSL_new(context_.get()));
  if (!tls_ || SSL_set_fd(tls_.get(), socket_.number()) != 1) return Progress::closed;
  SSL_set_accept_state(tls_.get());
  SSL_set_mode(tls_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_clear_mode(tls_.get(), SSL_MODE_AUTO_RETRY);  // A read returns after a record without data.
  return Progress::done;
}

HttpConnection::Progress HttpConnection::read_head() {
  while (!has_head_) {
    const std::size_t before = input_.size();
    if (const Progress got = receive(kRequestHeadMax - before); got != Progress::done) return got;
    const std::size_t end = input_.find(kHeadEnd, before - std::min(before, kHeadEnd.size()));
    if (end == std::string::npos) {
      if (input_.size() < kRequestHeadMax && is_http_text(std::string_view(input_).substr(before)))
        continue;
      return Progress::closed;
    }
    request_ = parse_request_head(std::string_view(input_).substr(0, end + kHeadEnd.size()));
    input_ = input_.substr(end + kHeadEnd.size(), request_.content_length);
    input_.shrink_to_fit();
    has_head_ = true;
  }
  return Progress::done;
}

HttpConnection::Progress HttpConnection::read_rest_of_body() {
  if (request_.body.size() == request_.content_length) return Progress::done;
  if (std::exchange(request_.expects_continue, false)) {
    output_ = "HTTP/1.1 100 Continue\r\n\r\n";
    if (flush() == Progress::closed) return Progress::closed;
  }
  while (input_.size() < request_.content_length)
    if (const Progress got = receive(request_.content_length - input_.size());
        got != Progress::done)
      return got;
  request_.body = std::exchange(input_, {});
  return Progress::done;
}

HttpConnection::Progress HttpConnection::receive(std::size_t size_max) {
  std::array<char, kReadSize> buffer;
  const std::size_t size = std::min(size_max, buffer.size());
  ERR_clear_error();
  const ssize_t count = tls_ ? SSL_read(tls_.get(), buffer.data(), static_cast<int>(size))
                             : recv(socket_.number(), buffer.data(), size, 0);
  if (count <= 0) return count == 0 ? Progress::closed : after_failure(POLLIN);
  input_.append(buffer.data(), static_cast<std::size_t>(count));
  return Progress::done;
}

HttpConnection::Progress HttpConnection::flush() {
  while (sent_ < output_.size()) {
    const char* const from = output_.data() + sent_;
    const std::size_t size = std::min<std::size_t>(output_.size() - sent_, INT32_MAX);
    ERR_clear_error();
    const ssize_t count = tls_ ? SSL_write(tls_.get(), from, static_cast<int>(size))
                               : send(socket_.number(), from, size, MSG_NOSIGNAL);
    if (count <= 0) return count == 0 ? Progress::closed : after_failure(POLLOUT);
    sent_ += static_cast<std::size_t>(count);
  }
  output_.clear();
  sent_ = 0;
  return Progress::done;
}

HttpConnection::Progress HttpConnection::after_failure(short event) {
  awaited_ = event;
  if (!tls_) return errno == EAGAIN || errno == EINTR ? Progress::waiting : Progress::closed;
  const int error = SSL_get_error(tls_.get(), -1);
  if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) return Progress::closed;
  awaited_ = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
  return Progress::waiting;
}

std::size_t HttpConnection::memory_max() const {
  if (!tls_) return kPlainMemory + output_.capacity();
  return (SSL_is_init_finished(tls_.get()) == 1 ? kTlsMemory : kHandshakeMemory) +
         output_.capacity();
}

bool HttpConnection::may_do_handshake() const {
  return tls_ ? SSL_is_init_finished(tls_.get()) != 1 : context_ && !has_begun_;
}

void HttpConnection::trust(Milliseconds timeout) {
  timeout_ = timeout;
  if (on_trust_) on_trust_();
}

bool HttpConnection::read_body() {
  return complete(&HttpConnection::read_rest_of_body);
}

bool HttpConnection::complete(Progress (HttpConnection::*step)()) {
  // A client that moves a byte now and then must not keep a worker for ever.
  constexpr int kTimeoutsMax = 10;
  const auto end = std::chrono::steady_clock::now() + kTimeoutsMax * timeout_;
  Progress progress = (this->*step)();
  for (; progress == Progress::waiting; progress = (this->*step)()) {
    const auto deadline = std::min(end, std::chrono::steady_clock::now() + timeout_);
    pollfd ready{socket_.number(), awaited_, 0};
    do {
      if (stopping_ || std::chrono::steady_clock::now() >= deadline) return false;
    } while (poll(&ready, 1, static_cast<int>(kStopPoll.count())) <= 0);
  }
  return progress == Progress::done;
}

void HttpConnection::respond(const std::function<void(httplib::Response&)>& handler,
                             RefuseRequest refuse) {
  HttpEngine engine;
  engine.set_pre_routing_handler([&](const httplib::Request&, httplib::Response& response) {
    if (request_.error_status != 0) {
      refuse(response, request_.error_status, request_.error);
    } else {
      handler(response);
    }
    return httplib::Server::HandlerResponse::Handled;
  });
  engine.set_exception_handler(
      [refuse](const httplib::Request&, httplib::Response& response, std::exception_ptr) {
        refuse(response, 500, "The request failed: out of memory, or a bug in the broker.");
      });
  ResponseStream stream(*this);
  engine.process(stream);
}

}  // namespace tandemq
