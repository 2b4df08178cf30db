// PeerLink: a connection to another node. It is a Channel over a TCP socket, with TLS 1.3 if it is
// given a TLS context. It carries frames, reports when it opens and why it ends, and decides
// nothing. PeerListener accepts the sockets, and PeerDialler connects them. None of the three calls
// a handler after close(), cancel() or its destruction, each of which may happen inside a handler.
// Owned by the classes of src/server/pair; one io_context, one thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/replication_config.hpp"
#include "replication/channel.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ssl/context.hpp>

namespace tandemq {

// Returns the TLS context for links: with the certificates of replication.tls.* if they are set,
// and otherwise with the secret as a pre-shared key. Returns null if there are no certificates and
// replication.encrypt is off. The error names the setting or file.
Result<std::shared_ptr<asio::ssl::context>> make_peer_context(const ReplicationConfig& config);

class PeerLink {
 public:
  struct Handlers {
    std::function<void()> opened;        // The peer has authenticated itself.
    std::function<void(Frame&&)> frame;  // Gets the frames in the order of sending.
    // The link has ended other than by close(). `why` names the peer's address and the cause.
    // `refused` is true if the link never opened.
    std::function<void(const std::string& why, bool refused)> closed;
  };

  // Takes over the connected `socket`; `tls` is null for no encryption. After start(), the
  // handshake must finish within `timeout`.
  PeerLink(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls,
           Channel::Side side, const Channel::Identity& us, Milliseconds timeout);
  ~PeerLink();  // As close(), but a caller that was refused can still read the reason.
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void start(Handlers handlers);
  // Replaces the handlers, also from within a handler. Does nothing after close().
  void set_handlers(Handlers handlers);
  // Queues `frame`. Requires is_open(). The frames of one turn of the event loop share one write.
  void send(const Frame& frame);
  // Queues `frames`, and writes without waiting for the end of the turn. Calls no handler.
  void send_now(std::span<const Frame> frames);
  // Closes the link. If it has ever opened, queued frames are still sent, for up to a second.
  void close();

  [[nodiscard]] bool is_open() const;
  // Returns the bytes passed to send() but not yet to the kernel.
  [[nodiscard]] std::size_t unsent_bytes() const;
  [[nodiscard]] const std::string& peer() const;  // Returns the peer's node.id.
  // Returns the peer's address, such as "127.0.0.1:7400".
  [[nodiscard]] const std::string& address() const;
  // Returns the bytes sent since start(), without TLS overhead.
  [[nodiscard]] std::uint64_t sent_bytes() const;
  // Returns the bytes received since start(), without TLS overhead.
  [[nodiscard]] std::uint64_t received_bytes() const;
  // Returns the time since bytes from the peer were last processed, or 0 while unread bytes are
  // waiting.
  [[nodiscard]] Milliseconds silence() const;

 private:
  struct Wire;  // Outlives the link until its last bytes are sent.
  std::shared_ptr<Wire> wire_;
};

class PeerListener {
 public:
  PeerListener(asio::io_context& io, std::function<void(asio::ip::tcp::socket)> accepted);
  ~PeerListener();
  PeerListener(const PeerListener&) = delete;
  PeerListener& operator=(const PeerListener&) = delete;
  // Listens on "host:port"; port 0 picks a free one. The error begins with the quoted address, so
  // that the caller can put the name of its setting in front. With `may_be_absent`, the machine may
  // get the address later.
  Result<void> open(const std::string& address, bool may_be_absent = false);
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
  // Returns whether every address refused the last failed dial, so that no process listens there.
  [[nodiscard]] bool was_refused() const;
  // Returns whether `address` is among the addresses of the last dialled host that was resolved.
  [[nodiscard]] bool has_resolved_to(const asio::ip::address& address) const;

 private:
  struct Call;
  std::shared_ptr<Call> call_;
};

}  // namespace tandemq
