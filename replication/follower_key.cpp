#include "replication/follower_key.hpp"

#include "access/digest.hpp"
#include "base/base64.hpp"
#include "config/config.hpp"
#include "config/text_files.hpp"

namespace tandemq {

Result<std::vector<std::string>> load_follower_keys(const Config& config) {
  if (!config.follower.key_file.empty()) {
    auto keys = read_follower_keys(config.follower.key_file);
    if (!keys) return failure("follower.key_file: " + keys.error().text);
    return keys;
  }
  auto keys = read_secrets(config.replication.secret_file);
  if (!keys) return failure("replication.secret_file: " + keys.error().text);
  for (std::string& key : *keys) key = hmac_sha256(key, "tandemq follower at another site");
  return keys;
}

Result<std::string> follower_key_text(const Config& config) {
  const TRY(keys, load_follower_keys(config));
  std::string text;
  for (const std::string& key : *keys) text += encode_base64(key) + "\n";
  return text;
}

}  // namespace tandemq
