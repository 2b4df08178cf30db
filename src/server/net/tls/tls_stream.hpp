// The tls directory is the server's side of TLS: certificates, session tickets and the streams of
// connections. It drives OpenSSL directly instead of through Asio's stream, so that the connections
// of a hub can share their buffers.
//
// TlsStream encrypts and decrypts the bytes of one socket. They pass through two buffers that all
// streams of a hub share, so an idle stream holds none. A read costs one system call, and so does
// each record of up to 16 KB that it sends. Owned by a ClientSocket; its hub's thread.
#pragma once

#include "broker/event.hpp"
#include "server/net/client_socket.hpp"
#include "server/net/tls/tls_context.hpp"

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <openssl/types.h>

namespace tandemq {

class WebSocketOutput;

// The buffers that all streams of a hub share.
struct TlsBuffers {
  std::array<char, 32'768> input;   // The encrypted bytes of one read.
  std::array<char, 16'384> output;  // Small packets that are sent as one record.
};

class TlsStream {
 public:
  enum class Step : std::uint8_t { done, wants_input, wants_output, failed };

  TlsStream(std::shared_ptr<const TlsContext> context, TlsBuffers& buffers, int socket);
  ~TlsStream();
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Advances the handshake without blocking. After Step::failed, failure() gives the reason.
  Step handshake();
  [[nodiscard]] bool resumed() const;
  [[nodiscard]] const std::string& failure() const { return failure_; }
  [[nodiscard]] HandshakeFailed::Kind failed_because() const { return failed_because_; }
  // Returns whether the client never began a handshake, as when a load balancer probes the port.
  [[nodiscard]] bool was_silent() const;
  // Returns what the client has proven with a certificate or a pre-shared key, or null. The
  // handshake must be complete.
  [[nodiscard]] boost::intrusive_ptr<TransportLogin> login() const;
  void give_up();  // Marks the stream as failed, without sending an alert.

  // Reads once without blocking, and decrypts into `buffer`. A size of 0 without `ended` means that
  // no data is available. After a failure, input is read and discarded.
  ClientSocket::ReadResult read(std::span<char> buffer);
  // Encrypts and sends until the outbox is empty or the socket is full, and adds the unencrypted
  // size to `bytes_sent`. `frames` is null without WebSocket.
  ClientSocket::SendResult send(Outbox& outbox, WebSocketOutput* frames, PendingPool& pool,
                                std::uint64_t& bytes_sent);
  void separate_packets() { separates_ = true; }  // See ClientSocket.
  bool shut_output();  // Sends close_notify once. Returns false if the socket is full.
  // Returns whether bytes have been read from the socket that OpenSSL has not consumed yet.
  [[nodiscard]] bool holds_input() const { return !held_.empty(); }

 private:
  void begin();
  // Points input_ at held or newly read bytes. Returns false if there are none, and sets `result`
  // if the connection has ended.
  bool fill_input(ClientSocket::ReadResult& result);
  void keep_unread_input();
  void fail(std::string reason);
  struct Pipe;  // The BIO functions through which OpenSSL reads and writes.

  enum class Stage : std::uint8_t { handshaking, open, failed };

  Stage stage_ = Stage::handshaking;
  bool separates_ = false;
  const std::shared_ptr<const TlsContext> context_;
  TlsBuffers& buffers_;
  const int socket_;
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;  // Null until the first input.
  std::string_view input_;  // The bytes that OpenSSL may read; empty between calls.
  std::string held_;        // The input that OpenSSL has not consumed yet.
  std::string failure_;
  std::string refused_subject_;  // The subject of a refused client certificate.
  HandshakeFailed::Kind failed_because_ = HandshakeFailed::Kind::other;
};

}  // namespace tandemq
