#include "outbound/client_tls.hpp"

#include "base/c_ptr.hpp"
#include "base/ensure.hpp"
#include "base/excerpt.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/tls/tls_chain.hpp"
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

// OpenSSL calls this for each result of the verification, and continues only if it returns 1.
int verify_address_as_name(int passed, X509_STORE_CTX* store) {
  if (passed == 1 || X509_STORE_CTX_get_error(store) != X509_V_ERR_IP_ADDRESS_MISMATCH)
    return passed;
  char* const address = X509_VERIFY_PARAM_get1_ip_asc(X509_STORE_CTX_get0_param(store));
  const bool is_named =
      address != nullptr && X509_check_host(X509_STORE_CTX_get0_cert(store), address, 0,
                                            X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
  OPENSSL_free(address);
  if (is_named) X509_STORE_CTX_set_error(store, X509_V_OK);
  return is_named ? 1 : 0;
}

std::string describe_name_mismatch(const SSL* connection) {
  const X509* const certificate = sk_X509_value(SSL_get_peer_cert_chain(connection), 0);
  const std::string names = certificate != nullptr ? join(certificate_names(certificate)) : "";
  return fmt::format("it does not match the host name of the address, and is issued for '{}'",
                     sanitize(excerpt(names, 200)));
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

void accept_address_as_name(asio::ssl::context& context) {
  SSL_CTX_set_verify(context.native_handle(), SSL_VERIFY_PEER, verify_address_as_name);
}

Error client_tls_failure(SSL* connection, const asio::error_code& error) {
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  if (error.category() != asio::error::get_ssl_category()) return {error.message()};
  if (reason != SSL_R_CERTIFICATE_VERIFY_FAILED) return {"no TLS with it: " + error.message()};
  const long verified = SSL_get_verify_result(connection);
  const bool has_other_name =
      verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH;
  const std::string detail =
      has_other_name ? describe_name_mismatch(connection) : X509_verify_cert_error_string(verified);
  return {"its certificate is refused: " + detail, Error::Cause::credentials};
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
