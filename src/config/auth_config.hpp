// The auth.* settings, which say who may connect. Plain values, owned by a Config.
// options/option_table.cpp describes each one.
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
  std::string jwt_keys;           // The path of the key file; empty if there is none.
  std::string jwt_keys_url;       // The URL of a JWK Set; empty for OpenID discovery.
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
  bool http_status_only = false;  // Whether the status decides if the body does not deny.

  // Returns whether the settings name an identity provider as the source of the token keys.
  [[nodiscard]] bool names_provider() const {
    return jwt_keys.empty() && (!jwt_keys_url.empty() || jwt_issuer.starts_with("https://") ||
                                jwt_issuer.starts_with("http://"));
  }
  // Returns whether those keys are used. A version from an earlier tandemq may lack the audience.
  [[nodiscard]] bool fetches_keys() const { return names_provider() && !jwt_audience.empty(); }
  [[nodiscard]] bool accepts_tokens() const { return !jwt_keys.empty() || fetches_keys(); }
};

}  // namespace tandemq
