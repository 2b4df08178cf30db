#include "config/shared_settings.hpp"

#include "config/vip_addresses.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace tandemq {
namespace {

// The shared settings: all keys with these prefixes, and the keys in the next two lists.
constexpr std::array<std::string_view, 5> kGroups = {"alert.", "auth.", "bridge.", "limits.",
                                                     "mqtt."};
constexpr std::array<std::string_view, 2> kKeys = {"ack", "queue_full"};
constexpr std::array<std::string_view, 14> kPairKeys = {
    "replication.nodes",    "replication.mode",         "replication.timeout_ms", "failover.policy",
    "heartbeat.timeout_ms", "failover.gateway",         "heartbeat.interval_ms",  "vip.address",
    "witness.etcd",         "witness.kubernetes_lease", "vip.kubernetes_service", "follower.listen",
    "failover.relay",       "witness.address"};
constexpr std::array<std::string_view, 6> kFiles = {"auth.password_file", "auth.acl_file",
                                                    "auth.jwt_keys",      "auth.http_ca",
                                                    "bridge.file",        "alert.ca"};

struct FileParameter {
  std::string_view name;  // The parameter's name in a listener URL.
  std::string ListenerTls::*tls_field;
  std::optional<std::string> ListenerAuth::*auth_field;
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

// Returns the path that the listener has for this parameter, or an empty text.
std::string path_of(const ListenerConfig& listener, const FileParameter& file) {
  if (file.auth_field != nullptr) return (listener.auth.*file.auth_field).value_or("");
  return listener.tls ? (*listener.tls).*file.tls_field : std::string();
}

}  // namespace

bool is_pair_setting(std::string_view key) {
  return std::find(kPairKeys.begin(), kPairKeys.end(), key) != kPairKeys.end();
}

bool is_shared(const ConfigOption& option) {
  return is_pair_setting(option.key) || std::ranges::count(kKeys, option.key) > 0 ||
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

std::string listener_file(const ListenerConfig& listener, std::string_view parameter) {
  const auto* const file = std::ranges::find(kFileParameters, parameter, &FileParameter::name);
  return file == kFileParameters.end() ? std::string() : path_of(listener, *file);
}

}  // namespace tandemq
