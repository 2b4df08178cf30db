#include "admin/http/http_connection.hpp"

#include "base/ip_address.hpp"
#include "base/os/socket_address.hpp"
#include "outbound/http_message.hpp"

#include <algorithm>
#include <cstdio>
#include <exception>
#include <future>
#include <typeinfo>
#include <utility>

#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <poll.h>

namespace tandemq {
namespace {

constexpr Milliseconds kStopPoll = 50ms;   // A blocked worker notices a stop within this time.
constexpr Seconds kLastTransferTime = 1s;  // After a stop, for a client that does not stall.
// A client that moves a byte now and then must not keep a worker for ever.
constexpr int kTimeoutsPerTransfer = 10;
constexpr int kUnreadReads = 16;  // Each read fills one buffer.
constexpr std::size_t kLongBodyReadSize = 64U << 10U;
constexpr char kTlsHandshakeRecord = 0x16;  // The type of the first record (RFC 8446, section 5.1).
constexpr std::string_view kContinueResponse = "HTTP/1.1 100 Continue\r\n\r\n";

// Bytes. A request is in the input buffer or in its parsed fields. TLS adds its state and three
// records in each direction, two of them Asio's, and during the handshake the buffer for the
// longest message of the protocol.
constexpr std::size_t kPlainMemory = 48U << 10U;
constexpr std::size_t kTlsMemory = 164U << 10U;
constexpr std::size_t kHandshakeMemory = 324U << 10U;

std::string peer_address_of(int socket) {
  const auto peer = peer_endpoint(socket);
  return peer ? format_endpoint(*peer) : "";
}

}  // namespace

HttpConnection::HttpConnection(asio::io_context& io, Descriptor accepted,
                               std::shared_ptr<SSL_CTX> context, const std::atomic<bool>& stopping)
    : io_(io),
      descriptor_(accepted.number()),
      address_(peer_address_of(descriptor_)),
      context_(std::move(context)),
      stopping_(stopping),
      socket_(io) {
  asio::error_code error;
  socket_.assign(asio::generic::stream_protocol(AF_UNSPEC, 0), descriptor_, error);
  if (error) return;  // The first read fails, and ends the connection.
  accepted.release();
  socket_.non_blocking(true, error);                         // close() must not wait.
  socket_.set_option(asio::ip::tcp::no_delay(true), error);  // A stream has small writes.
}

void HttpConnection::detect_tls(const Done& done) {
  if (!context_) return done(false);
  socket_.async_receive(
      asio::buffer(buffer_, 1), Socket::message_peek,
      Transferred([self = shared_from_this(), done](const asio::error_code& error, std::size_t) {
        done(!error && self->buffer_.front() == kTlsHandshakeRecord);
      }));
}

void HttpConnection::read_tls_request(const Done& done) {
  SSL* const ssl = SSL_new(context_.get());
  if (ssl == nullptr) return done(false);
  tls_.emplace(socket_, ssl);
  is_in_handshake_ = true;
  tls_->async_handshake(asio::ssl::stream_base::server,
                        [self = shared_from_this(), done](const asio::error_code& error) {
                          if (error) return done(false);
                          self->is_in_handshake_ = false;
                          self->read_request(done);
                        });
}

void HttpConnection::read_request(const Done& done) {
  if (reader_.is_ready()) return done(true);
  if (is_abandoned_) {
    reader_.abandon();
    return done(reader_.is_ready());
  }
  const Done resume = [self = shared_from_this(), done](bool succeeded) {
    if (!succeeded) self->is_abandoned_ = true;
    self->read_request(done);
  };
  if (reader_.take_expectation()) return write_all(kContinueResponse, resume);
  read_some(asio::buffer(buffer_, reader_.room()),
            [this, resume](const asio::error_code& error, std::size_t size) {
              reader_.add({buffer_.data(), size});
              resume(!error);
            });
}

void HttpConnection::abandon_request() {
  is_abandoned_ = true;
  asio::error_code ignored;
  socket_.cancel(ignored);
}

void HttpConnection::flush(const Done& done) {
  write_all(output_, done);
}

void HttpConnection::close() {
  asio::error_code error;
  if (tls_ && !is_in_handshake_) {
    SSL_set_shutdown(tls_->native_handle(), SSL_RECEIVED_SHUTDOWN);  // Expects no reply.
    tls_->shutdown(error);
  }
  // Unread bytes would make the kernel discard the response.
  for (int i = 0; i < kUnreadReads; ++i)
    if (socket_.read_some(asio::buffer(buffer_), error) == 0) break;
  socket_.close(error);
}

std::size_t HttpConnection::memory_max() const {
  if (is_in_handshake_) return kHandshakeMemory;
  return (tls_ ? kTlsMemory : kPlainMemory) + output_.capacity();
}

void HttpConnection::read_some(asio::mutable_buffer into, Transferred done) {
  if (tls_) return tls_->async_read_some(into, std::move(done));
  socket_.async_read_some(into, std::move(done));
}

void HttpConnection::write_some(std::string_view bytes, Transferred done) {
  const asio::const_buffer from(bytes.data(), bytes.size());
  if (tls_) return tls_->async_write_some(from, std::move(done));
  socket_.async_write_some(from, std::move(done));
}

void HttpConnection::write_all(std::string_view bytes, const Done& done) {
  if (bytes.empty()) return done(true);
  write_some(bytes, [self = shared_from_this(), bytes, done](const asio::error_code& error,
                                                             std::size_t size) {
    if (error) return done(false);
    self->write_all(bytes.substr(size), done);
  });
}

void HttpConnection::trust(Milliseconds timeout) {
  timeout_ = timeout;
  if (on_trust_) on_trust_();
}

std::size_t HttpConnection::await(Time& end, const std::function<void(Transferred)>& start) {
  const Time now = Time::clock::now();
  if (stopping_) end = std::min<Time>(end, now + kLastTransferTime);
  if (now >= end) return 0;
  const Time deadline = std::min<Time>(end, now + timeout_);
  const auto result = std::make_shared<std::promise<std::size_t>>();
  std::future<std::size_t> transferred = result->get_future();
  asio::post(io_, [start, result] {
    start([result](const asio::error_code& error, std::size_t size) {
      result->set_value(error ? 0 : size);
    });
  });
  // The operation uses the caller's bytes, so even a cancelled one must be waited for.
  while (transferred.wait_for(kStopPoll) != std::future_status::ready)
    if (stopping_ || Time::clock::now() >= deadline)
      asio::post(io_, [self = shared_from_this()] { self->abandon_request(); });
  return transferred.get();
}

bool HttpConnection::read_body() {
  if (reader_.room() == 0) return true;
  if (reader_.take_expectation() && !send(kContinueResponse)) return false;
  std::string part(kLongBodyReadSize, '\0');
  Time end = Time::clock::now() + kTimeoutsPerTransfer * timeout_;
  while (reader_.room() > 0) {
    const asio::mutable_buffer into = asio::buffer(part, reader_.room());
    const std::size_t size =
        await(end, [this, into](Transferred done) { read_some(into, std::move(done)); });
    if (size == 0) return false;
    reader_.add({part.data(), size});
  }
  return true;
}

bool HttpConnection::send(std::string_view bytes) {
  Time end = Time::clock::now() + kTimeoutsPerTransfer * timeout_;
  while (!bytes.empty()) {
    const std::size_t size =
        await(end, [this, bytes](Transferred done) { write_some(bytes, std::move(done)); });
    if (size == 0) return false;
    bytes.remove_prefix(size);
  }
  return true;
}

// socat and `nc -N` shut down their output after the request, and then read the response. A unix
// socket reports a full close as POLLHUP. With TCP both look the same, and count as a disconnect.
bool HttpConnection::has_left() const {
  pollfd closed{descriptor_, static_cast<short>(address_.empty() ? 0 : POLLRDHUP), 0};
  return poll(&closed, 1, 0) > 0;
}

void HttpConnection::send_response(const OutgoingResponse& response) {
  using Progress = OutgoingResponse::Progress;
  if (!send(response.text_for(request())) || !response.stream) return;
  const bool has_chunks = !response.stream_size;
  bool is_intact = true;
  const OutgoingResponse::Send send_part = [&](std::string_view bytes) {
    if (is_intact && !bytes.empty()) is_intact = has_chunks ? send(http_chunk(bytes)) : send(bytes);
    return is_intact;
  };
  Progress progress = Progress::more;
  while (progress == Progress::more && is_intact && !stopping_ && !has_left())
    progress = response.stream(send_part);
  if (progress == Progress::done && is_intact && has_chunks)
    static_cast<void>(send(http_chunk({})));
}

void log_request_exception(std::string_view path, const std::exception& exception) {
  // Another path may hold a download ticket, or characters that forge a line of the log.
  if (path.starts_with("/console/") ||
      path.find_first_not_of("abcdefghijklmnopqrstuvwxyz1/-") != std::string_view::npos)
    path = "a page";
  std::fprintf(stderr, "tandemqd: the request for %.*s failed: out of memory, or a bug (%s)\n",
               static_cast<int>(path.size()), path.data(), typeid(exception).name());
}

void HttpConnection::respond(const std::function<void(OutgoingResponse&)>& handler,
                             RefuseRequest refuse) {
  OutgoingResponse response;
  try {
    if (request().error_status != 0) {
      refuse(response, request().error_status, request().error);
    } else {
      handler(response);
    }
  } catch (const std::exception& exception) {
    log_request_exception(request().path, exception);
    response = {};
    refuse(response, 500, kRequestFailed);
  }
  try {
    if (is_trusted()) return send_response(response);
    output_ = response.text_for(request());
  } catch (const std::exception& exception) {
    // The status may have been sent. The response lacks its end, so the client sees the failure.
    log_request_exception(request().path, exception);
  }
}

}  // namespace tandemq
