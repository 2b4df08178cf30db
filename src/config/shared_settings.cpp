#include "config/shared_settings.hpp"

#include "config/listener_url.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>

#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

namespace tandemq {
namespace {

// All options of these groups, and these options.
constexpr std::array<std::string_view, 4> kGroups = {"auth.", "bridge.", "limits.", "mqtt."};
constexpr std::array<std::string_view, 2> kKeys = {"ack", "queue_full"};
constexpr std::array<std::string_view, 9> kPairKeys = {
    "replication.mode",     "replication.timeout_ms", "failover.policy",
    "heartbeat.timeout_ms", "failover.gateway",       "heartbeat.interval_ms",
    "vip.address",          "witness.etcd",           "follower.listen"};
constexpr std::array<std::string_view, 5> kFiles = {"auth.password_file", "auth.acl_file",
                                                    "auth.jwt_keys", "auth.http_ca", "bridge.file"};

struct FileParameter {
  std::string_view name;  // In the URL of a listener.
  std::string ListenerTls::*of_tls;
  std::optional<std::string> ListenerAuth::*of_auth;
};
constexpr std::array<FileParameter, 8> kFileParameters = {
    {{"cert", &ListenerTls::cert, nullptr},
     {"key", &ListenerTls::key, nullptr},
     {"ca", &ListenerTls::ca, nullptr},
     {"crl", &ListenerTls::crl, nullptr},
     {"psk", &ListenerTls::psk, nullptr},
     {"ocsp", &ListenerTls::ocsp, nullptr},
     {"auth.password_file", nullptr, &ListenerAuth::password_file},
     {"auth.acl_file", nullptr, &ListenerAuth::acl_file}}};

// Empty: the listener names none.
std::string path_of(const ListenerConfig& listener, const FileParameter& file) {
  if (file.of_auth != nullptr) return (listener.auth.*file.of_auth).value_or("");
  return listener.tls ? (*listener.tls).*file.of_tls : std::string();
}

using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

Certificate certificate_of(std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> bio(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  return {PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr), X509_free};
}

// The bytes of subjectAltName; empty: it has none.
std::string alternative_names(X509* certificate) {
  const int place = X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
  if (place < 0) return {};
  const ASN1_OCTET_STRING* const data = X509_EXTENSION_get_data(X509_get_ext(certificate, place));
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(data)),
          static_cast<std::size_t>(ASN1_STRING_length(data))};
}

}  // namespace

bool is_of_pair(std::string_view key) {
  return std::find(kPairKeys.begin(), kPairKeys.end(), key) != kPairKeys.end();
}

bool is_shared(const ConfigOption& option) {
  return is_of_pair(option.key) ||
         std::find(kKeys.begin(), kKeys.end(), option.key) != kKeys.end() ||
         std::any_of(kGroups.begin(), kGroups.end(),
                     [&](std::string_view group) { return option.key.starts_with(group); });
}

bool names_file(const ConfigOption& option) {
  return std::find(kFiles.begin(), kFiles.end(), option.key) != kFiles.end();
}

std::vector<std::string> shared_files(const Config& config) {
  std::vector<std::string> all;
  const auto add = [&](const std::string& path) {
    if (!path.empty() && std::find(all.begin(), all.end(), path) == all.end()) all.push_back(path);
  };
  for (const ConfigOption& option : config_options())
    if (names_file(option)) add(value_of(config, option));
  for (const ListenerConfig& listener : config.listeners)
    for (const FileParameter& file : kFileParameters) add(path_of(listener, file));
  return all;
}

bool is_shared(const ListenerConfig& listener, const Config& config) {
  if (listener.host == "0.0.0.0" || listener.host == "::") return true;
  const std::vector<std::string> virtual_ones = vip_addresses(config.failover.vip_address);
  return std::any_of(virtual_ones.begin(), virtual_ones.end(), [&](const std::string& address) {
    return without_prefix(address) == listener.host;
  });
}

std::string with_files(const ListenerConfig& listener, const Rename& rename) {
  const std::string_view url = listener.url;
  std::size_t begin = std::min(url.find('?'), url.size());
  std::string text(url.substr(0, begin));
  while (begin < url.size()) {
    const std::size_t end = std::min(url.find('&', begin + 1), url.size());
    const std::string_view parameter = url.substr(begin, end - begin);  // "?cert=/tls.crt"
    const std::size_t equals = std::min(parameter.find('='), parameter.size());
    const auto* const file = std::find_if(
        kFileParameters.begin(), kFileParameters.end(),
        [&](const FileParameter& one) { return one.name == parameter.substr(1, equals - 1); });
    const std::string path =
        file == kFileParameters.end() ? std::string() : path_of(listener, *file);
    if (path.empty()) {
      text += parameter;
    } else {
      text += parameter.substr(0, equals + 1);
      text += url_value(rename(file->name, path));
    }
    begin = end;
  }
  return text;
}

bool have_same_names(std::string_view one, std::string_view other) {
  const Certificate first = certificate_of(one);
  const Certificate second = certificate_of(other);
  return first && second &&
         X509_NAME_cmp(X509_get_subject_name(first.get()), X509_get_subject_name(second.get())) ==
             0 &&
         alternative_names(first.get()) == alternative_names(second.get());
}

}  // namespace tandemq
