// VerifyKey: a key that verifies tokens with one fixed algorithm. A token cannot select another
// algorithm, so a public key is never used as an HS256 secret. Uses OpenSSL. Immutable; any thread.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct evp_pkey_st;  // OpenSSL's EVP_PKEY.

namespace tandemq {

enum class SignatureAlgorithm : std::uint8_t { hs256, rs256, es256, eddsa };

// Returns the name that RFC 7518 and RFC 8037 use, such as "ES256".
std::string_view name(SignatureAlgorithm algorithm);
std::optional<SignatureAlgorithm> signature_algorithm(std::string_view name);

// The minimum key sizes of RFC 7518 sections 3.2 and 3.3.
constexpr std::size_t kSigningSecretSizeMin = 32;
constexpr int kRsaBitsMin = 2'048;

// Validating an RSA key takes milliseconds, and is skipped for a key that has passed before.
enum class KeyValidation : std::uint8_t { needed, passed };

class VerifyKey {
 public:
  static Result<VerifyKey> from_secret(std::string secret);
  // Returns one key for each PEM block. Fails unless every block is a valid public key.
  static Result<std::vector<VerifyKey>> from_pem(std::string_view text);
  // Builds an RS256 key from a JWK's decoded n and e. Fails if the key is invalid or weak.
  static Result<VerifyKey> from_rsa(std::string_view modulus, std::string_view exponent,
                                    KeyValidation validation = KeyValidation::needed);
  // Builds an ES256 key from a JWK's decoded x and y, of 32 bytes each. Fails if it is invalid.
  static Result<VerifyKey> from_p256(std::string_view x, std::string_view y);
  // Builds an EdDSA key from a JWK's decoded x. Fails if the key is invalid.
  static Result<VerifyKey> from_ed25519(std::string_view x);

  [[nodiscard]] SignatureAlgorithm algorithm() const { return algorithm_; }
  // Returns a checksum of the key that is the same in every file format.
  [[nodiscard]] std::uint64_t fingerprint() const { return fingerprint_; }

  // Returns whether the signature is valid. It has the JWS format: for ES256, r and s with 32 bytes
  // each. Takes about 0.1 ms, except for HS256, which is fast.
  [[nodiscard]] bool verify(std::string_view message, std::string_view signature) const;

 private:
  struct Free {
    void operator()(evp_pkey_st* key) const;
  };
  using Handle = std::unique_ptr<evp_pkey_st, Free>;

  VerifyKey() = default;
  static Result<VerifyKey> from_handle(Handle key,
                                       KeyValidation validation = KeyValidation::needed);
  static Result<VerifyKey> from_pem_block(std::string_view block);

  SignatureAlgorithm algorithm_ = SignatureAlgorithm::hs256;
  std::uint64_t fingerprint_ = 0;
  std::string secret_;                // The secret, for HS256.
  std::shared_ptr<evp_pkey_st> key_;  // The public key, for the other algorithms.
};

// Returns whether the text is a public key without its PEM header and footer, as some web consoles
// show it. Such a text must not be used as a secret.
bool is_bare_public_key(std::string_view text);

}  // namespace tandemq
