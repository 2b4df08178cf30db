// jwks: parses the keys that verify tokens from the text of a file. The content selects the format:
//   {"keys":[…]}              a JWK Set (RFC 7517), or a single JWK
//   -----BEGIN PUBLIC KEY     one or more public keys in PEM
//   anything else             one line with an HS256 secret
// Pure functions; any thread.
#pragma once

#include "access/verify_key.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct JwtKey {
  std::string id;  // The key's kid. If it is empty, the key matches any kid.
  VerifyKey key;
};
using JwtKeys = std::vector<JwtKey>;

// The limit exists because a token without a kid is tried with each key of its algorithm.
constexpr std::size_t kJwtKeysMax = 64;

// Parses a key file. Keys in a JWK Set that are for encryption or other algorithms are skipped (RFC
// 7517 section 5). An invalid key of a supported type is an error, and so is a file without a key.
// Errors never quote text that could be a secret.
Result<JwtKeys> parse_jwt_keys(std::string_view text);

struct PublishedKeys {
  JwtKeys keys;
  std::string text;   // A JWK Set of these keys, which does not depend on their order or metadata.
  std::string fault;  // The reason why an invalid key was skipped, or empty.
};

// Parses the JWK Set of an identity provider. Skips secrets and private keys, which anybody could
// have read, and invalid keys (RFC 7517 section 5). Fails if no key or too many keys remain.
Result<PublishedKeys> parse_published_keys(std::string_view text,
                                           KeyValidation validation = KeyValidation::needed);

}  // namespace tandemq
