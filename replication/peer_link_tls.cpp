#include "replication/peer_link_tls.hpp"

#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "config/tls/bio.hpp"
#include "config/tls/tls_files.hpp"
#include "replication/peer_link.hpp"
#include "replication/secret_tls.hpp"

#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include <asio/ssl/context.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

constexpr const char* kCert = "replication.tls.cert";
constexpr const char* kKey = "replication.tls.key";
constexpr const char* kCa = "replication.tls.ca";

TlsFile file_of(const char* key, const std::string& path) {
  return {fmt::format("{} = '{}'", key, path), path};
}

// Each node can be the client or the server.
Result<void> check_purposes(X509* certificate, const std::string& name) {
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    if (X509_check_purpose(certificate, purpose, 0) == 1) continue;
    return failure(name +
                   ": the certificate must be valid for both servers and clients (its extended "
                   "key usage has both serverAuth and clientAuth, or is not there)");
  }
  return {};
}

Result<void> load(SSL_CTX* context, const ReplicationConfig& config) {
  const TlsFile cert = file_of(kCert, config.tls_cert);
  if (auto used = use_certificate(context, cert, file_of(kKey, config.tls_key)); !used) return used;
  X509* const certificate = SSL_CTX_get0_certificate(context);
  // The peer would reject the certificate too, but only its own log would say why.
  if (const std::string why = certificate_date_error(certificate); !why.empty())
    return failure("{}: the certificate {}", cert.name, why);
  if (auto checked = check_purposes(certificate, cert.name); !checked) return checked;
  return use_ca_file(context, file_of(kCa, config.tls_ca));
}

std::string certificate_failure(long verified) {
  const std::string reason = X509_verify_cert_error_string(verified);
  switch (verified) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "showed a certificate that has expired or is not valid yet: " + reason;
    case X509_V_ERR_INVALID_PURPOSE:
      return "showed a certificate that is not for both servers and clients: " + reason;
    default:
      return fmt::format("showed a certificate that is not signed by {}: {}", kCa, reason);
  }
}

// Explains a TLS error on a node without certificates.
std::string secret_failure(int reason, const std::string& text) {
  switch (reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:  // The peer has sent a certificate.
    case SSL_AD_REASON_OFFSET + SSL_AD_CERTIFICATE_REQUIRED:
      return fmt::format("has certificates, {}, and this node has none", kCert);
    case SSL_R_WRONG_VERSION_NUMBER:
      return "does not encrypt: set replication.encrypt to the same value on both nodes";
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_NO_SUITABLE_SIGNATURE_ALGORITHM:
    case SSL_AD_REASON_OFFSET + SSL_AD_HANDSHAKE_FAILURE:
      return "does not know our secret: copy the same replication.secret_file to both nodes";
    default:
      return "does not agree on TLS 1.3 with this node: " + text;
  }
}

std::string tls_failure(SSL* connection, unsigned long error) {
  const int reason = ERR_GET_REASON(error);
  const char* const name = ERR_reason_error_string(error);
  const std::string text = name != nullptr ? name : fmt::format("error {}", error);
  if (SSL_get_certificate(connection) == nullptr) return secret_failure(reason, text);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED)
    return certificate_failure(SSL_get_verify_result(connection));
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
    return "showed no certificate: is replication.tls.cert set there?";
  switch (reason - SSL_AD_REASON_OFFSET) {  // An alert that the peer has sent.
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_CERTIFICATE_REQUIRED:
      return fmt::format("refused our certificate, {}: {}", kCert, text);
    default:
      return fmt::format(
          "does not agree on TLS 1.3 with this node: {}; is replication.tls.* set there too?",
          text);
  }
}

}  // namespace

Result<std::shared_ptr<asio::ssl::context>> make_peer_context(const ReplicationConfig& config) {
  const std::array files = {std::pair(kCert, &config.tls_cert), std::pair(kKey, &config.tls_key),
                            std::pair(kCa, &config.tls_ca)};
  std::size_t missing = 0;
  for (const auto& file : files) missing += file.second->empty() ? 1 : 0;
  if (missing == files.size() && !config.encrypt) return nullptr;
  if (missing == files.size()) {
    auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tlsv13);
    use_secrets(context->native_handle());
    return context;
  }
  if (missing > 0)
    return failure("replication.tls.cert, key and ca: TLS between the nodes needs all three");

  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tlsv13);
  SSL_CTX* const native = context->native_handle();
  refuse_pass_phrases(native);
  // Every connection sends its certificates again.
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_verify(native, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  if (auto loaded = load(native, config); !loaded) return tl::unexpected(loaded.error());
  return context;
}

struct PeerTls::Buffers {
  static int read(BIO* bio, char* to, int size) {
    return feed_bio(bio, static_cast<PeerTls*>(BIO_get_data(bio))->input_, to, size);
  }
  static int write(BIO* bio, const char* from, int size) {
    static_cast<PeerTls*>(BIO_get_data(bio))->output_.append(from, static_cast<std::size_t>(size));
    return size;
  }
};

PeerTls::PeerTls(SSL_CTX* context, bool is_client, const std::vector<std::string>& secrets,
                 std::string& output)
    : connection_(SSL_new(context), SSL_free), output_(output) {
  static const BioMethod kMethod(Buffers::read, Buffers::write);
  kMethod.attach(connection_.get(), this);
  (is_client ? SSL_set_connect_state : SSL_set_accept_state)(connection_.get());
  set_tls_secrets(connection_.get(), secrets);
}

Result<void> PeerTls::check(int result) {
  const unsigned long first = take_tls_error();
  const int error = SSL_get_error(connection_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return {};
  is_open_ = false;
  // A fatal alert also gives this result, but leaves an error.
  if (error == SSL_ERROR_ZERO_RETURN && first == 0) return failure("closed the connection");
  return failure(tls_failure(connection_.get(), first));
}

Result<bool> PeerTls::handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(connection_.get());
  is_open_ = result == 1;
  if (is_open_) return true;
  return check(result).map([] { return false; });
}

Result<std::size_t> PeerTls::read(std::span<char> to) {
  if (input_.empty() && SSL_has_pending(connection_.get()) == 0) return 0;
  std::size_t size = 0;
  const int result = SSL_read_ex(connection_.get(), to.data(), to.size(), &size);
  if (result == 1) return size;
  return check(result).map([] { return std::size_t{0}; });
}

bool PeerTls::write(ByteView bytes) {
  std::size_t written = 0;
  is_open_ = SSL_write_ex(connection_.get(), bytes.data(), bytes.size(), &written) == 1;
  if (!is_open_) ERR_clear_error();
  return is_open_;
}

std::string PeerTls::binding() const {
  constexpr std::string_view kLabel = "EXPORTER-Channel-Binding";
  std::string secret(32, '\0');
  const int done =
      SSL_export_keying_material(connection_.get(), reinterpret_cast<unsigned char*>(secret.data()),
                                 secret.size(), kLabel.data(), kLabel.size(), nullptr, 0, 0);
  ENSURE(done == 1, "a connection of TLS 1.3 exports keys after its handshake");
  return secret;
}

}  // namespace tandemq
