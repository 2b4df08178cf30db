// Converts a PKCS #12 file (.pfx or .p12), as Windows CAs issue it, to PEM. Keeps no state; any
// thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

namespace tandemq {

struct PemFiles {
  std::string cert;  // The server's certificate, followed by its issuers in order.
  std::string key;   // The private key, without encryption.
};

// Returns whether `bytes` are a PKCS #12 file that does not open without a passphrase.
bool pkcs12_needs_passphrase(std::string_view bytes);
// Returns the certificate and the key in a PKCS #12 file. Fails if either cannot be read.
Result<PemFiles> read_pkcs12(std::string_view bytes, const std::string& passphrase);

}  // namespace tandemq
