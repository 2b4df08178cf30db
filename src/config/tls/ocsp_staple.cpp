#include "config/tls/ocsp_staple.hpp"

#include "base/c_ptr.hpp"

#include <array>
#include <limits>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ocsp.h>
#include <openssl/x509.h>

namespace tandemq {
namespace {

using Response = CPtr<OCSP_RESPONSE, OCSP_RESPONSE_free>;
using Basic = CPtr<OCSP_BASICRESP, OCSP_BASICRESP_free>;

bool covers_certificate(const OCSP_SINGLERESP* single, const X509* certificate) {
  ASN1_OCTET_STRING* issuer = nullptr;
  ASN1_OBJECT* algorithm = nullptr;
  ASN1_INTEGER* serial = nullptr;
  // OCSP_id_get0_info() does not modify the id, but lacks the const.
  auto* const id = const_cast<OCSP_CERTID*>(OCSP_SINGLERESP_get0_id(single));
  OCSP_id_get0_info(&issuer, &algorithm, nullptr, &serial, id);
  const EVP_MD* const digest = EVP_get_digestbyobj(algorithm);
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (digest == nullptr || ASN1_INTEGER_cmp(serial, X509_get0_serialNumber(certificate)) != 0 ||
      X509_NAME_digest(X509_get_issuer_name(certificate), digest, hash.data(), &size) != 1)
    return false;
  const std::string_view ours(reinterpret_cast<const char*>(hash.data()), size);
  return ours == std::string_view(reinterpret_cast<const char*>(ASN1_STRING_get0_data(issuer)),
                                  static_cast<std::size_t>(ASN1_STRING_length(issuer)));
}

OCSP_SINGLERESP* find_single_response(OCSP_BASICRESP* basic, const X509* certificate) {
  for (int i = 0; i < OCSP_resp_count(basic); ++i)
    if (OCSP_SINGLERESP* one = OCSP_resp_get0(basic, i); covers_certificate(one, certificate))
      return one;
  return nullptr;
}

}  // namespace

Result<OcspStaple> read_ocsp_staple(const TlsFile& file, const X509* certificate) {
  const auto refused = [&](const std::string& reason) {
    return failure("{}: {}", file.name, reason);
  };
  TRY(der, file.read());
  const auto* bytes = reinterpret_cast<const unsigned char*>(der->data());
  const unsigned char* const end = bytes + der->size();
  const Response response(d2i_OCSP_RESPONSE(nullptr, &bytes, static_cast<long>(der->size())));
  if (!response || bytes != end) {
    ERR_clear_error();
    return refused("holds no OCSP response in DER; 'openssl ocsp ... -respout FILE' writes one");
  }
  if (const int status = OCSP_response_status(response.get());
      status != OCSP_RESPONSE_STATUS_SUCCESSFUL)
    return refused(std::string("the responder has refused the request: ") +
                   OCSP_response_status_str(status));
  const Basic basic(OCSP_response_get1_basic(response.get()));
  ERR_clear_error();
  OCSP_SINGLERESP* const single = basic ? find_single_response(basic.get(), certificate) : nullptr;
  if (single == nullptr) return refused("is not a response for the certificate of the listener");
  ASN1_GENERALIZEDTIME* from = nullptr;
  ASN1_GENERALIZEDTIME* until = nullptr;
  const int cert_status = OCSP_single_get0_status(single, nullptr, nullptr, &from, &until);
  if (cert_status != V_OCSP_CERTSTATUS_GOOD)
    return refused(std::string("reports the certificate as ") + OCSP_cert_status_str(cert_status));
  constexpr std::int64_t kForever = std::numeric_limits<std::int64_t>::max();
  return OcspStaple{std::move(*der), unix_time_of(from, kForever), unix_time_of(until, kForever)};
}

std::string staple_date_error(const OcspStaple& staple, std::int64_t now_s) {
  if (now_s >= staple.until_s) return "is out of date";
  return now_s < staple.from_s ? "is not valid yet; is the clock of this machine right?" : "";
}

}  // namespace tandemq
