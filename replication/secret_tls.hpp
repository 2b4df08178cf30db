// secret_tls: TLS 1.3 between two ends that share a secret and have no certificates. An external
// pre-shared key (RFC 8446, section 2.2) is derived from the secret, which is never sent. Each
// connection also does a Diffie-Hellman exchange, for forward secrecy. PeerLink and `tandemqctl
// pair` use it. Plain functions; any thread.
#pragma once

#include <string>
#include <vector>

#include <openssl/types.h>

namespace tandemq {

// Configures a client's or server's context for pre-shared keys. Each connection then needs
// set_tls_secrets().
void use_secrets(SSL_CTX* context);
// Sets the secrets before the handshake. A client offers the first one; a server accepts any.
void set_tls_secrets(SSL* connection, const std::vector<std::string>& secrets);

}  // namespace tandemq
