// The settings auth.*: which clients may connect.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

struct AuthConfig {
  // "loopback": clients without credentials only on listeners bound to loopback addresses.
  std::string anonymous = "loopback";  // loopback | true | false
  std::string password_file;
  std::string acl_file;
  bool sessions_by_user = true;  // Only the user that opened a session may continue or end it.
  std::string jwt_keys;          // A file; empty: tokens are passwords like others.
  std::string jwt_issuer;
  std::string jwt_audience;
  std::string jwt_user_claim = "sub";
  std::string jwt_roles_claim;     // Empty: tokens bring no roles.
  std::uint32_t max_failures = 5;  // Of an address, before it has to wait; 0: it never has.
  Seconds max_failure_delay = 60s;
  std::string http_url;  // Empty: no server is asked.
  std::string http_ca;   // PEM; empty: the authorities that this machine trusts.
  Milliseconds http_timeout = 2s;
};

}  // namespace tandemq
