#include "replication/secret_tls.hpp"

#include "access/digest.hpp"
#include "base/ensure.hpp"
#include "config/tls/tls_files.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>

#include <openssl/ssl.h>

namespace tandemq {
namespace {

struct Key {
  std::string identity;  // Identifies the secret without revealing it.
  std::string bytes;
};
using Keys = std::vector<Key>;

void delete_keys(void* /*connection*/, void* keys, CRYPTO_EX_DATA* /*data*/, int /*index*/,
                 long /*argument*/, void* /*pointer*/) {
  delete static_cast<Keys*>(keys);
}

int keys_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, delete_keys);
  return index;
}

const Keys& keys_of(const SSL* connection) {
  static const Keys none;
  const auto* const keys = static_cast<const Keys*>(SSL_get_ex_data(connection, keys_index()));
  return keys == nullptr ? none : *keys;
}

// With peer verification on, OpenSSL accepts only sessions that have this context ID.
constexpr std::array<unsigned char, 1> kContext = {1};

// Returns null if OpenSSL is out of memory.
SSL_SESSION* session_of(SSL* connection, const Key& key) {
  SSL_SESSION* const session = make_psk_session(connection, key.bytes);
  if (session != nullptr) SSL_SESSION_set1_id_context(session, kContext.data(), kContext.size());
  return session;
}

// `digest` belongs to the cipher that the server has requested. Only one cipher is enabled.
int show_key(SSL* connection, const EVP_MD* /*digest*/, const unsigned char** identity,
             std::size_t* size, SSL_SESSION** session) {
  const Keys& keys = keys_of(connection);
  *session = keys.empty() ? nullptr : session_of(connection, keys.front());
  if (*session == nullptr) return 0;
  *identity = reinterpret_cast<const unsigned char*>(keys.front().identity.data());
  *size = keys.front().identity.size();
  return 1;
}

int find_key(SSL* connection, const unsigned char* identity, std::size_t size,
             SSL_SESSION** session) {
  const std::string_view shown(reinterpret_cast<const char*>(identity), size);
  const Keys& keys = keys_of(connection);
  const auto found =
      std::find_if(keys.begin(), keys.end(), [&](const Key& key) { return key.identity == shown; });
  *session = found == keys.end() ? nullptr : session_of(connection, *found);
  return found == keys.end() || *session != nullptr ? 1 : 0;
}

}  // namespace

void use_secrets(SSL_CTX* context) {
  const bool done = SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
                    SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1 &&
                    SSL_CTX_set_session_id_context(context, kContext.data(), kContext.size()) == 1;
  ENSURE(done, "OpenSSL 3 has TLS 1.3 and its mandatory cipher");
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  // Reject a server that presents a certificate, because it does not know the secret.
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_psk_use_session_callback(context, show_key);
  SSL_CTX_set_psk_find_session_callback(context, find_key);
}

void set_tls_secrets(SSL* connection, const std::vector<std::string>& secrets) {
  auto keys = std::make_unique<Keys>();
  for (const std::string& secret : secrets)
    if (!secret.empty())
      keys->push_back({hmac_sha256(secret, "tandemq identity of the secret"),
                       hmac_sha256(secret, "tandemq key of TLS")});
  ENSURE(SSL_set_ex_data(connection, keys_index(), keys.release()) == 1,
         "OpenSSL has memory for the keys of a connection");
}

}  // namespace tandemq
