#include "server/net/tls/certificate_user.hpp"

#include "base/c_ptr.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "config/tls/bio.hpp"

#include <array>
#include <span>

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

// A NUL could hide the rest of a name. It is not valid in an MQTT string either.
std::string utf8_of(const ASN1_STRING* string) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, string);
  if (size <= 0) return {};
  std::string text(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  OPENSSL_free(bytes);
  return is_mqtt_utf8(text) ? text : std::string();
}

std::string common_name(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int first = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (first < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, first) >= 0) return {};
  return utf8_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, first)));
}

std::string alternative_name(const X509* certificate) {
  const CPtr<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type == GEN_DNS || type == GEN_EMAIL || type == GEN_URI)
      return utf8_of(static_cast<const ASN1_STRING*>(value));
  }
  return {};
}

std::string whole_subject(const X509* certificate) {
  const Bio bio = text_writer();
  if (X509_NAME_print_ex(bio.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253) < 0)
    return {};
  std::string subject = written_text(bio);
  return is_mqtt_utf8(subject) ? subject : std::string();
}

std::string fingerprint(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
  return encode_hex(std::span(digest).first(size));
}

}  // namespace

std::string user_of(const X509* certificate, UserFrom from) {
  switch (from) {
    case UserFrom::none:
      break;
    case UserFrom::cn:
      return common_name(certificate);
    case UserFrom::san:
      return alternative_name(certificate);
    case UserFrom::fingerprint:
      return fingerprint(certificate);
    case UserFrom::subject:
      return whole_subject(certificate);
  }
  return {};
}

}  // namespace tandemq
