// Listener owns the listening sockets of one URL: one for each address of its host name, or a
// socket file for unix://. It accepts connections and passes them to the Acceptor. When the
// Acceptor or the limit on open files requires a pause, new connections wait in the kernel's
// backlog. Owned by MqttServer; the thread of its io_context.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/listeners/listener_config.hpp"
#include "net/acceptor.hpp"
#include "os/unix_socket_file.hpp"

#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/basic_socket_acceptor.hpp>
#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

class Listener {
 public:
  // Creates a listener that is not bound yet. `tls` is null for a listener without TLS.
  Listener(asio::io_context& io, ListenerConfig config, Acceptor& acceptor,
           std::shared_ptr<const TlsContext> tls = nullptr);

  // Binds and listens, but accepts nothing before start(). The error tells the operator what to do.
  Result<void> open();
  // Checks whether open() would succeed now, without listening, so clients notice nothing. A host
  // name is not resolved, and always passes.
  Result<void> try_to_open();
  void start();
  void close();
  // Sets the TLS context for future connections.
  void set_tls(std::shared_ptr<const TlsContext> tls) { transport_.tls = std::move(tls); }

  // Returns the URLs, such as "mqtt://127.0.0.1:1883", with the actual port if 0 was configured.
  [[nodiscard]] std::vector<std::string> bound_urls() const;

 private:
  using AsioAcceptor = asio::basic_socket_acceptor<asio::generic::stream_protocol>;
  struct ListenSocket {
    ListenSocket(asio::io_context& io, const asio::ip::tcp::endpoint& at)
        : endpoint(at), acceptor(io), pause(io) {}
    asio::ip::tcp::endpoint endpoint;  // Unused for a Unix socket.
    AsioAcceptor acceptor;
    asio::steady_timer pause;
  };

  static asio::error_code bind(ListenSocket& listen_socket);
  static asio::error_code open(ListenSocket& listen_socket);
  Result<void> open_socket_file();
  [[nodiscard]] Origin origin_of(int socket, const ListenSocket& listen_socket,
                                 const asio::ip::tcp::endpoint& peer) const;
  static std::string explain(const ListenSocket& listen_socket, const asio::error_code& error);
  void wait(ListenSocket& listen_socket);
  void accept_later(ListenSocket& listen_socket, Milliseconds pause);
  void accept_waiting(ListenSocket& listen_socket);
  // Tries to accept one connection and pass it to the Acceptor. Returns true if the caller may try
  // again at once, and false, after scheduling a retry, if none can be accepted now.
  bool accept_one(ListenSocket& listen_socket);
  [[nodiscard]] bool is_proxy(const asio::ip::tcp::endpoint& peer) const;

  asio::io_context& io_;
  ListenerConfig config_;
  const SharedText url_;  // Shared by the Origin of each connection.
  Acceptor& acceptor_;
  Transport transport_;
  std::unique_ptr<UnixSocketFile> socket_file_;  // Null for a TCP listener.
  std::list<ListenSocket> listen_sockets_;  // A list, because pending waits refer to the elements.
};

}  // namespace tandemq
