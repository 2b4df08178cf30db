#include "config/tls/tls_chain.hpp"

#include "base/c_ptr.hpp"
#include "base/ip_address.hpp"
#include "base/os/files.hpp"
#include "base/text.hpp"
#include "config/text_files.hpp"
#include "config/tls/bio.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

using ChainCertificate = CPtr<X509, X509_free>;

constexpr std::size_t kChainMax = 10;        // Ends the search in a circular chain.
constexpr std::size_t kNeighboursMax = 100;  // The most files that are searched for an issuer.
constexpr std::size_t kNamedAuthoritiesMax = 3;
constexpr std::uintmax_t kNeighbourBytesMax = 1'048'576;

std::vector<ChainCertificate> certificates_in(std::string_view pem) {
  std::vector<ChainCertificate> all;
  const Bio bio = text_reader(pem);
  while (X509* one = PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)) all.emplace_back(one);
  ERR_clear_error();  // OpenSSL reports the end of the text as an error.
  return all;
}

CPtr<X509_CRL, X509_CRL_free> first_crl_in(std::string_view pem) {
  CPtr<X509_CRL, X509_CRL_free> list(
      PEM_read_bio_X509_CRL(text_reader(pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return list;
}

bool has_signed(X509* authority, X509* certificate) {
  const bool done = X509_check_issued(authority, certificate) == X509_V_OK &&
                    X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
  ERR_clear_error();
  return done;
}

X509* find_issuer(const std::vector<ChainCertificate>& among, X509* certificate) {
  const auto found = std::find_if(among.begin(), among.end(), [&](const ChainCertificate& one) {
    return has_signed(one.get(), certificate);
  });
  return found == among.end() ? nullptr : found->get();
}

std::string pem_of(X509* certificate) {
  const Bio bio = text_writer();
  PEM_write_bio_X509(bio.get(), certificate);
  return written_text(bio);
}

std::string text_of_name(const X509_NAME* name) {
  const Bio bio = text_writer();
  constexpr unsigned long kKeepUtf8 = ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB);
  X509_NAME_print_ex(bio.get(), name, 0, XN_FLAG_RFC2253 & kKeepUtf8);
  return written_text(bio);
}

std::string fingerprint_text(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
  std::string text;
  for (unsigned i = 0; i < size; ++i) append_item(text, format_hex(digest[i], 2), ":");
  return to_upper(text);
}

// Follows the issuers of `start` through `chain`, and returns the last one.
X509* end_of_chain(const std::vector<ChainCertificate>& chain, X509* start) {
  X509* end = start;
  for (std::size_t i = 0; i < kChainMax && !has_signed(end, end); ++i) {
    X509* const next = find_issuer(chain, end);
    if (next == nullptr) break;
    end = next;
  }
  return end;
}

// Starts at the first certificate. Returns null for an empty chain.
X509* end_of_chain(const std::vector<ChainCertificate>& chain) {
  return chain.empty() ? nullptr : end_of_chain(chain, chain.front().get());
}

// Returns whether the certificate's issuer is in the system's trust store.
bool has_system_issuer(X509* certificate) {
  const CPtr<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  X509_STORE_set_default_paths(store.get());
  const CPtr<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
  X509* issuer = nullptr;
  const bool found = X509_STORE_CTX_init(context.get(), store.get(), certificate, nullptr) == 1 &&
                     X509_STORE_CTX_get1_issuer(&issuer, context.get(), certificate) == 1;
  X509_free(issuer);
  ERR_clear_error();
  return found;
}

// Returns whether the certificate links to its issuer. Public CAs add this; private ones do not.
bool has_issuer_url(X509* certificate) {
  const CPtr<AUTHORITY_INFO_ACCESS, AUTHORITY_INFO_ACCESS_free> places(
      static_cast<AUTHORITY_INFO_ACCESS*>(
          X509_get_ext_d2i(certificate, NID_info_access, nullptr, nullptr)));
  for (int i = 0; places && i < sk_ACCESS_DESCRIPTION_num(places.get()); ++i)
    if (OBJ_obj2nid(sk_ACCESS_DESCRIPTION_value(places.get(), i)->method) == NID_ad_ca_issuers)
      return true;
  return false;
}

// Returns a file in the directory of `path` that has the certificate's issuer, unless that is a
// root. Returns an empty text if there is none.
std::string find_issuer_file(const std::string& path, X509* certificate) {
  namespace fs = std::filesystem;
  constexpr std::array<std::string_view, 3> kEndings = {".pem", ".crt", ".cer"};
  if (path.empty()) return {};
  const fs::path directory = fs::path(path).parent_path();
  std::size_t count = 0;
  for (const std::string& name : list_directory(directory).value_or(FileNames())) {
    const fs::path file = directory / name;
    std::error_code ignored;
    if (std::find(kEndings.begin(), kEndings.end(), file.extension().string()) == kEndings.end() ||
        !fs::is_regular_file(file, ignored) || fs::file_size(file, ignored) > kNeighbourBytesMax)
      continue;
    if (++count > kNeighboursMax) break;
    const auto text = read_text_file(file.string());
    const auto all = text ? certificates_in(*text) : std::vector<ChainCertificate>();
    X509* const authority = find_issuer(all, certificate);
    if (authority != nullptr && !has_signed(authority, authority)) return file.string();
  }
  return {};
}

// Returns whether both certificates name the same issuer, and do not name different keys of it.
bool has_same_issuer(X509* first, X509* second) {
  const ASN1_OCTET_STRING* const first_key = X509_get0_authority_key_id(first);
  const ASN1_OCTET_STRING* const second_key = X509_get0_authority_key_id(second);
  return X509_issuer_name_cmp(first, second) == 0 &&
         (first_key == nullptr || second_key == nullptr ||
          ASN1_OCTET_STRING_cmp(first_key, second_key) == 0);
}

// Returns a bit for each way of comparing names by which the certificate is valid for `name`.
unsigned name_matches(X509* certificate, const std::string& name) {
  const auto as_host = [&](unsigned flags) {
    return X509_check_host(certificate, name.data(), name.size(), flags, nullptr) == 1;
  };
  return (as_host(0) ? 1U : 0U) | (as_host(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT) ? 2U : 0U) |
         (X509_check_ip_asc(certificate, name.c_str(), 0) == 1 ? 4U : 0U);
}

}  // namespace

std::string missing_chain(std::string_view certificate, std::string_view authorities) {
  const std::vector<ChainCertificate> chain = certificates_in(certificate);
  const std::vector<ChainCertificate> others = certificates_in(authorities);
  std::string missing;
  X509* end = end_of_chain(chain);
  for (std::size_t i = 0; i < kChainMax && end != nullptr && !has_signed(end, end); ++i) {
    end = find_issuer(others, end);
    if (end != nullptr && !has_signed(end, end)) missing += pem_of(end);
  }
  return missing;
}

std::string only_certificates(std::string_view pem) {
  std::string text;
  for (const ChainCertificate& one : certificates_in(pem)) text += pem_of(one.get());
  return text;
}

std::vector<std::string> split_chains(std::string_view pem) {
  std::vector<std::string> chains;
  std::set<int> key_types;
  for (const ChainCertificate& certificate : certificates_in(pem)) {
    const EVP_PKEY* const key = X509_get0_pubkey(certificate.get());
    const int type = key == nullptr ? EVP_PKEY_NONE : EVP_PKEY_get_base_id(key);
    const bool is_server = chains.empty() || X509_check_ca(certificate.get()) == 0;
    if (is_server && key_types.insert(type).second) chains.emplace_back();
    chains.back() += pem_of(certificate.get());
  }
  ERR_clear_error();
  return chains;
}

std::vector<std::string> certificate_names(std::string_view pem) {
  const std::vector<ChainCertificate> chain = certificates_in(pem);
  if (chain.empty()) return {};
  return certificate_names(chain.front().get());
}

std::vector<std::string> certificate_names(const X509* certificate) {
  const CPtr<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  std::array<char, 256> text{};
  for (int i = 0; all && i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* const one = sk_GENERAL_NAME_value(all.get(), i);
    if (one->type != GEN_DNS && one->type != GEN_IPADD) continue;
    const unsigned char* const bytes = ASN1_STRING_get0_data(one->d.ia5);
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(one->d.ia5));
    std::string name(bytes, bytes + size);
    if (one->type == GEN_IPADD) {
      const auto address = ip_address_from(bytes, size);
      if (!address) continue;
      name = format_ip_address(*address);
    }
    if (std::ranges::find(names, name) == names.end()) names.push_back(std::move(name));
  }
  if (names.empty() && X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                                 text.data(), text.size()) > 0)
    names.emplace_back(text.data());
  return names;
}

