// certificate_user: derives a user name from a client's certificate. A plain function; any thread.
#pragma once

#include "config/listeners/listener_config.hpp"

#include <string>

#include <openssl/types.h>

namespace tandemq {

// Returns the user name, or "" if it is missing or not a valid MQTT string. `from` selects it:
//   cn           the subject's common name, if there is exactly one
//   san          the first DNS name, email address or URI among the alternative names
//   fingerprint  the certificate's SHA-256, as 64 lower-case hexadecimal digits
//   subject      the whole subject in the format of RFC 2253: "CN=line4,O=Plant"
std::string user_of(const X509* certificate, UserFrom from);

}  // namespace tandemq
