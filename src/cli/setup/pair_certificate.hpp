// The small certificate authority (CA) of a pair, and the server certificate that it signs. Devices
// trust the CA, so the server certificate can get new names without a visit to each device. Used by
// the main thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct CertificatePair {
  std::string certificate;  // PEM. Each server certificate is followed by the CA's certificate.
  std::string key;          // PEM. A server has one key for each certificate.
};

// Makes a CA that is valid for 20 years.
Result<CertificatePair> make_pair_ca();
// Makes an ECDSA and an RSA key, and a server certificate for each that lasts less than 825 days.
// `names` are the host names and IP addresses by which clients connect. Fails for any other name,
// and if the CA is damaged or is not valid now.
Result<CertificatePair> make_pair_certificate(const CertificatePair& ca,
                                              const std::vector<std::string>& names);
// Returns new certificates (PEM) for `names`, one for each key of `server`. Fails as
// make_pair_certificate() does, and if the first key and certificate do not match.
Result<std::string> reissue_certificate(const CertificatePair& ca, const CertificatePair& server,
                                        const std::vector<std::string>& names);
// Returns `keys` (PEM), followed by a new RSA key if there is none.
Result<std::string> with_rsa_key(const std::string& keys);
// Returns whether a server certificate expires within a year and before its CA, or is not valid yet
// because the clock was wrong when it was issued.
bool needs_renewal(const std::string& ca_certificate, const std::string& certificate);
// Returns the names in a server certificate. Fails unless this CA has signed the certificate, so
// that a forged file cannot add a name to the next one.
Result<std::vector<std::string>> issued_names(const std::string& ca_certificate,
                                              const std::string& certificate);
// Returns those keys of `server` (PEM) that this CA has already certified for its names.
Result<std::string> certified_keys(const std::string& ca_certificate,
                                   const CertificatePair& server);
// Returns true if `certificate` (PEM) can be parsed and is not valid for the IP address.
bool lacks_address(const std::string& certificate, const std::string& address);
// Returns each name once and in the form in which clients compare it: 2001:db8::a, plant.example.
std::vector<std::string> canonical_names(const std::vector<std::string>& names);

}  // namespace tandemq
