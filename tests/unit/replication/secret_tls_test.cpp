#include "replication/secret_tls.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <openssl/bio.h>
#include <openssl/ssl.h>

namespace tandemq {
namespace {

using Connection = std::unique_ptr<SSL, decltype(&SSL_free)>;

// Two ends over a pipe in memory.
bool agree(const std::vector<std::string>& shown, const std::vector<std::string>& known) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_method()),
                                                                  SSL_CTX_free);
  use_secrets(context.get());
  const Connection client(SSL_new(context.get()), SSL_free);
  const Connection server(SSL_new(context.get()), SSL_free);
  BIO* near = nullptr;
  BIO* far = nullptr;
  REQUIRE(BIO_new_bio_pair(&near, 0, &far, 0) == 1);
  SSL_set_bio(client.get(), near, near);
  SSL_set_bio(server.get(), far, far);
  set_tls_secrets(client.get(), shown);
  set_tls_secrets(server.get(), known);
  constexpr int kRoundsMax = 10;
  for (int i = 0; i < kRoundsMax; ++i) {
    SSL_connect(client.get());
    SSL_accept(server.get());
  }
  return SSL_is_init_finished(client.get()) == 1 && SSL_is_init_finished(server.get()) == 1;
}

}  // namespace

TEST_CASE("two ends with one secret agree, without certificates") {
  CHECK(agree({"one"}, {"one"}));
  CHECK_FALSE(agree({"one"}, {"two"}));
  CHECK_FALSE(agree({}, {}));
}

TEST_CASE("a server takes the old secret, too, while it is changed") {
  CHECK(agree({"old"}, {"new", "old"}));
  CHECK_FALSE(agree({"other", "new"}, {"new", "old"}));  // A client shows the first one.
}

}  // namespace tandemq
