// The auth.* settings, which say who may connect. Plain values, owned by a Config.
// options/options_node.cpp describes each one.
#pragma once

#include "base/time.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

struct AuthConfig {
  // With "loopback", only listeners on a loopback address accept clients without credentials.
  std::string anonymous = "loopback";  // loopback | true | false
  std::string password_file;
  std::string acl_file;
  bool sessions_by_user = true;   // Whether only a session's creator may resume or end it.
  bool keep_connections = false;  // Whether connections outlast their credentials.
  std::string jwt_keys;           // The path of the key file; empty if tokens are not accepted.
  std::string jwt_issuer;
  std::string jwt_audience;
  std::string jwt_user_claim = "sub";
  std::string jwt_roles_claim;     // Empty if tokens grant no roles.
  std::uint32_t max_failures = 5;  // Wrong passwords per address before delays; 0: no delays.
  Seconds max_failure_delay = 60s;
  Seconds console_idle_timeout = 30min;  // 0: no timeout.
  std::string http_url;                  // Empty if no authentication service is used.
  std::string http_ca;                   // The path of a PEM file; empty for the system's CAs.
  Milliseconds http_timeout = 2s;
};

}  // namespace tandemq
