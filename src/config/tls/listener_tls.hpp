// Builds the OpenSSL context of a TLS listener from its files. The server uses it
// (server/net/tls/tls_context), and so do --check-config and `tandemqctl doctor`, which only
// validate the files. Reads the disk and keeps no state; any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/tls/expiry.hpp"
#include "config/tls/ocsp_staple.hpp"
#include "config/tls/psk_keys.hpp"
#include "config/tls/tls_chain.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <openssl/types.h>

namespace tandemq {

struct ListenerConfig;

struct ListenerContext {
  std::shared_ptr<SSL_CTX> context;
  std::string certificate;        // The certificate's path; empty with pre-shared keys only.
  std::string key;                // The private key's path.
  std::int64_t expires_at_s = 0;  // The certificate's expiry, as Unix time.
  Seconds validity{};             // The certificate's total lifetime.
  std::string warning;            // A warning if the certificate is expired or not yet valid.
  std::optional<OcspStaple> staple{};
  PskKeys psk{};
  std::vector<int> key_types{};      // The type of each certificate's key, such as EVP_PKEY_RSA.
  std::vector<std::string> notes{};  // All other warnings.
  CertificateSummary summary{};
  Expiries expiries{};  // Everything that expires, except for the listener's own certificate.
};

// Builds an OpenSSL context from the files of a listener, which must use TLS. The error names the
// listener, the parameter and its value.
Result<ListenerContext> make_listener_context(const ListenerConfig& listener,
                                              const FileContents& contents = {});

// Checks a new certificate with its chain, and its key, as a listener would. Both are PEM texts.
// Returns the warnings. Fails if they do not match, or if the certificate is not valid now.
Result<std::vector<std::string>> check_certificate(const std::string& cert, const std::string& key);

}  // namespace tandemq
