#include "access/digest.hpp"

#include "base/ensure.hpp"

#include <algorithm>
#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/params.h>

namespace tandemq {
namespace {

using Block = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string text_of(const Block& block, std::size_t size) {
  return {reinterpret_cast<const char*>(block.data()), size};
}

std::string digest(const EVP_MD* kind, std::string_view data) {
  Block out{};
  unsigned int size = 0;
  const int done = EVP_Digest(data.data(), data.size(), out.data(), &size, kind, nullptr);
  ENSURE(done == 1, "OpenSSL hashes");
  return text_of(out, size);
}

std::string hmac(const EVP_MD* kind, std::string_view key, std::string_view data) {
  Block out{};
  unsigned int size = 0;
  // OpenSSL would treat a null key as "reuse the previous key".
  const void* key_bytes = key.empty() ? "" : key.data();
  const auto* done = HMAC(kind, key_bytes, static_cast<int>(key.size()), bytes_of(data),
                          data.size(), out.data(), &size);
  ENSURE(done != nullptr, "OpenSSL computes an HMAC");
  return text_of(out, size);
}

std::string pbkdf2(const EVP_MD* kind, std::string_view password, std::string_view salt,
                   std::uint32_t iterations, std::size_t key_size) {
  Block out{};
  const int size = static_cast<int>(std::min(key_size, out.size()));
  const char* password_bytes = password.empty() ? "" : password.data();
  const int done = PKCS5_PBKDF2_HMAC(password_bytes, static_cast<int>(password.size()),
                                     bytes_of(salt), static_cast<int>(salt.size()),
                                     static_cast<int>(iterations), kind, size, out.data());
  ENSURE(done == 1, "OpenSSL derives a key");
  return text_of(out, static_cast<std::size_t>(size));
}

}  // namespace

std::string sha256(std::string_view data) {
  return digest(EVP_sha256(), data);
}

std::string sha512(std::string_view data) {
  return digest(EVP_sha512(), data);
}

std::string hmac_sha256(std::string_view key, std::string_view data) {
  return hmac(EVP_sha256(), key, data);
}

std::string hmac_sha512(std::string_view key, std::string_view data) {
  return hmac(EVP_sha512(), key, data);
}

Sha256Prefix Sha256Prefix::followed_by(std::string_view bytes) const {
  Sha256Prefix longer;
  longer.context_.reset(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_MD_CTX* const next = longer.context_.get();
  const bool is_done = next != nullptr &&
                       (context_ ? EVP_MD_CTX_copy_ex(next, context_.get())
                                 : EVP_DigestInit_ex(next, EVP_sha256(), nullptr)) == 1 &&
                       EVP_DigestUpdate(next, bytes.data(), bytes.size()) == 1;
  ENSURE(is_done, "OpenSSL hashes");
  return longer;
}

std::string Sha256Prefix::hash() const {
  const Sha256Prefix copy = followed_by({});  // The final step spoils a context.
  Block out{};
  const int done = EVP_DigestFinal_ex(copy.context_.get(), out.data(), nullptr);
  ENSURE(done == 1, "OpenSSL hashes");
  return text_of(out, kSha256Size);
}

HmacSha256::HmacSha256(std::string_view key) {
  EVP_MAC* kind = EVP_MAC_fetch(nullptr, OSSL_MAC_NAME_HMAC, nullptr);
  ENSURE(kind != nullptr, "OpenSSL has HMAC");
  context_.reset(EVP_MAC_CTX_new(kind));
  EVP_MAC_free(kind);  // The context holds its own reference.
  ENSURE(context_ != nullptr, "OpenSSL has memory for an HMAC");
  char name[] = "SHA256";
  const OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, name, 0),
                               OSSL_PARAM_construct_end()};
  // OpenSSL would treat a null key as "reuse the previous key".
  const auto* key_bytes = key.empty() ? bytes_of("") : bytes_of(key);
  const int done = EVP_MAC_init(context_.get(), key_bytes, key.size(), params);
  ENSURE(done == 1, "OpenSSL takes the key of an HMAC");
}

void HmacSha256::add(std::string_view bytes) {
  const int done = EVP_MAC_update(context_.get(), bytes_of(bytes), bytes.size());
  ENSURE(done == 1, "OpenSSL hashes");
}

std::array<char, kSha256Size> HmacSha256::finish() {
  std::array<char, kSha256Size> out{};
  std::size_t size = 0;
  auto* raw = reinterpret_cast<unsigned char*>(out.data());
  const int done = EVP_MAC_final(context_.get(), raw, &size, out.size());
  ENSURE(done == 1 && size == out.size(), "OpenSSL computes an HMAC");
  const int again = EVP_MAC_init(context_.get(), nullptr, 0, nullptr);
  ENSURE(again == 1, "OpenSSL restarts an HMAC with the same key");
  return out;
}

void HmacSha256::Free::operator()(evp_mac_ctx_st* context) const {
  EVP_MAC_CTX_free(context);
}

std::string pbkdf2_sha256(std::string_view password, std::string_view salt,
                          std::uint32_t iterations, std::size_t size) {
  return pbkdf2(EVP_sha256(), password, salt, iterations, size);
}

std::string pbkdf2_sha512(std::string_view password, std::string_view salt,
                          std::uint32_t iterations, std::size_t size) {
  return pbkdf2(EVP_sha512(), password, salt, iterations, size);
}

bool equal_in_constant_time(std::string_view left, std::string_view right) {
  if (left.size() != right.size()) return false;
  return left.empty() || CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

}  // namespace tandemq