bool is_renewal_of(std::string_view pem, std::string_view old_pem) {
  if (const auto list = first_crl_in(pem), old_list = first_crl_in(old_pem); list && old_list)
    return X509_CRL_cmp(list.get(), old_list.get()) == 0 &&
           ASN1_TIME_compare(X509_CRL_get0_lastUpdate(list.get()),
                             X509_CRL_get0_lastUpdate(old_list.get())) > 0;
  const std::vector<ChainCertificate> chain = certificates_in(pem);
  const std::vector<ChainCertificate> old = certificates_in(old_pem);
  return !chain.empty() && !old.empty() && certificate_names(pem) == certificate_names(old_pem) &&
         ASN1_TIME_compare(X509_get0_notBefore(chain.front().get()),
                           X509_get0_notBefore(old.front().get())) > 0;
}

std::vector<std::string> lost_names(std::string_view pem, std::string_view old_pem) {
  const std::vector<ChainCertificate> chain = certificates_in(pem);
  const std::vector<ChainCertificate> old = certificates_in(old_pem);
  std::vector<std::string> lost = certificate_names(old_pem);
  if (chain.empty()) return lost;
  std::erase_if(lost, [&](const std::string& name) {
    return (name_matches(old.front().get(), name) & ~name_matches(chain.front().get(), name)) == 0;
  });
  return lost;
}

