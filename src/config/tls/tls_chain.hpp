// Finds the intermediate certificates between a server's certificate and the root CA. A server must
// send them, or clients reject it. These functions keep no state; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

namespace tandemq {

// Returns the intermediate certificates that `authorities` has and `certificate` lacks, in chain
// order. All three are PEM texts, and `certificate` begins with the server's certificate.
std::string missing_chain(std::string_view certificate, std::string_view authorities);

// Returns the certificates of a PEM text, without keys and comments.
std::string only_certificates(std::string_view pem);

// Returns the chains of a PEM text, one for each type of key, such as ECDSA and RSA. A further
// chain begins at a certificate that is not a CA and has a new type of key.
std::vector<std::string> split_chains(std::string_view pem);

// Returns the DNS names and IP addresses of the first certificate, or else its common name.
std::vector<std::string> certificate_names(std::string_view pem);
std::vector<std::string> certificate_names(const X509* certificate);

// Returns whether the first certificate of `pem` has the same names as that of `old_pem`, and a
// later start date. Two revocation lists are compared by their issuer and date of issue.
bool is_renewal_of(std::string_view pem, std::string_view old_pem);

// Returns the names for which a client may accept the first certificate of `old_pem`, but not that
// of `pem`.
std::vector<std::string> lost_names(std::string_view pem, std::string_view old_pem);

// Adds to `store` the CAs that a client which accepts the chain `old_pem` is sure to trust. If that
// chain lacks its root, a certificate in `pem` that names the same issuer stands in for the root.
void trust_as_before(X509_STORE* store, std::string_view pem, std::string_view old_pem);

// Returns a sentence if a CA file's change from `old_pem` to `pem` gives or takes the trust in an
// issuing CA that both texts have, and otherwise "". See use_ca_file() for the rule.
std::string trust_side_effect(std::string_view pem, std::string_view old_pem);

// The public facts about a server's certificate.
struct CertificateSummary {
  std::string subject;  // As in RFC 2253: "CN=mqtt.example.com,O=Example".
  std::string issuer;
  std::vector<std::string> names;  // See certificate_names().
  std::string fingerprint;         // SHA-256, as OpenSSL and browsers show it: "AB:CD:...".
  std::string root_subject;        // The issuer at the end of the chain.
  std::string root_fingerprint;    // This and `root_pem` are empty if the chain lacks the root.
  std::string root_pem;
};
// Describes the first certificate of a PEM text. A self-signed certificate is its own root.
CertificateSummary summarize_certificate(std::string_view pem);

// Returns why clients cannot verify `certificate`, the content of the file `path`, as a phrase that
// begins with "lacks". Returns an empty text if no intermediate certificate is known to be missing.
// Reads the other certificates in that directory, unless `path` is empty, and the system's
// trust store.
std::string chain_error(std::string_view certificate, const std::string& path);

}  // namespace tandemq
