#include "config/tls/bio.hpp"

#include "base/ensure.hpp"

#include <cstddef>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace tandemq {

Bio text_reader(std::string_view text) {
  return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Bio text_writer() {
  return Bio(BIO_new(BIO_s_mem()));
}

std::string written_text(const Bio& writer) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(writer.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

BioMethod::BioMethod(int (*on_read)(BIO*, char*, int), int (*on_write)(BIO*, const char*, int))
    : method_(BIO_meth_new(BIO_TYPE_SOURCE_SINK, "tandemq")) {
  BIO_meth_set_read(method_.get(), on_read);
  BIO_meth_set_write(method_.get(), on_write);
  BIO_meth_set_ctrl(method_.get(), [](BIO*, int command, long, void*) {
    return command == BIO_CTRL_FLUSH ? 1L : 0L;
  });
}

void BioMethod::attach(SSL* connection, void* owner) const {
  BIO* const bio = BIO_new(method_.get());
  ENSURE(connection != nullptr && bio != nullptr, "there is memory for a TLS connection");
  BIO_set_data(bio, owner);
  BIO_set_init(bio, 1);
  SSL_set_bio(connection, bio, bio);
}

int feed_bio(BIO* bio, std::string_view& input, char* to, int size) {
  BIO_clear_retry_flags(bio);
  if (input.empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const std::size_t copied = input.copy(to, static_cast<std::size_t>(size));
  input.remove_prefix(copied);
  return static_cast<int>(copied);
}

unsigned long take_tls_error() {
  unsigned long first = 0;
  while (const unsigned long error = ERR_get_error())
    if (first == 0 && ERR_GET_LIB(error) == ERR_LIB_SSL) first = error;
  return first;
}

}  // namespace tandemq