void trust_as_before(X509_STORE* store, std::string_view pem, std::string_view old_pem) {
  const std::vector<ChainCertificate> old = certificates_in(old_pem);
  X509* const end = end_of_chain(old);
  if (end == nullptr) return;
  if (has_system_issuer(end)) {
    X509_STORE_set_default_paths(store);
  } else if (X509_self_signed(end, 1) == 1) {
    X509_STORE_add_cert(store, end);
  } else {
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    for (const ChainCertificate& certificate : certificates_in(pem))
      if (has_same_issuer(certificate.get(), end)) X509_STORE_add_cert(store, certificate.get());
  }
  ERR_clear_error();
}

std::string trust_side_effect(std::string_view pem, std::string_view old_pem) {
  const std::vector<ChainCertificate> all = certificates_in(pem);
  const std::vector<ChainCertificate> old = certificates_in(old_pem);
  const auto is_root = [](const ChainCertificate& one) {
    return X509_self_signed(one.get(), 0) == 1;
  };
  const bool has_root = std::ranges::any_of(all, is_root);
  if (has_root == std::ranges::any_of(old, is_root)) return {};
  std::vector<std::string> names;
  for (const ChainCertificate& authority : has_root ? all : old) {
    X509* const end = end_of_chain(has_root ? all : old, authority.get());
    const auto is_same = [&](const ChainCertificate& other) {
      return X509_cmp(other.get(), authority.get()) == 0;
    };
    if (X509_self_signed(end, 0) != 1 && std::ranges::any_of(has_root ? old : all, is_same))
      names.push_back(text_of_name(X509_get_subject_name(authority.get())));
  }
  if (names.empty()) return {};
  const char* const effect =
      has_root ? "The file gets its first root CA, so it would refuse the devices of each CA whose "
                 "own root it lacks: "
               : "The file loses its last root CA, so it would begin to admit every client of ";
  return effect + join(names, "; ", kNamedAuthoritiesMax) + ".";
}

CertificateSummary summarize_certificate(std::string_view pem) {
  const std::vector<ChainCertificate> chain = certificates_in(pem);
  CertificateSummary summary;
  if (chain.empty()) return summary;
  summary.subject = text_of_name(X509_get_subject_name(chain.front().get()));
  summary.issuer = text_of_name(X509_get_issuer_name(chain.front().get()));
  summary.names = certificate_names(pem);
  summary.fingerprint = fingerprint_text(chain.front().get());
  X509* const end = end_of_chain(chain);
  summary.root_subject = text_of_name(X509_get_issuer_name(end));
  // has_signed() would also demand a key usage, which a self-signed server may lack.
  if (X509_self_signed(end, 1) == 1) {
    summary.root_fingerprint = fingerprint_text(end);
    summary.root_pem = pem_of(end);
  }
  ERR_clear_error();
  return summary;
}

std::string chain_error(std::string_view certificate, const std::string& path) {
  const std::vector<ChainCertificate> chain = certificates_in(certificate);
  X509* const end = end_of_chain(chain);
  if (end == nullptr || has_signed(end, end) || has_system_issuer(end)) return {};
  if (const std::string file = find_issuer_file(path, end); !file.empty())
    return "lacks the certificate of the authority that signed it, so clients cannot verify it: "
           "append " +
           file;
  if (!has_issuer_url(end)) return {};
  return "lacks the certificates of the authorities that signed it, so clients cannot verify it: "
         "use the file with the full chain, such as fullchain.pem";
}

}  // namespace tandemq
