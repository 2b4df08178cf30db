// peer_link_tls: the TLS layer of a PeerLink: the connection, and the translation of its errors for
// the operator. The source file also defines make_peer_context(). Owned by PeerLink, on its thread.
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

// A TLS connection over memory buffers; it touches no socket. Unlike Asio's stream, it lets one
// system call carry many 16 KB records. Every error ends the connection, and its text is worded to
// follow "the peer ".
class PeerTls {
 public:
  // Creates one end of a TLS connection; `secrets` are used if `context` has no certificates.
  // Encrypted bytes, including those of the handshake and alerts, are appended to `output`.
  PeerTls(SSL_CTX* context, bool is_client, const std::vector<std::string>& secrets,
          std::string& output);
  PeerTls(const PeerTls&) = delete;
  PeerTls& operator=(const PeerTls&) = delete;

  // Provides bytes from the socket. They must stay valid until handshake() or read() needs more.
  void set_input(ByteView input) { input_ = input; }
  // Advances the handshake. Returns true when it is complete, and false if it needs more input.
  Result<bool> handshake();
  // Decrypts into `to`. Returns the number of bytes, or 0 if it needs more input.
  Result<std::size_t> read(std::span<char> to);
  // Encrypts `bytes` to the output. Requires is_open(). Returns false if TLS has failed, or the
  // peer is in the middle of a handshake message.
  [[nodiscard]] bool write(ByteView bytes);

  // Returns whether the handshake is complete and nothing has failed since.
  [[nodiscard]] bool is_open() const { return is_open_; }
  // Returns the "tls-exporter" channel binding (RFC 9266), which only the two ends know.
  [[nodiscard]] std::string binding() const;

 private:
  struct Buffers;                  // The BIO.
  Result<void> check(int result);  // Evaluates a failed call. Succeeds if it only needs more input.

  std::unique_ptr<SSL, void (*)(SSL*)> connection_;
  ByteView input_;
  std::string& output_;
  bool is_open_ = false;
};

}  // namespace tandemq
