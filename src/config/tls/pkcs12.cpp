#include "config/tls/pkcs12.hpp"

#include "base/c_ptr.hpp"
#include "config/tls/bio.hpp"
#include "config/tls/tls_chain.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

namespace tandemq {
namespace {

// Returns the certificate as PEM, and frees it.
std::string take_as_pem(X509* certificate) {
  const CPtr<X509, X509_free> owned(certificate);
  const Bio pem = text_writer();
  if (owned) PEM_write_bio_X509(pem.get(), owned.get());
  return written_text(pem);
}

}  // namespace

bool pkcs12_needs_passphrase(std::string_view bytes) {
  const auto files = read_pkcs12(bytes, "");
  return !files && files.error().cause == Error::Cause::credentials;
}

Result<PemFiles> read_pkcs12(std::string_view bytes, const std::string& passphrase) {
  const CPtr<PKCS12, PKCS12_free> file(d2i_PKCS12_bio(text_reader(bytes).get(), nullptr));
  ERR_clear_error();
  if (!file) return failure("The file is not in PKCS #12 format. A PEM file needs its key file.");
  EVP_PKEY* parsed_key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  const bool is_parsed =
      PKCS12_parse(file.get(), passphrase.c_str(), &parsed_key, &certificate, &others) == 1;
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  ERR_clear_error();
  const CPtr<EVP_PKEY, EVP_PKEY_free> key(parsed_key);
  const std::string own = take_as_pem(certificate);
  std::string issuers;
  while (sk_X509_num(others) > 0) issuers += take_as_pem(sk_X509_pop(others));
  sk_X509_free(others);
  if (!is_parsed && reason == PKCS12_R_MAC_VERIFY_FAILURE)
    return failure("The passphrase of the PKCS #12 file is wrong.", Error::Cause::credentials);
  if (!is_parsed)
    return failure(
        "The PKCS #12 file cannot be decrypted. If it uses RC2, export it again with AES, or "
        "convert it with 'openssl pkcs12 -legacy -nodes'.");
  const Bio key_pem = text_writer();
  if (own.empty() || !key ||
      PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) !=
          1)
    return failure("The PKCS #12 file does not have both a certificate and its private key.");
  // The file may list the issuers in any order, but small devices need them sorted.
  const std::string root = summarize_certificate(own + issuers).root_pem;
  return PemFiles{own + missing_chain(own, issuers) + (root == own ? "" : root),
                  written_text(key_pem)};
}

}  // namespace tandemq
