// JSON Web Tokens (RFC 7519), signed, as the password of a CONNECT: the user and the expiry, signed
// by the holder of the key. Three parts in base64url with dots between them:
//   {"alg":…,"kid":…} . {"sub":…,"exp":…,"nbf":…,"iss":…,"aud":…} . signature of what is before
// Pure: the caller supplies the time and the keys (access/jwks). A key that a token embeds or
// points to (jwk, jku, x5c, x5u) is ignored.
#pragma once

#include "access/jwks.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct JwtPolicy {
  std::string issuer;              // Empty: any.
  std::string audience;            // Empty: only tokens that name no audience.
  std::string user_claim = "sub";  // The claim with the user name.
  Seconds leeway = 60s;            // For clocks that differ.
  std::string roles_claim{};       // The claim with a list of roles; empty: none.
};

struct JwtClaims {
  std::string user;                  // Never empty.
  Instant expires_at;                // From then on the token is refused; the leeway is in it.
  std::vector<std::string> roles{};  // Empty if it does not have the claim.
};

constexpr std::size_t kJwtSizeMax = 8'192;  // Bytes.

// Whether a password looks like a token: three parts in base64url, with a header that begins like a
// JSON object. This check is cheap and does not validate the token.
bool looks_like_jwt(std::string_view password);

// The error is a clause for the log and for the client, and quotes nothing of the token.
Result<JwtClaims> verify_jwt(std::string_view token, const JwtKeys& keys, const JwtPolicy& policy,
                             Instant now);

}  // namespace tandemq
