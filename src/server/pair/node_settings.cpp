#include "server/pair/node_settings.hpp"

#include "access/digest.hpp"
#include "base/fmt.hpp"
#include "config/files.hpp"
#include "config/listeners/listener_url.hpp"
#include "config/options/options.hpp"
#include "config/shared_settings.hpp"
#include "replication/follower_key.hpp"
#include "server/net/access_loader.hpp"
#include "server/shared_config/config_items.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace tandemq {
namespace {

constexpr std::size_t kDigestSize = 8;
const std::string kSecretKey = "replication.secret_file";

// Returns the text to compare for a file: its content, or only its name if the log replicates it.
std::string content_of(const std::string& path, const Config& config, const FileContents& files) {
  if (path.empty()) return path;
  for (const ItemFile& file : item_files(config))
    if (file.path == path) return file.name;
  return files.read(path).value_or("");
}

// Returns the listener settings that must match on both nodes, which excludes certificates and
// addresses.
std::string text_of(const ListenerConfig& listener, const Config& config,
                    const FileContents& files) {
  const auto content = [&](const std::string& path) { return content_of(path, config, files); };
  std::string text = fmt::format("{} {}", listener.scheme, listener.port);
  if (listener.websocket) text += listener.websocket->path;
  if (listener.compatibility.offer_topic_aliases) text += "\noffer_topic_aliases";
  if (listener.compatibility.separate_packets) text += "\nseparate_packets";
  const MqttVersions& versions = listener.versions;
  if (!(versions.v31 && versions.v311 && versions.v5))
    text += versions.v31 ? "\n3.1" : versions.v311 ? "\n3.1.1" : "\n5";
  for (const std::string& own : {listener.mount_point, listener.client_id_prefix})
    if (!own.empty()) text += "\n" + own;
  if (listener.client_id_is_user) text += "\nclient_id_from user";
  const ListenerAuth& auth = listener.auth;
  if (auth.anonymous) text += "\nauth.anonymous " + *auth.anonymous;
  if (auth.password_file) text += "\nauth.password_file " + content(*auth.password_file);
  if (auth.acl_file) text += "\nauth.acl_file " + content(*auth.acl_file);
  if (!listener.tls) return text;
  const ListenerTls& tls = *listener.tls;
  text += std::to_string(static_cast<int>(tls.client_cert));
  for (const std::string& file : {tls.ca, tls.crl, tls.psk}) text += "\n" + content(file);
  return text;
}

Readiness::Digests keyed_digests(const Config& config, const FileContents& files,
                                 const std::string& secret) {
  Readiness::Digests digests;
  const auto add = [&](const std::string& key, const std::string& value) {
    digests.emplace_back(
        key, hmac_sha256(secret, fmt::format("{}\n{}", key, value)).substr(0, kDigestSize));
  };
  add(kSecretKey, "");
  for (const ConfigOption& option : config_options()) {
    const std::string value = value_of(config, option);
    if (is_shared(option) && (!is_replicated(option) || is_pair_setting(option.key)))
      add(std::string(option.key), names_file(option) ? content_of(value, config, files) : value);
  }
  std::string listeners;
  for (const ListenerConfig& listener : config.listeners)
    if (!is_local(listener)) listeners += text_of(listener, config, files) + "\n";
  add("listener", listeners);
  return digests;
}

}  // namespace

Result<NodeSettings> load_settings(const Config& config, const FileContents& files,
                                   AccessFiles* parsed) {
  TRY(access, load_access(config, files, parsed));
  NodeSettings settings{config, std::move(*access), {}, {}};
  if (!has_remote_node(config)) return settings;
  TRY(keys, load_follower_keys(config));
  auto secrets = config.follower.of.empty() ? read_secrets(config.replication.secret_file) : keys;
  if (!secrets) return failure("replication.secret_file: " + secrets.error().text);
  settings.secrets = std::move(*secrets);
  settings.follower_keys = std::move(*keys);
  renew_digests(settings, files);
  return settings;
}

// While the secret is being rotated, the last one is the one that both nodes have.
void renew_digests(NodeSettings& settings, const FileContents& files) {
  if (!settings.secrets.empty())
    settings.digests = keyed_digests(settings.config, files, settings.secrets.back());
}

std::vector<std::string> differing_settings(const Readiness::Digests& ours,
                                            const Readiness::Digests& theirs) {
  std::vector<std::string> keys;
  for (const auto& our : ours) {
    const auto same = std::find_if(theirs.begin(), theirs.end(),
                                   [&](const auto& one) { return one.first == our.first; });
    if (same == theirs.end() || same->second == our.second) continue;
    keys.push_back(our.first);
    if (our.first == kSecretKey) break;
  }
  return keys;
}

}  // namespace tandemq
