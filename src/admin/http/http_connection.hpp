// HttpConnection: one HTTP request and its response on a socket, with or without TLS. This class
// reads the request. cpp-httplib only formats the response, and never sees a byte from the client.
// No call waits for the client before trust(). One thread at a time: first that of HttpLoop, then a
// worker. Closes the socket.
#pragma once

#include "admin/http/incoming_request.hpp"
#include "base/c_ptr.hpp"
#include "base/time.hpp"
#include "os/descriptor.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <httplib.h>
#include <openssl/ssl.h>

namespace tandemq {

// Fills in an error response in the format of one server.
using RefuseRequest = void (*)(httplib::Response& response, int status, const std::string& message);

class HttpConnection {
 public:
  enum class Progress : std::uint8_t { waiting, done, closed };

  // `socket` is non-blocking. With a `context`, the client may use TLS.
  HttpConnection(int socket, std::shared_ptr<SSL_CTX> context, const std::atomic<bool>& stopping);
  ~HttpConnection();

  // ---- For the event loop. After `waiting`, call again when the socket has awaited_events().
  // Reads the request's head, and its body if that has at most kSmallBodyMax bytes. Returns `done`
  // when there is a request to answer, which may be invalid, and `closed` if there will be none.
  Progress read_request();
  // Gives up on an incomplete request: marks it as invalid and returns `done`, or returns `closed`
  // if the client has sent nothing.
  Progress abandon_request();
  // Sends the buffered response. Returns `done` when all is sent, `closed` if the connection
  // failed.
  Progress flush();
  // Returns the poll() events that the last read or write is waiting for.
  [[nodiscard]] short awaited_events() const { return awaited_; }
  // Returns the most bytes that the client can make this connection hold in its current state.
  [[nodiscard]] std::size_t memory_max() const;
  // Returns whether the next read_request() may have to do the costly work of a TLS handshake.
  [[nodiscard]] bool may_do_handshake() const;
  void on_trust(std::function<void()> callback) { on_trust_ = std::move(callback); }

  // ---- For the worker.
  // Declares the client authenticated. Reads and writes now block, until the client has made no
  // progress for `timeout` or the server stops. Call it at most once.
  void trust(Milliseconds timeout);
  // Waits for the rest of the request's body. Returns false on a timeout or a lost connection.
  [[nodiscard]] bool read_body();
  // Writes the response that `handler` fills in. An invalid request, or an exception in `handler`,
  // gets a response from `refuse` instead. A stream needs trust().
  void respond(const std::function<void(httplib::Response&)>& handler, RefuseRequest refuse);

  [[nodiscard]] const IncomingRequest& request() const { return request_; }
  // Returns the client's address, as "192.0.2.7:50123" or "[2001:db8::1]:50123", or "" on a unix
  // socket.
  [[nodiscard]] const std::string& address() const { return address_; }
  [[nodiscard]] int socket() const { return socket_.number(); }
  [[nodiscard]] bool is_secure() const { return tls_ != nullptr; }
  [[nodiscard]] bool is_trusted() const { return timeout_.count() > 0; }

 private:
  class ResponseStream;

  Progress detect_tls();
  Progress read_head();
  Progress read_rest_of_body();
  // Reads up to `size_max` bytes into `input_`. Returns `done` if it read any, `waiting` if none
  // are available, and `closed` at the end of the stream or on an error.
  Progress receive(std::size_t size_max);
  // Classifies a failed read or write: returns `waiting` and sets awaited_events() if it can be
  // retried, otherwise `closed`. `event` is the poll() event to wait for without TLS.
  Progress after_failure(short event);
  // Repeats `step` until it is done. Returns false after a timeout or an error.
  [[nodiscard]] bool complete(Progress (HttpConnection::*step)());

  const Descriptor socket_;
  const std::string address_;
  const std::shared_ptr<SSL_CTX> context_;
  const std::atomic<bool>& stopping_;
  CPtr<SSL, SSL_free> tls_;  // Null without TLS.
  bool has_begun_ = false;   // The first byte has arrived.
  bool has_head_ = false;
  short awaited_;
  Milliseconds timeout_{};
  std::function<void()> on_trust_;
  std::string input_;  // The head so far, then the body so far.
  IncomingRequest request_;
  std::string output_;
  std::size_t sent_ = 0;  // Bytes of `output_`.
};

}  // namespace tandemq
