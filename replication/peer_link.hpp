// PeerLink: the connection to the other node: a TCP socket, under TLS 1.3 when it has a TLS
// context, and a Channel over it. It carries frames and says when it opened and why it ended; it
// decides nothing, and never calls a handler after close(). PeerListener accepts them; PeerDialler
// connects. After the destruction of one of the three, as after close() or cancel(), no handler is
// called; this may happen within one of its handlers. Owned by node; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/channel.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl/context.hpp>

namespace tandemq {

// With replication.tls.*: certificate and key of this node, and the authority that must have signed
// the peer's; the error names the file. Else the secret encrypts. Null: replication.encrypt is off.
Result<std::shared_ptr<asio::ssl::context>> make_peer_context(const ReplicationConfig& config);

class PeerLink {
 public:
  struct Handlers {
    std::function<void()> opened;        // The peer has proved itself.
    std::function<void(Frame&&)> frame;  // In the order in which they were sent.
    // Not after close(). A sentence: its address, and what was wrong. `refused` is true if it never
    // opened.
    std::function<void(const std::string& why, bool refused)> closed;
  };

  // `socket` is connected. The handshake must be over within `timeout`.
  PeerLink(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls,
           Channel::Side side, const Channel::Identity& us, Milliseconds timeout);
  ~PeerLink();  // As close().
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void start(Handlers handlers);
  // What follows belongs to another protocol; may be called by a handler. Nothing after close().
  void set_handlers(Handlers handlers);
  // Only when open. Frames of one turn leave in one write.
  void send(const Frame& frame);
  // What was sent leaves first, as far as the peer takes it within a second.
  void close();

  [[nodiscard]] bool is_open() const;
  [[nodiscard]] std::size_t unsent_bytes() const;    // Given to send() and not to the kernel.
  [[nodiscard]] const std::string& peer() const;     // Its node id.
  [[nodiscard]] const std::string& address() const;  // "127.0.0.1:7400".
  [[nodiscard]] std::uint64_t sent_bytes() const;    // Since the start.
  [[nodiscard]] std::uint64_t received_bytes() const;
  // The time since the last bytes were processed, a whole frame or not; 0 while any are unread.
  [[nodiscard]] Milliseconds silence() const;

 private:
  struct Wire;  // Lives until its last bytes are sent.
  std::shared_ptr<Wire> wire_;
};

class PeerListener {
 public:
  PeerListener(asio::io_context& io, std::function<void(asio::ip::tcp::socket)> accepted);
  ~PeerListener();
  PeerListener(const PeerListener&) = delete;
  PeerListener& operator=(const PeerListener&) = delete;
  // "host:port", as replication.listen; port 0: any. The error is for the operator.
  Result<void> open(const std::string& address);
  void close();
  [[nodiscard]] std::uint16_t port() const;

 private:
  struct ListenSockets;
  std::shared_ptr<ListenSockets> sockets_;
};

class PeerDialler {
 public:
  explicit PeerDialler(asio::io_context& io);
  ~PeerDialler();
  PeerDialler(const PeerDialler&) = delete;
  PeerDialler& operator=(const PeerDialler&) = delete;
  // Resolves "host:port" and connects to the first address that answers within `timeout`. `done`
  // is called once, not after cancel().
  void dial(const std::string& address, Milliseconds timeout,
            std::function<void(Result<asio::ip::tcp::socket>)> done);
  void cancel();
  // Of the last dial that failed: each address refused it, so no process listens there.
  [[nodiscard]] bool was_refused() const;
  // The name that was dialled last has this address.
  [[nodiscard]] bool has_resolved_to(const asio::ip::address& address) const;

 private:
  struct Call;
  std::shared_ptr<Call> call_;
};

}  // namespace tandemq
