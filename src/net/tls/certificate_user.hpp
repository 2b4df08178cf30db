// certificate_user: the user name that a client's certificate gives it.
// A plain function; any thread.
#pragma once

#include "config/listeners/listener_config.hpp"

#include <string>

#include <openssl/types.h>

namespace tandemq {

// cn: the one common name of the subject. san: the first DNS name, mail address or URI among the
// alternative names. fingerprint: SHA-256 of the certificate, 64 small hexadecimal digits. subject:
// all of it, as RFC 2253 writes it: "CN=line4,O=Plant". Empty: there is none, or it is
// no text of MQTT.
std::string user_of(const X509* certificate, UserFrom from);

}  // namespace tandemq
