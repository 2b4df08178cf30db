#include "daemon/daemon_config.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "config/check.hpp"
#include "config/files.hpp"
#include "config/mosquitto_mount.hpp"
#include "config/options/environment.hpp"
#include "server/shared_config/config_items.hpp"
#include "server/shared_config/managed_items.hpp"

#include <algorithm>
#include <string>
#include <string_view>

namespace tandemq {
namespace {

// Returns whether this is a new single broker that has no setting by which a client could log in.
bool is_unconfigured(const Config& config, const Arguments& arguments) {
  const AuthConfig& auth = config.auth;
  const auto has_own_logins = [](const ListenerConfig& listener) {
    return listener.tls || listener.proxy_user || listener.auth.anonymous ||
           listener.auth.password_file;
  };
  return arguments.users.empty() && config.users_file.empty() && auth.password_file.empty() &&
         !auth.accepts_tokens() && auth.http_url.empty() && auth.anonymous == "loopback" &&
         std::ranges::none_of(config.listeners, has_own_logins) && !has_remote_node(config) &&
         config.witness.listen.empty() && is_missing(config.data_dir + "/store");
}

}  // namespace

LoadedConfig load_daemon_config(const Arguments& arguments, const StoredNodeId& stored_id) {
  LoadedConfig loaded = load_config(arguments.config_path, arguments.command_line, stored_id);
  std::vector<Finding>& findings = loaded.findings;
  const Config& config = loaded.config;
  if (any_error(findings)) return loaded;
  for (const Finding& one : check_managed(config)) findings.push_back(one);
  name_variables(findings, config);
  if (any_error(findings)) return loaded;
  const std::vector<Finding> later = config_warnings(config, false);
  std::erase_if(findings, [&](const Finding& one) {
    return std::ranges::count(later, one.text, &Finding::text) > 0;
  });
  const auto note_unused = [&](std::string_view source, std::string_view key) {
    add_warning(findings,
                fmt::format("{} is not used, because the users come from {}", source, key));
  };
  const bool has_file = !config.auth.password_file.empty();
  if (has_file && !config.users_file.empty())
    note_unused("users.file (TANDEMQ_USERS_FILE)", "auth.password_file");
  if (!arguments.users.empty() && (has_file || manages_plain_users(config)))
    note_unused(kUsersVariable, has_file ? "auth.password_file" : "users.file");
  if (const std::string advice = mosquitto_mount_advice(); !advice.empty())
    findings.push_back(
        {is_unconfigured(config, arguments) ? Finding::Severity::error : Finding::Severity::warning,
         advice});
  return loaded;
}

std::vector<Finding> config_warnings(Config config, bool has_first_users) {
  if (has_first_users) config.auth.password_file = std::string(kLogPath).append(kPasswordItem);
  std::vector<Finding> findings = check_config(config);
  std::erase_if(findings,
                [](const Finding& one) { return one.severity != Finding::Severity::warning; });
  return findings;
}

}  // namespace tandemq
