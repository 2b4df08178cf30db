// provider_fetch: downloads the keys of an identity provider. Blocks; any thread but the core's.
#pragma once

#include "access/jwks.hpp"
#include "config/auth_config.hpp"

namespace tandemq {

// Fetches auth.jwt_keys_url, or else the key set that the issuer's discovery document names
// (OpenID Connect Discovery 1.0, section 4). Follows no redirect. The error is a clause.
Result<PublishedKeys> fetch_provider_keys(const AuthConfig& auth);

}  // namespace tandemq
