// HttpConnection: the bytes of one request and of its answer, as cpp-httplib reads and writes them,
// with or without TLS. It bounds what a client may send, and how long all of it may take: the less,
// the more connections wait for a thread, so that slow clients do not delay others.
// One thread at a time; closes the socket.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <httplib.h>
#include <openssl/types.h>

namespace tandemq {

class HttpConnection : public httplib::Stream {
 public:
  // What all connections of a server share.
  struct Terms {
    std::size_t request_bytes_max;
    std::chrono::milliseconds patience;       // For the whole request and its answer.
    const std::atomic<std::size_t>& waiting;  // Connections that no thread serves yet.
    const std::atomic<bool>& stopping;
  };

  HttpConnection(int socket, const Terms& terms);
  ~HttpConnection() override;
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;

  // Does the client begin with TLS? Waits for its first byte.
  bool begins_with_tls();
  // As a server with this context. False: no connection came of it.
  bool shake_hands(SSL_CTX* context);
  [[nodiscard]] bool is_secure() const { return tls_ != nullptr; }
  // The request up to its body, or as much of it as came; it is still to be read().
  std::string_view head();

  // From now on it has this long, however many others wait, and may send so much more.
  void grant(std::chrono::milliseconds patience, std::size_t bytes);
  // From now on it may take as long as it likes, until the server stops.
  void lift_patience() { grant(std::chrono::hours(24 * 365), 0); }

  // 0: the client has ended, sent too much or run out of time.
  ssize_t read(char* to, std::size_t size) override;
  // All of it, or -1.
  ssize_t write(const char* from, std::size_t size) override;
  bool is_readable() const override;
  // False also if the client has closed the connection.
  bool is_writable() const override;
  void get_remote_ip_and_port(std::string& ip, int& port) const override;
  // For requests: the address is kSecure if they come through TLS.
  void get_local_ip_and_port(std::string& ip, int& port) const override;
  socket_t socket() const override { return socket_; }

  static constexpr const char* kSecure = "tls";

 private:
  struct Free {
    void operator()(SSL* connection) const;
  };

  bool fill();
  // As recv() and send(); `wants` is what to wait for if nothing moved, 0 if it never will.
  ssize_t receive(char* to, std::size_t size, short& wants);
  ssize_t transmit(const char* from, std::size_t size, short& wants);
  [[nodiscard]] short wanted_by_tls(int result) const;
  [[nodiscard]] bool has_left() const;
  bool await(short events) const;
  [[nodiscard]] std::chrono::milliseconds time_left() const;

  const int socket_;
  Terms terms_;
  std::chrono::steady_clock::time_point began_;
  bool hurried_ = true;             // By those that wait.
  std::unique_ptr<SSL, Free> tls_;  // Null: without.
  std::string buffer_;
  std::size_t begin_ = 0;  // Of what is in the buffer and not read.
  std::size_t received_ = 0;
};

// HttpEngine: the server of cpp-httplib without its sockets. Hides how the versions 0.11 and 0.18
// of Debian 12 and 13 differ.
class HttpEngine : public httplib::Server {
 protected:
  // Reads the request of a connection and answers it; `prepare` sees it ahead of its body.
  void answer_request(HttpConnection& connection,
                      const std::function<void(httplib::Request&)>& prepare);
  // The library ends answers without end at once if it has no socket that listens.
  void set_listening(int socket) { svr_sock_ = socket; }
};

}  // namespace tandemq
