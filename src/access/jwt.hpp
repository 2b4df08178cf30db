// jwt: verifies signed JSON Web Tokens (RFC 7519) that clients send as the password of a CONNECT. A
// token names a user and an expiry time. It has three base64url parts, separated by dots:
//   {"alg":…,"kid":…} . {"sub":…,"exp":…,"nbf":…,"iss":…,"aud":…} . signature of both parts
// A key that a token embeds or points to (jwk, jku, x5c, x5u) is ignored. Pure: the caller supplies
// the time and the keys (access/jwks). Any thread.
#pragma once

#include "access/jwks.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct JwtPolicy {
  std::string issuer;              // The required issuer. Empty accepts any.
  std::string audience;            // The required audience. Empty accepts only tokens without one.
  std::string user_claim = "sub";  // The claim with the user name.
  Seconds leeway = 60s;            // The tolerance for clock differences.
  std::string roles_claim{};       // The claim with a list of roles; empty: none.
};

struct JwtClaims {
  std::string user;    // Never empty.
  Instant expires_at;  // The time from which the token is refused, including the leeway.
  std::vector<std::string> roles{};  // Empty if the token has no roles claim.
  std::uint64_t signer = 0;          // The fingerprint of the key that signed the token.
  std::string topic_rules{};         // The compiled claim "acl", or empty.
};

// Entra ID lists up to 200 groups in a token, and Keycloak names a group by its whole path.
constexpr std::size_t kJwtSizeMax = 32'768;  // Bytes.
constexpr std::size_t kJwtRolesMax = 512;
constexpr std::size_t kJwtRoleNameSizeMax = 256;  // Bytes.

// Returns whether a password looks like a token: three base64url parts, with a header that begins
// like a JSON object. This check is cheap and does not validate the token.
bool looks_like_jwt(std::string_view password);

// Verifies the signature, times, issuer and audience, and returns the claims. The error is a clause
// for the log and for the client, and never quotes the token. Its cause is `missing` if no key has
// the token's kid, and `credentials` if the header or the signature is wrong.
Result<JwtClaims> verify_jwt(std::string_view token, const JwtKeys& keys, const JwtPolicy& policy,
                             Instant now);

}  // namespace tandemq
