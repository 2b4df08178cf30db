#include "config/tls/listener_tls.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/listeners/listener_config.hpp"
#include "config/tls/tls_chain.hpp"
#include "config/tls/tls_files.hpp"

#include <algorithm>
#include <ctime>
#include <set>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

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
  const bool accepted = (tls12.empty() || SSL_CTX_set_cipher_list(context, tls12.c_str()) == 1) &&
                        (tls13.empty() || SSL_CTX_set_ciphersuites(context, tls13.c_str()) == 1);
  ERR_clear_error();
  if (accepted) return {};
  return failure(ciphers.name + ": no cipher that OpenSSL has; 'openssl ciphers -v' lists them");
}

// Returns the key of the setting that defines this listener.
std::string option_of_tls(const ListenerConfig& listener) {
  return listener.scheme == "https" ? "admin.http" : "listener";
}

TlsFile file_of(const ListenerConfig& listener, const char* parameter, const std::string& path,
                const FileContents& contents = {}) {
  return {
      fmt::format("{} = '{}': {} = '{}'", option_of_tls(listener), listener.url, parameter, path),
      path, contents};
}

Result<void> use_keys(const ListenerConfig& listener, const TlsFile& file,
                      ListenerContext& result) {
  const ListenerTls& tls = *listener.tls;
  const TRY(text, file.read());
  auto keys = parse_psk_keys(*text);
  if (!keys) return failure("{}: {}", file.name, keys.error().text);
  result.psk = std::move(*keys);
  const auto is_short = [](const auto& one) { return one.second.size() < kPskSizeRecommended; };
  if (const auto one = std::find_if(result.psk.begin(), result.psk.end(), is_short);
      one != result.psk.end())
    result.notes.push_back(
        fmt::format("{}: the key of '{}' is shorter than 16 bytes and open to brute force",
                    file.name, one->first));
  SSL_CTX* const context = result.context.get();
  // A TLS 1.3 pre-shared key works only with SHA-256, so the broker prefers those suites.
  if (tls.ciphers.empty())
    SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384");
  if (tls.psk_hint.empty() || SSL_CTX_use_psk_identity_hint(context, tls.psk_hint.c_str()) == 1)
    return {};
  ERR_clear_error();
  return failure(file_of(listener, "psk_hint", tls.psk_hint).name + " is too long");
}

Result<void> use_staple(const TlsFile& file, ListenerContext& result) {
  TRY(staple, read_ocsp_staple(file, SSL_CTX_get0_certificate(result.context.get())));
  if (const std::string reason = staple_date_error(*staple, std::time(nullptr)); !reason.empty())
    result.notes.push_back(fmt::format("{} {}; clients do not get it", file.name, reason));
  result.staple = std::move(*staple);
  return {};
}

Result<void> fill(ListenerContext& result, const ListenerConfig& listener,
                  const FileContents& contents) {
  SSL_CTX* const context = result.context.get();
  const ListenerTls& tls = *listener.tls;
  const auto file = [&](const char* parameter, const std::string& path) {
    return file_of(listener, parameter, path, contents);
  };
  refuse_pass_phrases(context);
  SSL_CTX_set_min_proto_version(context, tls.only_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  if (!tls.ciphers.empty())
    if (auto used = use_ciphers(context, file("ciphers", tls.ciphers)); !used) return used;
  if (!tls.psk.empty())
    if (auto used = use_keys(listener, file("psk", tls.psk), result); !used) return used;
  if (tls.cert.empty()) return {};
  if (auto used = use_certificate(context, file("cert", tls.cert), file("key", tls.key)); !used)
    return used;
  if (!tls.ocsp.empty())
    if (auto used = use_staple(file("ocsp", tls.ocsp), result); !used) return used;
  if (tls.client_cert == ClientCertificate::none) return {};
  if (auto used = use_ca_file(context, file("ca", tls.ca), true); !used) return used;
  const bool required = tls.client_cert == ClientCertificate::required;
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                     nullptr);
  return tls.crl.empty() ? Result<void>() : use_crl_file(context, file("crl", tls.crl));
}

void find_expiries(const ListenerConfig& listener, ListenerContext& result) {
  const std::string address = listener.url.substr(0, listener.url.find('?'));
  add_expiries(result.expiries, address, result.context.get());
  if (!result.staple) return;
  const Lifetime lifetime{Instant{} + Seconds(result.staple->from_s),
                          Instant{} + Seconds(result.staple->until_s)};
  result.expiries.push_back({Expiry::Kind::ocsp, address + " ocsp", lifetime});
}

