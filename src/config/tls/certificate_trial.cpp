#include "config/tls/certificate_trial.hpp"

#include "base/c_ptr.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/listeners/listener_config.hpp"
#include "config/tls/listener_tls.hpp"
#include "config/tls/tls_chain.hpp"

#include <algorithm>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

constexpr Seconds kAppleValidityMax = Days(825);
constexpr int kTrialRoundsMax = 100;    // Each round carries up to 17 kB in both directions.
constexpr int kTrialSecurityLevel = 2;  // Refuses SHA-1, and RSA keys below 2,048 bits.

struct TrialClient {
  const char* name;
  int version_max;
  const char* ciphers;
};
constexpr TrialClient kTrialClients[] = {
    {"Clients", TLS1_3_VERSION, "DEFAULT"},
    {"Clients that know only RSA ciphers", TLS1_2_VERSION, "aRSA"},
    {"Clients that know only ECDSA ciphers", TLS1_2_VERSION, "aECDSA"}};

// Runs a handshake, and returns the result of the client's verification, such as X509_V_OK. Fails
// if the two sides cannot agree.
Result<long> trial_handshake(const ListenerContext& listener, SSL_CTX* trust,
                             const TrialClient& kind) {
  const CPtr<SSL, SSL_free> server(SSL_new(listener.context.get()));
  const CPtr<SSL, SSL_free> client(SSL_new(trust));
  BIO* server_end = nullptr;
  BIO* client_end = nullptr;
  if (!server || !client || BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1)
    return failure("out of memory");
  SSL_set_bio(server.get(), server_end, server_end);
  SSL_set_bio(client.get(), client_end, client_end);
  SSL_set_max_proto_version(client.get(), kind.version_max);
  SSL_set_cipher_list(client.get(), kind.ciphers);
  SSL_set_security_level(client.get(), kTrialSecurityLevel);
  ERR_clear_error();
  for (int round = 0; round < kTrialRoundsMax; ++round) {
    if (SSL_connect(client.get()) == 1) return SSL_get_verify_result(client.get());
    if (SSL_want_nothing(client.get())) break;
    const int accepted = SSL_accept(server.get());
    if (SSL_get_error(server.get(), accepted) == SSL_ERROR_SSL) break;
  }
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return failure("{}", reason == nullptr ? "the handshake fails" : reason);
}

// Returns the listener without the files that have no bearing on the chain that it presents.
ListenerConfig trial_listener(ListenerConfig listener) {
  ListenerTls& tls = *listener.tls;
  tls.crl.clear();
  tls.psk.clear();
  tls.ocsp.clear();
  // The CA file stays, because OpenSSL completes the server's chain from it.
  if (tls.client_cert == ClientCertificate::required) tls.client_cert = ClientCertificate::optional;
  return listener;
}

}  // namespace

Result<std::vector<std::string>> try_certificate(const ListenerConfig& listener,
                                                 const FileContents& before,
                                                 const FileContents& after) {
  const ListenerConfig trial = trial_listener(listener);
  const TRY(next, make_listener_context(trial, after));
  std::vector<std::string> reasons;
  const auto current = make_listener_context(trial, before);
  if (!current) return reasons;  // No client accepts files that cannot be served.
  const auto add = [&](std::string reason) {
    if (std::ranges::count(reasons, reason) == 0) reasons.push_back(std::move(reason));
  };
  const std::string old_pem = before.read(listener.tls->cert).value_or("");
  const std::string pem = after.read(listener.tls->cert).value_or("");
  const CPtr<SSL_CTX, SSL_CTX_free> trust(SSL_CTX_new(TLS_client_method()));
  if (!trust) return failure("There is not enough memory to check the certificate.");
  for (const std::string& old_chain : split_chains(old_pem)) {
    trust_as_before(SSL_CTX_get_cert_store(trust.get()), pem, old_chain);
    for (const std::string& chain : split_chains(pem))
      if (const auto lost = lost_names(chain, old_chain); !lost.empty())
        add(fmt::format("Clients that connect to {} would refuse the certificate.", join(lost)));
  }
  for (const TrialClient& kind : kTrialClients) {
    const auto verified = trial_handshake(*next, trust.get(), kind);
    if (verified && *verified != X509_V_OK)
      add(fmt::format("Clients that trust '{}' would refuse the certificate: {}.",
                      current->summary.root_subject, X509_verify_cert_error_string(*verified)));
    if (!verified && trial_handshake(*current, trust.get(), kind))
      add(fmt::format("{} could no longer connect: {}.", kind.name, verified.error().text));
  }
  if (next->validity > kAppleValidityMax && current->validity <= kAppleValidityMax)
    add("Apple's systems would refuse the certificate, because it lasts more than 825 days.");
  return reasons;
}

}  // namespace tandemq
