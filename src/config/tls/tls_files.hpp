// tls_files: certificates, keys and lists of revoked certificates, taken from PEM files into a
// context of OpenSSL; what is wrong with them in words for an operator. For every layer above.
// Plain functions; any thread.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "config/file_contents.hpp"
#include "config/text_files.hpp"

#include <cstdint>
#include <string>
#include <string_view>

#include <openssl/types.h>

struct ssl_session_st;  // SSL_SESSION

namespace tandemq {

// A file and the name by which the operator knows it, such as "replication.tls.cert = 'a.pem'".
struct TlsFile {
  std::string name;
  std::string path;
  FileContents contents{};
  ServiceUser user{};  // The user that an error advises to give the file to.

  // The error begins with `name`.
  [[nodiscard]] Result<std::string> read() const;
};

// For a daemon, which has no terminal: a key that wants a pass phrase is an error.
void refuse_pass_phrases(SSL_CTX* context);
// The chain of a certificate, and its key.
Result<void> use_certificate(SSL_CTX* context, const TlsFile& cert, const TlsFile& key);
// They sign the certificates of the other side. `announced`: a server names them in its handshake,
// so that the client knows which certificate to show.
Result<void> use_ca_file(SSL_CTX* context, const TlsFile& ca, bool announced = false);
// Which of those are revoked. The authority of each client has to have its list there.
Result<void> use_crl_file(SSL_CTX* context, const TlsFile& crl);

// What TLS 1.3 takes for an external pre-shared key, with the hash SHA-256. Null: OpenSSL has no
// memory.
ssl_session_st* make_psk_session(SSL* connection, std::string_view key);

// Why the certificate is not valid now: "has expired (Jan  1 00:00:00 2026 GMT)". Empty: it is.
std::string certificate_date_error(const X509* certificate);
std::int64_t expiry_s(const X509* certificate);  // As Unix time.
// From its first to its last moment.
Seconds validity_of(const X509* certificate);

}  // namespace tandemq
