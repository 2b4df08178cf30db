// HttpConnection: one HTTP request and its response on a socket, with or without TLS. All reads and
// writes run on the thread of HttpLoop. A worker borrows the connection to answer the request, and
// waits for the client only after trust(). Shared by the loop, the worker and pending operations.
#pragma once

#include "admin/http/incoming_request.hpp"
#include "admin/http/outgoing_response.hpp"
#include "base/os/descriptor.hpp"
#include "base/time.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>
#include <asio/ssl/stream.hpp>

namespace tandemq {

// Fills in an error response in the format of one server.
using RefuseRequest = void (*)(OutgoingResponse& response, int status, const std::string& message);

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  using Done = std::function<void(bool)>;

  // With a `context`, the client may use TLS.
  HttpConnection(asio::io_context& io, Descriptor accepted, std::shared_ptr<SSL_CTX> context,
                 const std::atomic<bool>& stopping);

  // ---- For the loop, one operation at a time. `done` may be called before the method returns.
  // Tells `done` whether the client begins a TLS handshake.
  void detect_tls(const Done& done);
  // Does the costly work of the handshake, and continues as read_request().
  void read_tls_request(const Done& done);
  // Reads the request's head, and its body if that has at most kSmallBodyMax bytes. Tells `done`
  // whether there is a request to answer, which may be invalid.
  void read_request(const Done& done);
  // Ends the reading early. An incomplete request then counts as invalid.
  void abandon_request();
  // Sends the response to an untrusted client, and tells `done` whether all of it was sent.
  void flush(const Done& done);
  void close();
  // Returns the most bytes that the client can make this connection hold in its current state.
  [[nodiscard]] std::size_t memory_max() const;

  // ---- For the worker.
  void on_trust(std::function<void()> callback) { on_trust_ = std::move(callback); }
  // Declares the client authenticated. Reads and writes now block, until the client has made no
  // progress for `timeout` or the server stops. Call it at most once.
  void trust(Milliseconds timeout);
  // Waits for the rest of the request's body. Returns false on a timeout or a lost connection.
  [[nodiscard]] bool read_body();
  // Writes the response that `handler` fills in. An invalid request, or an exception in `handler`,
  // gets a response from `refuse` instead. A stream needs trust(), and an exception breaks it off.
  void respond(const std::function<void(OutgoingResponse&)>& handler, RefuseRequest refuse);
  // Returns whether the client has disconnected. Does not wait.
  [[nodiscard]] bool has_left() const;

  [[nodiscard]] const IncomingRequest& request() const { return reader_.request(); }
  // Returns the client's address, as "192.0.2.7:50123" or "[2001:db8::1]:50123", or "" on a unix
  // socket.
  [[nodiscard]] const std::string& address() const { return address_; }
  [[nodiscard]] int socket() const { return descriptor_; }
  [[nodiscard]] bool is_secure() const { return tls_.has_value(); }
  [[nodiscard]] bool is_trusted() const { return timeout_.count() > 0; }

 private:
  using Socket = asio::generic::stream_protocol::socket;
  using Time = std::chrono::steady_clock::time_point;
  using Transferred = std::function<void(const asio::error_code&, std::size_t)>;

  void read_some(asio::mutable_buffer into, Transferred done);
  void write_some(std::string_view bytes, Transferred done);
  void write_all(std::string_view bytes, const Done& done);

  // Has the loop start one read or write, and waits for it. Returns the number of bytes, or 0 after
  // an error or a timeout. `end` limits a series of calls; a stop of the server brings it forward.
  std::size_t await(Time& end, const std::function<void(Transferred)>& start);
  [[nodiscard]] bool send(std::string_view bytes);
  void send_response(const OutgoingResponse& response);

  asio::io_context& io_;
  const int descriptor_;
  const std::string address_;
  const std::shared_ptr<SSL_CTX> context_;
  const std::atomic<bool>& stopping_;
  Socket socket_;
  std::optional<asio::ssl::stream<Socket&>> tls_;
  bool is_in_handshake_ = false;
  bool is_abandoned_ = false;
  Milliseconds timeout_{};
  std::function<void()> on_trust_;
  std::array<char, 4'096> buffer_{};
  RequestReader reader_;
  std::string output_;  // The response to an untrusted client.
};

// The error of a request that an exception has ended, for the caller and for the audit trail.
inline constexpr const char* kRequestFailed =
    "The request failed: out of memory, or a bug in the broker.";
// Writes one line to the standard error, without allocating memory. The line names only the type of
// the exception, because the message may quote a secret. Any thread.
void log_request_exception(std::string_view path, const std::exception& exception);

}  // namespace tandemq
