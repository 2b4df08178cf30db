// peer_link_tls: what is TLS alone about a PeerLink: its context (make_peer_context, declared in
// peer_link.hpp), the connection, and what its errors mean to an operator.
// The thread of the link.
#pragma once

#include "base/result.hpp"
#include "base/wire.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <openssl/types.h>

namespace tandemq {

// One TLS connection between buffers; it touches no socket. Unlike Asio's stream, it lets one
// system call carry many records of 16 KB. Each error goes on behind "the peer ", and ends the
// connection.
class PeerTls {
 public:
  // Encrypted bytes, including those of the handshake and alerts, are appended to `output`.
  PeerTls(SSL_CTX* context, bool is_client, const std::vector<std::string>& secrets,
          std::string& output);
  PeerTls(const PeerTls&) = delete;
  PeerTls& operator=(const PeerTls&) = delete;

  // Bytes from the socket. They must stay valid until handshake() or read() has asked for more.
  void set_input(ByteView input) { input_ = input; }
  Result<bool> handshake();                      // False: it needs more input.
  Result<std::size_t> read(std::span<char> to);  // 0: it needs more input.
  // Only while is_open(). False: the peer is in the middle of a handshake message, or TLS has
  // failed.
  [[nodiscard]] bool write(ByteView bytes);

  // The handshake is done, and nothing has failed since.
  [[nodiscard]] bool is_open() const { return is_open_; }
  // A secret that only both ends of this connection know: "tls-exporter" of RFC 9266.
  [[nodiscard]] std::string binding() const;

 private:
  struct Buffers;                  // The BIO.
  Result<void> check(int result);  // Takes the result of an unsuccessful call.

  std::unique_ptr<SSL, void (*)(SSL*)> connection_;
  ByteView input_;
  std::string& output_;
  bool is_open_ = false;
};

}  // namespace tandemq
