#include "config/tls/bio.hpp"

#include <array>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <openssl/ssl.h>

using namespace tandemq;

TEST_CASE("text passes through a reader and a writer of OpenSSL") {
  std::array<char, 8> bytes{};
  const int size = BIO_read(text_reader("text").get(), bytes.data(), 8);
  const Bio writer = text_writer();
  CHECK(BIO_write(writer.get(), bytes.data(), size) == 4);
  CHECK(written_text(writer) == "text");
}

TEST_CASE("a BIO of ours reads from its owner, and asks for a retry when the input is used up") {
  const BioMethod method(
      [](BIO* from, char* to, int size) {
        return feed_bio(from, *static_cast<std::string_view*>(BIO_get_data(from)), to, size);
      },
      [](BIO*, const char*, int size) { return size; });
  std::string_view input = "abc";
  const CPtr<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_method()));
  const CPtr<SSL, SSL_free> connection(SSL_new(context.get()));
  method.attach(connection.get(), &input);
  BIO* const bio = SSL_get_rbio(connection.get());
  std::array<char, 2> bytes{};
  CHECK(BIO_read(bio, bytes.data(), 2) == 2);
  CHECK(input == "c");
  CHECK(BIO_read(bio, bytes.data(), 2) == 1);
  CHECK(BIO_read(bio, bytes.data(), 2) == -1);
  CHECK(BIO_test_flags(bio, BIO_FLAGS_SHOULD_RETRY) != 0);
}
