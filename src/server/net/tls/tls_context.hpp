// TlsContext is the TLS configuration that the connections of one listener share: the certificate,
// the rules for client certificates, pre-shared keys and ticket keys. A reload replaces it, and
// open connections keep the one that they began with. Created by Certificates. Immutable; any
// thread.
#pragma once

#include "base/result.hpp"
#include "config/listeners/listener_config.hpp"
#include "config/tls/listener_tls.hpp"
#include "server/net/tls/client_trust.hpp"
#include "server/net/tls/ticket_keys.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <openssl/types.h>

namespace tandemq {

class TlsContext {
 public:
  // Loads a listener's TLS files. The error names the listener, the parameter and its value.
  static Result<std::shared_ptr<const TlsContext>> make(const ListenerConfig& listener,
                                                        std::shared_ptr<const TicketKeys> keys,
                                                        const FileContents& contents = {});
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  [[nodiscard]] SSL_CTX* native() const { return files_.context.get(); }
  [[nodiscard]] const ListenerContext& files() const { return files_; }
  [[nodiscard]] const ClientTrust& trust() const { return trust_; }
  // Returns the PSK identity of a completed handshake, or nothing if it used no pre-shared key.
  [[nodiscard]] static std::optional<std::string> identity_of(const SSL* connection);
  // Returns the user that the client's certificate or pre-shared key names in a completed
  // handshake, if any. See TransportLogin::user.
  [[nodiscard]] std::optional<std::string> user_of(const SSL* connection) const;

 private:
  TlsContext(ListenerContext files, const ListenerTls& settings,
             std::shared_ptr<const TicketKeys> keys);
  // Sets OpenSSL's options and the callbacks for ALPN, session tickets, pre-shared keys and OCSP
  // stapling. `protocol` is the ALPN list; its address is kept, so it must be a constant.
  void prepare(const std::string_view& protocol);

  struct Callbacks;  // The functions that OpenSSL calls.

  ListenerContext files_;
  ClientTrust trust_{files_};
  const ClientCertificate client_certificate_;
  const UserFrom user_from_;
  const std::shared_ptr<const TicketKeys> keys_;
};

}  // namespace tandemq
