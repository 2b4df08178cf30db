#include "config/tls/listener_tls.hpp"

#include "base/text.hpp"
#include "config/listeners/listener_config.hpp"
#include "config/tls/tls_chain.hpp"
#include "config/tls/tls_files.hpp"

#include <algorithm>
#include <ctime>
#include <string_view>
#include <utility>

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

Result<void> use_ciphers(SSL_CTX* context, const TlsFile& ciphers) {
  std::string tls12;
  std::string tls13;
  std::string_view rest = ciphers.path;
  while (!rest.empty()) {
    const std::string_view cipher = take_until(rest, ':');
    append_item(cipher.starts_with("TLS_") ? tls13 : tls12, cipher, ":");
  }
  const bool taken = (tls12.empty() || SSL_CTX_set_cipher_list(context, tls12.c_str()) == 1) &&
                     (tls13.empty() || SSL_CTX_set_ciphersuites(context, tls13.c_str()) == 1);
  ERR_clear_error();
  if (taken) return {};
  return failure(ciphers.name + ": no cipher that OpenSSL has; 'openssl ciphers -v' lists them");
}

// The option that names the files.
std::string option_of_tls(const ListenerConfig& listener) {
  return listener.scheme == "https" ? "admin.http" : "listener";
}

TlsFile file_of(const ListenerConfig& listener, const char* parameter, const std::string& path,
                const FileContents& contents = {}) {
  return {
      fmt::format("{} = '{}': {} = '{}'", option_of_tls(listener), listener.url, parameter, path),
      path, contents};
}

Result<void> use_keys(const ListenerConfig& listener, const TlsFile& file, ListenerContext& made) {
  const ListenerTls& tls = *listener.tls;
  const auto text = file.read();
  if (!text) return tl::unexpected(text.error());
  auto keys = parse_psk_keys(*text);
  if (!keys) return failure("{}: {}", file.name, keys.error().text);
  made.psk = std::move(*keys);
  const auto is_short = [](const auto& one) { return one.second.size() < kPskSizeGood; };
  if (const auto one = std::find_if(made.psk.begin(), made.psk.end(), is_short);
      one != made.psk.end())
    made.notes.push_back(fmt::format(
        "{}: the key of '{}' has less than 16 bytes and can be tried out", file.name, one->first));
  SSL_CTX* const context = made.context.get();
  // A shared key of TLS 1.3 goes with SHA-256 only, and the broker chooses the cipher.
  if (tls.ciphers.empty())
    SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384");
  if (tls.psk_hint.empty() || SSL_CTX_use_psk_identity_hint(context, tls.psk_hint.c_str()) == 1)
    return {};
  ERR_clear_error();
  return failure(file_of(listener, "psk_hint", tls.psk_hint).name + ": is too long");
}

Result<void> use_staple(const TlsFile& file, ListenerContext& made) {
  auto staple = read_ocsp_staple(file, SSL_CTX_get0_certificate(made.context.get()));
  if (!staple) return tl::unexpected(std::move(staple.error()));
  if (const std::string why = objection_to_times(*staple, std::time(nullptr)); !why.empty())
    made.notes.push_back(fmt::format("{} {}; clients do not get it", file.name, why));
  made.staple = std::move(*staple);
  return {};
}

Result<void> fill(ListenerContext& made, const ListenerConfig& listener,
                  const FileContents& contents) {
  SSL_CTX* const context = made.context.get();
  const ListenerTls& tls = *listener.tls;
  const auto file = [&](const char* parameter, const std::string& path) {
    return file_of(listener, parameter, path, contents);
  };
  refuse_pass_phrases(context);
  SSL_CTX_set_min_proto_version(context, tls.only_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  if (!tls.ciphers.empty())
    if (auto used = use_ciphers(context, file("ciphers", tls.ciphers)); !used) return used;
  if (!tls.psk.empty())
    if (auto used = use_keys(listener, file("psk", tls.psk), made); !used) return used;
  if (tls.cert.empty()) return {};
  if (auto used = use_certificate(context, file("cert", tls.cert), file("key", tls.key)); !used)
    return used;
  if (!tls.ocsp.empty())
    if (auto used = use_staple(file("ocsp", tls.ocsp), made); !used) return used;
  if (tls.client_certificate == ClientCertificate::none) return {};
  if (auto used = use_authorities(context, file("ca", tls.ca), true); !used) return used;
  const bool required = tls.client_certificate == ClientCertificate::required;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                     nullptr);
  return tls.crl.empty() ? Result<void>() : use_revocations(context, file("crl", tls.crl));
}

}  // namespace

Result<ListenerContext> make_listener_context(const ListenerConfig& listener,
                                              const FileContents& contents) {
  ListenerContext made;
  made.context = std::shared_ptr<SSL_CTX>(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (auto filled = fill(made, listener, contents); !filled)
    return tl::unexpected(std::move(filled.error()));
  const X509* certificate = SSL_CTX_get0_certificate(made.context.get());
  if (certificate == nullptr) return made;
  made.certificate = listener.tls->cert;
  made.key = listener.tls->key;
  made.expires_at_s = expiry_s(certificate);
  made.validity = validity_of(certificate);
  if (const std::string why = objection_to_dates(certificate); !why.empty())
    made.warning = fmt::format("{} = '{}': the certificate in {} {}", option_of_tls(listener),
                               listener.url, listener.tls->cert, why);
  // With the authorities of clients OpenSSL completes the chain itself.
  if (listener.tls->client_certificate != ClientCertificate::none) return made;
  const std::string chain = contents.read(listener.tls->cert).value_or("");
  if (const std::string why = objection_to_chain(chain, listener.tls->cert); !why.empty())
    made.notes.push_back(fmt::format("{} = '{}': the certificate in {} {}", option_of_tls(listener),
                                     listener.url, listener.tls->cert, why));
  return made;
}

}  // namespace tandemq
