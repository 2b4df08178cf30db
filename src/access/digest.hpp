// digest: the hash functions that passwords and the replication link need. Inputs and results are
// raw bytes in strings. This header hides OpenSSL from its users. Pure: the caller supplies salts
// and nonces. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct evp_mac_ctx_st;  // OpenSSL's EVP_MAC_CTX.
struct evp_md_ctx_st;   // OpenSSL's EVP_MD_CTX.

namespace tandemq {

constexpr std::size_t kSha256Size = 32;
constexpr std::size_t kSha512Size = 64;

std::string sha256(std::string_view data);
std::string sha512(std::string_view data);
std::string hmac_sha256(std::string_view key, std::string_view data);
std::string hmac_sha512(std::string_view key, std::string_view data);

// The state of SHA-256 after the beginning of a text. An immutable value that is cheap to copy, so
// texts that begin alike can share the work.
class Sha256Prefix {
 public:
  [[nodiscard]] Sha256Prefix followed_by(std::string_view bytes) const;
  // Returns sha256() of the bytes so far.
  [[nodiscard]] std::string hash() const;

 private:
  std::shared_ptr<evp_md_ctx_st> context_;  // Null before the first bytes.
};

// An HMAC for many messages under one key, which is set up once. Messages are added in pieces.
class HmacSha256 {
 public:
  explicit HmacSha256(std::string_view key);
  void add(std::string_view bytes);
  // Returns the HMAC of the bytes added since the last call, and starts a new message.
  std::array<char, kSha256Size> finish();

 private:
  struct Free {
    void operator()(evp_mac_ctx_st* context) const;
  };
  std::unique_ptr<evp_mac_ctx_st, Free> context_;
};

// Derives a key with PBKDF2 (RFC 8018). Deliberately slow: about a microsecond per iteration.
// The key has `size` bytes, but at most 64.
std::string pbkdf2_sha256(std::string_view password, std::string_view salt,
                          std::uint32_t iterations, std::size_t size = kSha256Size);
std::string pbkdf2_sha512(std::string_view password, std::string_view salt,
                          std::uint32_t iterations, std::size_t size = kSha512Size);

// Returns whether the strings are equal, in a time that does not reveal where they differ.
bool equal_in_constant_time(std::string_view left, std::string_view right);

}  // namespace tandemq
