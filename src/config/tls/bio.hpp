// bio: connects BIOs, the byte streams of OpenSSL, with our strings and buffers. Any thread, but
// one at a time for each BIO.
#pragma once

#include "base/c_ptr.hpp"

#include <string>
#include <string_view>

#include <openssl/bio.h>

namespace tandemq {

using Bio = CPtr<BIO, BIO_free>;

// Returns a BIO that reads `text`, which must outlive it; null if there is no memory.
Bio text_reader(std::string_view text);
// Returns a BIO that collects output for written_text(); null if there is no memory.
Bio text_writer();
std::string written_text(const Bio& writer);

// A kind of BIO that leaves the I/O of a TLS connection to two functions of ours. It must outlive
// its connections.
class BioMethod {
 public:
  BioMethod(int (*on_read)(BIO*, char*, int), int (*on_write)(BIO*, const char*, int));

  // Gives the connection a BIO of this kind, for which BIO_get_data() returns `owner`.
  void attach(SSL* connection, void* owner) const;

 private:
  const CPtr<BIO_METHOD, BIO_meth_free> method_;
};

// Implements a read function: moves up to `size` bytes from `input` to `to`, and returns their
// number. Returns -1 and asks OpenSSL to retry if `input` is empty.
int feed_bio(BIO* bio, std::string_view& input, char* to, int size);

// Empties the thread's error queue, and returns its first error of libssl, or 0. Call it between a
// failed read or write and SSL_get_error(), which would take any queued error for that call's.
// Emptying the queue beforehand, as OpenSSL's manual suggests, would slow down every message.
unsigned long take_tls_error();

}  // namespace tandemq
