// ListenerSockets owns the listening sockets of one URL: one for each address of its host name, or
// a socket file for unix://. It accepts connections and passes them to its owner. When the owner or
// the limit on open files requires a pause, new connections wait in the kernel's backlog. Owned by
// a Listener or the Relay; the thread of its io_context.
#pragma once

#include "base/os/descriptor.hpp"
#include "base/os/unix_socket_file.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "config/listeners/listener_config.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/basic_socket_acceptor.hpp>
#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

namespace tandemq {

// Listening TCP sockets that pass between the broker and the relay, indexed like Config::listeners.
// They stay open meanwhile, so no client is refused. A listener that has none is bound anew.
using OpenSockets = std::vector<std::vector<Descriptor>>;

// Returns the monotonic time, for accept rates and deadlines.
inline Instant monotonic_now() {
  return to_instant(std::chrono::steady_clock::now());
}

class ListenerSockets {
 public:
  struct Callbacks {
    // Returns the earliest time, `now` or later, at which a connection may be accepted.
    std::function<Instant(Instant now)> next_at;
    // Receives a non-blocking socket. `peer` is meaningless for a Unix socket. `is_local` says that
    // the listening socket is a Unix socket or has a loopback address.
    std::function<void(Descriptor, const asio::ip::tcp::endpoint& peer, bool is_local)> accepted;
    // Called ten times a second while the process is out of file descriptors.
    std::function<void(const std::string&)> warn;
  };

  // Binds nothing yet.
  ListenerSockets(asio::io_context& io, ListenerConfig config, Callbacks callbacks);
  ~ListenerSockets() { close(); }
  ListenerSockets(const ListenerSockets&) = delete;
  ListenerSockets& operator=(const ListenerSockets&) = delete;

  // Takes over `inherited`, or binds and listens if that is empty. Accepts nothing before start().
  // The error tells the operator what to do.
  Result<void> open(std::vector<Descriptor> inherited = {});
  // Checks whether open() would succeed now, without listening, so clients notice nothing. A host
  // name is not resolved, and always passes.
  [[nodiscard]] Result<void> try_to_open() const;
  void start();
  void close();
  // Stops accepting, and returns the sockets, which still listen. Only for TCP.
  std::vector<Descriptor> release();

  [[nodiscard]] bool is_open() const { return !sockets_.empty(); }
  [[nodiscard]] const ListenerConfig& config() const { return config_; }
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
  using Shared = std::shared_ptr<ListenSocket>;  // Pending waits may outlast close().

  static asio::error_code bind(ListenSocket& one);
  static asio::error_code listen(ListenSocket& one);
  Result<void> open_socket_file();
  Result<void> inherit(Descriptor socket);
  static std::string explain(const ListenSocket& one, const asio::error_code& error);
  void wait(const Shared& one);
  void accept_later(const Shared& one, Milliseconds pause);
  // Tries to accept one connection and pass it to the owner. Returns true if the caller may try
  // again at once, and false, after scheduling a retry, if none can be accepted now.
  bool accept_one(const Shared& one);

  asio::io_context& io_;
  const ListenerConfig config_;
  const Callbacks callbacks_;
  std::unique_ptr<UnixSocketFile> socket_file_;  // Null for a TCP listener.
  std::vector<Shared> sockets_;
};

}  // namespace tandemq