// Returns the context's certificates, one for each type of key, the earliest expiry first.
std::vector<X509*> served_certificates(SSL_CTX* context) {
  X509* const current = SSL_CTX_get0_certificate(context);
  std::vector<X509*> served;
  for (long which = SSL_CERT_SET_FIRST; SSL_CTX_set_current_cert(context, which) == 1;
       which = SSL_CERT_SET_NEXT)
    served.push_back(SSL_CTX_get0_certificate(context));
  SSL_CTX_select_current_cert(context, current);
  std::ranges::sort(served, {}, [](const X509* certificate) { return expiry_s(certificate); });
  return served;
}

// Warns of each issuing CA that use_ca_file() does not trust, unless it is in the server's chain.
void note_untrusted_issuers(const TlsFile& ca, ListenerContext& result) {
  X509_STORE* const store = SSL_CTX_get_cert_store(result.context.get());
  if ((X509_VERIFY_PARAM_get_flags(X509_STORE_get0_param(store)) & X509_V_FLAG_PARTIAL_CHAIN) != 0)
    return;
  std::vector<X509*> stored;
  const auto* const objects = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i)
    if (X509* const found = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i)))
      stored.push_back(found);
  const auto issuer_of = [&stored](X509* certificate) -> X509* {
    const auto found = std::ranges::find_if(stored, [certificate](X509* candidate) {
      return X509_check_issued(candidate, certificate) == X509_V_OK;
    });
    return found == stored.end() ? nullptr : *found;
  };
  std::set<X509*> own_chains;
  for (X509* link : served_certificates(result.context.get()))
    while (link != nullptr && own_chains.insert(link).second) link = issuer_of(link);
  for (X509* const authority : stored) {
    if (own_chains.contains(authority) || X509_self_signed(authority, 0) == 1 ||
        issuer_of(authority) != nullptr)
      continue;
    result.notes.push_back(
        fmt::format("{}: {} is not trusted by itself, because the file also has a root CA; add the "
                    "CAs above it, or its devices may be refused",
                    ca.name, one_line_name(X509_get_subject_name(authority))));
  }
}

}  // namespace

Result<ListenerContext> make_listener_context(const ListenerConfig& listener,
                                              const FileContents& contents) {
  ListenerContext result;
  result.context = std::shared_ptr<SSL_CTX>(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (auto filled = fill(result, listener, contents); !filled)
    return tl::unexpected(std::move(filled.error()));
  find_expiries(listener, result);
  note_untrusted_issuers(file_of(listener, "ca", listener.tls->ca), result);
  const std::vector<X509*> served = served_certificates(result.context.get());
  if (served.empty()) return result;
  for (const X509* const own : served)
    result.key_types.push_back(EVP_PKEY_get_base_id(X509_get0_pubkey(own)));
  const X509* const certificate = served.front();
  result.certificate = listener.tls->cert;
  result.key = listener.tls->key;
  result.expires_at_s = expiry_s(certificate);
  result.validity = validity_of(certificate);
  if (const std::string reason = certificate_date_error(certificate); !reason.empty())
    result.warning = fmt::format("{} = '{}': the certificate in {} {}", option_of_tls(listener),
                                 listener.url, listener.tls->cert, reason);
  const std::string chain = contents.read(listener.tls->cert).value_or("");
  result.summary = summarize_certificate(chain);
  if (served.size() < split_chains(chain).size())
    result.notes.push_back(file_of(listener, "key", listener.tls->key).name +
                           " lacks the key of a further certificate, which is not served");
  // With CAs for client certificates, OpenSSL completes the chain itself.
  if (listener.tls->client_cert != ClientCertificate::none) return result;
  if (const std::string reason = chain_error(chain, listener.tls->cert); !reason.empty())
    result.notes.push_back(fmt::format("{} = '{}': the certificate in {} {}",
                                       option_of_tls(listener), listener.url, listener.tls->cert,
                                       reason));
  return result;
}

Result<std::vector<std::string>> check_certificate(const std::string& cert,
                                                   const std::string& key) {
  FileContents contents;
  contents.put("cert", std::make_shared<const std::string>(cert));
  contents.put("key", std::make_shared<const std::string>(key));
  const CPtr<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_server_method()));
  if (!context) return failure("There is not enough memory to check the certificate.");
  refuse_pass_phrases(context.get());
  const auto used = use_certificate(context.get(), {"the certificate file", "cert", contents},
                                    {"the key file", "key", contents});
  if (!used) return failure("The certificate cannot be used: {}.", used.error().text);
  const std::vector<X509*> served = served_certificates(context.get());
  if (served.size() < split_chains(cert).size())
    return failure("The key file must have a key for each server certificate.");
  for (const X509* const certificate : served)
    if (const std::string dates = certificate_date_error(certificate); !dates.empty())
      return failure("The certificate " + dates);
  std::vector<std::string> warnings;
  if (const std::string reason = chain_error(cert, ""); !reason.empty())
    warnings.push_back("warning: the certificate " + reason);
  return warnings;
}

}  // namespace tandemq
