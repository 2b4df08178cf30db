#include "cli/setup/node_change.hpp"

#include "cli/config_files.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/pair_plan.hpp"
#include "config/settings_file.hpp"
#include "config/text_files.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr Minutes kChangeTimeout = 5min;

Result<NodeBefore> inspect_node(const AdminClient& client) {
  auto pair_conf = read_text_file(kPairConf);
  auto config = valid_config(load_config(kConfigFile, {}));
  const bool has_keepalived = config && !config->failover.vip_role_file.empty();
  auto keepalived_conf = has_keepalived ? read_text_file(kKeepalivedConf) : std::string();
  if (!pair_conf || !keepalived_conf)
    return failure((pair_conf ? keepalived_conf : pair_conf).error().text +
                   ". This command is for a pair that 'tandemqctl pair create' has set up.");
  if (!config) return tl::unexpected(config.error());
  if (config->replication.peer.empty())
    return failure("This machine is not a node of a pair: replication.peer is not set.");
  if (config->node_id.empty()) config->node_id = node_id_of_host();
  TRY(addresses, network_addresses());
  NodeBefore before{{std::move(*pair_conf), std::move(*keepalived_conf)},
                    std::move(*config),
                    std::move(*addresses),
                    std::nullopt};
  if (!systemctl({"is-active", "--quiet", kBrokerUnit})) return before;
  TRY(status, await_status(client, kChangeTimeout));
  before.status = std::move(*status);
  return before;
}

// Returns the first key whose value in `config` differs, or an empty string.
std::string first_other_key(const Config& config, const SettingValues& values) {
  for (const auto& [key, wanted] : values)
    if (values_in(config, key) != wanted) return key;
  return {};
}

NodeFiles files_after(const NodeBefore& before, const NodeChange& change) {
  SettingValues changed = change.settings;
  std::erase_if(changed,
                [&](const auto& one) { return values_in(before.config, one.first) == one.second; });
  return {with_settings(before.files.pair_conf, changed),
          change.keepalived_conf.value_or(before.files.keepalived_conf)};
}

// Returns an error if the broker would not start with the new file, or would ignore it.
Result<void> check_settings(const NodeFiles& next, const NodeChange& change) {
  SettingList list = read_settings_file(kConfigFile);
  const auto is_old = [](const Setting& one) { return one.place.starts_with(kPairConf); };
  const auto at = std::ranges::find_if(list.settings, is_old) - list.settings.begin();
  std::erase_if(list.settings, is_old);
  const std::vector<Setting> fresh = parse_config_text(next.pair_conf, kPairConf).settings;
  list.settings.insert(list.settings.begin() + at, fresh.begin(), fresh.end());
  const TRY(config, startable_config(make_config(list, {}, read_environment())));
  if (const std::string key = first_other_key(*config, change.settings); !key.empty())
    return failure("A file other than {} sets {}. Move that line there, and try again.", kPairConf,
                   key);
  return {};
}

// Writes the files, and reloads keepalived if needed. After an error the old files are restored.
Result<void> install_node_files(const NodeFiles& next, const NodeChange& change) {
  if (auto done = change.before_install ? change.before_install() : Result<void>(); !done)
    return done;
  ConfigFiles files;
  auto done = files.put({{kPairConf, next.pair_conf}});
  if (done && !next.keepalived_conf.empty()) {
    done = files.put({{kKeepalivedConf, next.keepalived_conf, ConfigFile::Readers::all}});
    if (done && change.keepalived_conf) done = systemctl({"try-reload-or-restart", kVipUnit});
  }
  if (done) files.keep();
  return done;
}

Result<void> roll_out(const AdminClient& client, const NodeBefore& before, const NodeChange& change,
                      bool is_alone) {
  const NodeFiles next = files_after(before, change);
  const bool restarts_at_once = !before.status || is_alone;
  const bool installs_first = restarts_at_once || change.before_switchover;
  if (auto done = installs_first ? install_node_files(next, change) : Result<void>(); !done)
    return done;
  if (restarts_at_once) {
    const auto done = systemctl({"restart", kBrokerUnit});
    return !done || is_alone ? done : await_pair(client, kChangeTimeout);
  }
  const auto restarted = restart_node(client, kChangeTimeout, [&] {
    const auto done = installs_first ? Result<void>() : install_node_files(next, change);
    return done && change.before_restart ? change.before_restart() : done;
  });
  return restarted.map([](const std::string&) {});
}

// Returns whether the peer has the same values for these keys, or nullopt if it is not connected.
std::optional<bool> peer_has_settings(const AdminClient& client, const SettingValues& values) {
  const Json peer = part_of(client.ask("status").value_or(Json::object()), "peer");
  if (!peer.value("connected", false)) return std::nullopt;
  const Json keys = peer.value("different_settings", Json::array());
  return std::ranges::none_of(keys, [&](const Json& key) {
    return key.is_string() && values.contains(key.get<std::string>());
  });
}

std::string outcome_of(const AdminClient& client, const NodeChange& change) {
  const std::optional<bool> is_complete =
      change.is_complete ? change.is_complete() : peer_has_settings(client, change.settings);
  if (!is_complete)
    return change.result + ". Run the command on the other node too, unless you already have.";
  return change.result + (*is_complete ? ". Both nodes have the change."
                                       : ". Run the same command on the other node.");
}

}  // namespace

Result<std::string> change_node(const AdminClient& client, const Request& request,
                                ChangePlanner plan) {
  const Json& arguments = request.arguments;
  const TRY(before, inspect_node(client));
  const TRY(change, plan(client, request, *before));
  const NodeFiles next = files_after(*before, *change);
  TRY(fit, check_settings(next, *change));
  if (next == before->files && before->status) {
    const auto running = ask_settings(client);
    if (!running) return failure(running.error().text);
    if (first_other_key(running->config, change->settings).empty())
      return "Unchanged: " + outcome_of(client, *change);
  }
  const bool has_peer =
      before->status && part_of(*before->status, "peer").value("connected", false);
  const bool is_alone = !has_peer && arguments.value("alone", false);
  if (before->status && !has_peer && !is_alone && text_of(*before->status, "role") == "primary")
    return failure(
        "The other node is not connected, so a restart would disconnect all clients. Start that "
        "node. If it is lost for good, add --alone.");
  if (auto checked = change->check ? change->check() : Result<void>(); !checked)
    return tl::unexpected(checked.error());
  if (arguments.value("dry_run", false))
    return std::string("Dry run: the change is possible, and nothing was changed.");
  if (is_alone)
    print_note(
        "The other node keeps its old settings. If it comes back with them, both nodes may become "
        "primary: change it before you connect it.");
  TRY(done, roll_out(client, *before, *change, is_alone));
  return "Now " + outcome_of(client, *change);
}

}  // namespace tandemq
