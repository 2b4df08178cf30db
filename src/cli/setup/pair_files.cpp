#include "cli/setup/pair_files.hpp"

#include "base/os/entropy.hpp"
#include "base/os/path_owner.hpp"
#include "base/shell_word.hpp"
#include "base/text.hpp"
#include "cli/setup/pair_certificate.hpp"
#include "cli/setup/pair_plan.hpp"
#include "config/config.hpp"
#include "config/shared_settings.hpp"
#include "config/text_files.hpp"
#include "replication/follower_key.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>

namespace tandemq {
namespace {

constexpr std::string_view kRules =
    "# Rights to publish and subscribe, in Mosquitto's ACL syntax. Every user may do\n"
    "# everything until you replace this line.\n"
    "pattern readwrite #\n";

std::string random_hex() {
  constexpr std::size_t kSize = 32;
  return encode_hex(Entropy().take_bytes(kSize)) + "\n";
}

bool has_path(const std::vector<std::string>& paths, const std::string& path) {
  return std::find(paths.begin(), paths.end(), path) != paths.end();
}

ConfigFile pair_file(const std::string& path, std::string content) {
  ConfigFile file{path, std::move(content)};
  if (path == kPairCaKey) file.readers = ConfigFile::Readers::owner;
  if (path == kPairCaCert) file.readers = ConfigFile::Readers::all;
  return file;
}

// Keeps an existing server certificate, because devices may rely on it, with or without a CA.
// Otherwise the existing CA, or a new one, signs a certificate for `names`.
Result<std::vector<ConfigFile>> certificate_files(const std::vector<std::string>& names) {
  std::map<std::string, std::string> texts;
  for (const char* const path : {kPairCaCert, kPairCaKey, kPairCert, kPairKey}) {
    std::error_code error;
    if (!std::filesystem::exists(path, error) && !error) continue;
    TRY(text, read_text_file(path));
    texts[path] = std::move(*text);
  }
  if (!texts.contains(kPairCert) || !texts.contains(kPairKey)) {
    const TRY(ca, texts.contains(kPairCaKey)
                      ? CertificatePair{texts[kPairCaCert], texts[kPairCaKey]}
                      : make_pair_ca());
    const TRY(server, make_pair_certificate(*ca, names));
    texts = {{kPairCaCert, ca->certificate},
             {kPairCaKey, ca->key},
             {kPairCert, server->certificate},
             {kPairKey, server->key}};
  }
  std::vector<ConfigFile> files;
  for (auto& [path, text] : texts) files.push_back(pair_file(path, std::move(text)));
  return files;
}

}  // namespace

Result<std::vector<ConfigFile>> common_files(const Config& config,
                                             const std::vector<std::string>& names) {
  std::vector<ConfigFile> files;
  const auto keep = [&](const std::string& path, const std::string& fresh) {
    files.push_back({path, read_text_file(path).value_or(fresh)});
  };
  // A pair that was made by hand has a secret, perhaps in a directory of the broker's user.
  const OwnedPath secret_file(config.replication.secret_file);
  const auto secret = secret_file.for_root().and_then(read_text_file);
  if (!secret && !config.replication.secret_file.empty())
    return failure(secret_file.with_original_path(secret.error().text));
  if (secret) files.push_back({kPairSecret, *secret});
  if (!secret) keep(kPairSecret, random_hex());
  keep(kPairToken, random_hex());
  const auto certificates = certificate_files(names);
  if (!certificates) return certificates;
  files.insert(files.end(), certificates->begin(), certificates->end());
  keep(kPairUsers, std::string());
  keep(kPairRules, std::string(kRules));
  for (const std::string& path : shared_files(config)) {
    if (std::ranges::find(files, path, &ConfigFile::path) != files.end()) continue;
    TRY(text, read_text_file(path));
    files.push_back({path, std::move(*text)});
  }
  return files;
}

Result<std::vector<ConfigFile>> follower_files(const Config& config,
                                               const std::vector<std::string>& names) {
  auto files = common_files(config, names);
  if (!files) return files;
  const TRY(key, follower_key_text(config));
  for (ConfigFile& one : *files) {
    if (one.path == kPairSecret) one = {kFollowerKey, *key};
    if (one.path == kPairToken) one.content = random_hex();
  }
  std::erase_if(*files, [](const ConfigFile& one) { return one.path == kPairCaKey; });
  return files;
}

Result<Json> make_offer(const std::string& settings, const std::vector<ConfigFile>& files,
                        std::uint32_t router_id) {
  const TRY(offered, parse_offered_settings(settings));
  Json all = Json::array();
  for (const ConfigFile& one : files) {
    if (!has_path(offered->files, one.path)) continue;
    all.push_back({{"path", one.path}});
    put_payload(all.back(), "content", one.content);
  }
  return Json{{"settings", settings}, {"files", all}, {"router_id", router_id}};
}

Result<std::vector<ConfigFile>> parse_offer(const Json& message, const MachineFacts& own,
                                            const std::vector<std::string>& commands) {
  const TRY(offered, parse_offered_settings(text_of(message, "settings")));
  if (offered->config.node_id != own.node)
    return failure("The other machine has sent no settings for {}.", own.node);
  const FailoverConfig& failover = offered->config.failover;
  if (!failover.vip_command.empty() && !has_path(commands, failover.vip_command))
    return failure(
        "The other machine wants this one to run a program as vip.command. To allow that, add to "
        "'pair join': --move-with={}",
        shell_word(failover.vip_command));
  std::vector<ConfigFile> files;
  for (const Json& one : part_of(message, "files")) {
    const std::string path = text_of(one, "path");
    if (!has_path(offered->files, path))
      return failure("The other machine may not write '{}' on this one.", path);
    TRY(content, get_payload(one, "content"));
    files.push_back(pair_file(path, std::move(*content)));
  }
  files.push_back({kPairConf, offered->text});
  if (!offered->config.follower.of.empty() || failover.vip_role_file.empty()) return files;
  const Json router_id = message.value("router_id", Json(0U));
  if (!router_id.is_number_unsigned() || router_id > UINT8_MAX)
    return failure("The other machine has sent the router id {}: expected 1 to 255.",
                   json_text(router_id));
  TRY(keepalived, offered_keepalived(offered->config, own, router_id.get<std::uint32_t>()));
  files.push_back({kKeepalivedConf, std::move(*keepalived), ConfigFile::Readers::all});
  return files;
}

Result<void> check_replaceable(const std::vector<ConfigFile>& files, const Config& own) {
  std::vector<std::string> replaceable = shared_files(own);
  replaceable.insert(replaceable.end(),
                     {kPairConf, kKeepalivedConf, kPairSecret, kFollowerKey, kPairToken, kPairCert,
                      kPairKey, kPairCaCert, kPairCaKey, kPairUsers, kPairRules});
  for (const ConfigFile& one : files) {
    std::error_code error;
    if (has_path(replaceable, one.path) || !std::filesystem::exists(one.path, error)) continue;
    if (const auto there = read_text_file(one.path); !there || *there != one.content)
      return failure(
          "The pair's '{}' differs from this machine's: move the local file away, and join again.",
          one.path);
  }
  return {};
}

}  // namespace tandemq
