// Reads the OCSP response (RFC 6960) that a listener staples to its handshakes, so that clients
// need not query the responder. Another program keeps the DER file up to date. Reads the disk and
// keeps no state; any thread.
#pragma once

#include "base/result.hpp"
#include "config/tls/tls_files.hpp"

#include <cstdint>
#include <string>

#include <openssl/types.h>

namespace tandemq {

struct OcspStaple {
  std::string der;
  // The validity period as Unix times. The response is stapled only within it.
  std::int64_t from_s = 0;
  std::int64_t until_s = 0;
};

// Reads the response, and fails unless it reports `certificate` as good. Clients verify the
// signature, so this function does not.
Result<OcspStaple> read_ocsp_staple(const TlsFile& file, const X509* certificate);

// Returns why the response is not valid now, such as "is out of date", or an empty text if it is.
std::string staple_date_error(const OcspStaple& staple, std::int64_t now_s);

}  // namespace tandemq
