#include "outbound/client_tls.hpp"

#include "base/c_ptr.hpp"
#include "base/ensure.hpp"
#include "base/fmt.hpp"
#include "config/tls/tls_files.hpp"

#include <ctime>
#include <memory>

#include <asio/ssl/error.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

Result<void> load(SSL_CTX* context, const ClientTlsFiles& files) {
  const auto file = [&](const char* key, const std::string& path) {
    return TlsFile{fmt::format("{}{} = '{}'", files.keys, key, path), path, files.contents,
                   files.user};
  };
  if (files.ca.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (auto used = use_ca_file(context, file("ca", files.ca)); !used) {
    return used;
  }
  if (files.cert.empty()) return {};
  return use_certificate(context, file("cert", files.cert), file("key", files.key));
}

}  // namespace

Result<std::shared_ptr<asio::ssl::context>> make_client_context(const ClientTlsFiles& files) {
  if (files.cert.empty() != files.key.empty())
    return failure("{0}cert and {0}key: one needs the other", files.keys);
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  SSL_CTX* const native = context->native_handle();
  SSL_CTX_set_min_proto_version(native, TLS1_2_VERSION);
  refuse_pass_phrases(native);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_verify(native, SSL_VERIFY_PEER, nullptr);
  if (auto loaded = load(native, files); !loaded) return tl::unexpected(loaded.error());
  return context;
}

void expect_server_name(SSL* connection, const std::string& host) {
  X509_VERIFY_PARAM* const wanted = SSL_get0_param(connection);
  if (X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1) return;
  SSL_set_tlsext_host_name(connection, host.c_str());  // SNI is not allowed for IP addresses.
  X509_VERIFY_PARAM_set_hostflags(wanted, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  ENSURE(X509_VERIFY_PARAM_set1_host(wanted, host.c_str(), host.size()) == 1,
         "a certificate is compared with a name");
}

std::string client_tls_failure(SSL* connection, const asio::error_code& error) {
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  if (error.category() != asio::error::get_ssl_category()) return error.message();
  const long verified = SSL_get_verify_result(connection);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED &&
      (verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH))
    return kCertificateRefused + std::string("it does not match the host name of the address");
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED)
    return kCertificateRefused + std::string(X509_verify_cert_error_string(verified));
  return "no TLS with it: " + error.message();
}

std::string describe_client_tls(const SSL* connection) {
  const CPtr<X509, X509_free> certificate(SSL_get1_peer_certificate(connection));
  std::string found = SSL_get_version(connection);
  if (certificate)
    found += fmt::format(", its certificate is valid for {} days",
                         Seconds(expiry_s(certificate.get()) - std::time(nullptr)) / Days(1));
  return found;
}

}  // namespace tandemq
