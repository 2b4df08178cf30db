#include "config/tls/expiry.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "config/config.hpp"
#include "config/tls/bio.hpp"
#include "config/tls/tls_files.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

constexpr std::size_t kExpiriesPerFile = 10;
constexpr std::size_t kCaBundleBytes = 65'536;

struct ExpiryTexts {
  std::string_view noun;
  std::string_view harm;
  std::string_view action;
};
// In the order of Expiry::Kind.
constexpr std::array<ExpiryTexts, 6> kExpiryTexts = {{
    {"certificate in the listener's chain", "clients may refuse to connect",
     "Put a current chain from your CA into the file"},
    {"CA certificate", "no device with a certificate from this CA can connect",
     "Put the renewed CA certificate into the file, or remove the CA if no device uses it"},
    {"revocation list", "no device with a certificate from its CA can connect",
     "Put a current list from the CA into the file"},
    {"OCSP response", "clients that require one refuse to connect",
     "Put a current response from the CA into the file"},
    {"certificate", "the other side refuses new connections", "Renew the certificate"},
    {"CA certificate", "new connections that rely on it fail",
     "Replace it with the renewed CA certificate, or remove it if it is not in use"},
}};

Lifetime lifetime_between(const ASN1_TIME* from, const ASN1_TIME* until) {
  // A missing end saturates to Instant::never().
  return {Instant{} + Seconds(unix_time_of(from, 0)),
          Instant{} + Seconds(unix_time_of(until, INT64_MAX))};
}

// Collects the items of one file. Of those with the same name and key, the last to end counts.
class FileExpiries {
 public:
  FileExpiries(Expiry::Kind kind, std::string setting)
      : kind_(kind), setting_(std::move(setting)) {}

  void add(const X509* certificate) {
    add(X509_get_subject_name(certificate), X509_get0_pubkey_bitstr(certificate),
        lifetime_of(certificate));
  }
  void add(const X509_CRL* list) {
    const int key = X509_CRL_get_ext_by_NID(list, NID_authority_key_identifier, -1);
    add(X509_CRL_get_issuer(list),
        key < 0 ? nullptr : X509_EXTENSION_get_data(X509_CRL_get_ext(list, key)),
        lifetime_of(list));
  }

  void append_to(Expiries& all) const {
    std::multimap<Instant, const Expiry*> by_time;
    for (const auto& item : items_) by_time.emplace(item.second.lifetime.due_at(), &item.second);
    const std::size_t size_max = all.size() + kExpiriesPerFile;
    for (auto next = by_time.begin(); next != by_time.end() && all.size() < size_max; ++next)
      all.push_back(*next->second);
  }

 private:
  void add(const X509_NAME* name, const ASN1_STRING* key, Lifetime lifetime) {
    std::string identity = one_line_name(name);
    const Expiry item{kind_, fmt::format("{} ({})", setting_, identity), lifetime};
    if (key != nullptr)
      identity.append(reinterpret_cast<const char*>(ASN1_STRING_get0_data(key)),
                      static_cast<std::size_t>(ASN1_STRING_length(key)));
    Expiry& known = items_.try_emplace(identity, item).first->second;
    if (known.lifetime.until < lifetime.until) known = item;
  }

  Expiry::Kind kind_;
  std::string setting_;
  std::map<std::string, Expiry> items_;  // By name and key.
};

}  // namespace

std::string Expiry::finding(Instant now) const {
  const ExpiryTexts& texts = kExpiryTexts[static_cast<std::size_t>(kind)];
  if (lifetime.until <= now)
    return fmt::format("This {} has expired, so {}", texts.noun, texts.harm);
  return fmt::format("This {} expires in {}; then {}", texts.noun,
                     format_duration(lifetime.until - now), texts.harm);
}

std::string Expiry::remedy() const {
  return fmt::format("{}. Then {}", kExpiryTexts[static_cast<std::size_t>(kind)].action,
                     needs_restart ? "restart that node" : "run 'tandemqctl config reload'");
}

Lifetime lifetime_of(const X509* certificate) {
  return lifetime_between(X509_get0_notBefore(certificate), X509_get0_notAfter(certificate));
}

Lifetime lifetime_of(const X509_CRL* list) {
  return lifetime_between(X509_CRL_get0_lastUpdate(list), X509_CRL_get0_nextUpdate(list));
}

void add_expiries(Expiries& all, Expiry::Kind kind, std::string_view setting,
                  const std::string& path, const FileContents& contents) {
  if (path.empty()) return;
  const std::string pem = contents.read(path).value_or("");
  if (kind == Expiry::Kind::remote_ca && pem.size() > kCaBundleBytes) return;
  FileExpiries file(kind, std::string(setting));
  const Bio bio = text_reader(pem);
  while (const CPtr<X509, X509_free> next{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)})
    file.add(next.get());
  ERR_clear_error();  // OpenSSL reports the end of the text as an error.
  file.append_to(all);
}

void add_expiries(Expiries& all, std::string_view listener, SSL_CTX* context) {
  FileExpiries chains(Expiry::Kind::chain, fmt::format("{} cert", listener));
  FileExpiries authorities(Expiry::Kind::client_ca, fmt::format("{} ca", listener));
  FileExpiries lists(Expiry::Kind::revocation_list, fmt::format("{} crl", listener));
  X509* const current = SSL_CTX_get0_certificate(context);
  for (long which = SSL_CERT_SET_FIRST; SSL_CTX_set_current_cert(context, which) == 1;
       which = SSL_CERT_SET_NEXT) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    for (int i = 0; i < sk_X509_num(chain); ++i) chains.add(sk_X509_value(chain, i));
  }
  SSL_CTX_select_current_cert(context, current);
  const auto* const objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    const X509_OBJECT* const object = sk_X509_OBJECT_value(objects, i);
    if (const X509* const authority = X509_OBJECT_get0_X509(object)) authorities.add(authority);
    if (const X509_CRL* const list = X509_OBJECT_get0_X509_CRL(object)) lists.add(list);
  }
  for (const FileExpiries* file : {&chains, &authorities, &lists}) file->append_to(all);
}

Expiries startup_expiries(const Config& config) {
  Expiries all;
  const auto add = [&](Expiry::Kind kind, const char* key, const std::string& path) {
    add_expiries(all, kind, fmt::format("{} of {}", key, config.node_id), path);
  };
  add(Expiry::Kind::own, "replication.tls.cert", config.replication.tls_cert);
  add(Expiry::Kind::remote_ca, "replication.tls.ca", config.replication.tls_ca);
  add(Expiry::Kind::own, "witness.etcd_cert", config.witness.etcd_cert);
  add(Expiry::Kind::remote_ca, "witness.etcd_ca", config.witness.etcd_ca);
  add(Expiry::Kind::remote_ca, "auth.http_ca", config.auth.http_ca);
  for (Expiry& item : all) item.needs_restart = true;
  return all;
}

}  // namespace tandemq
