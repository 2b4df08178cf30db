#include "ctl/vip_command.hpp"

#include "config/text_files.hpp"
#include "config/vip_addresses.hpp"
#include "ctl/config_command.hpp"
#include "ctl/config_files.hpp"
#include "ctl/machine_facts.hpp"
#include "ctl/pair_plan.hpp"
#include "ctl/restart_command.hpp"
#include "ctl/service.hpp"
#include "ctl/settings_source.hpp"
#include "ctl/status.hpp"
#include "ctl/vip_change.hpp"

#include <algorithm>
#include <chrono>

#include <unistd.h>

namespace tandemq {
namespace {

constexpr std::chrono::minutes kVipRestartTimeout{5};

Result<VipFiles> read_vip_files() {
  auto pair_conf = read_text_file(kPairConf);
  auto keepalived_conf = read_text_file(kKeepalivedConf);
  if (pair_conf && keepalived_conf)
    return VipFiles{std::move(*pair_conf), std::move(*keepalived_conf)};
  return failure((pair_conf ? keepalived_conf : pair_conf).error().text +
                 ". This command is for a pair that 'tandemqctl pair create' has set up.");
}

// `on_primary`: the rows of `vip list`.
Result<void> check_free(const std::string& address, const std::vector<Json>& on_primary,
                        const std::vector<NetworkAddress>& here) {
  for (const Json& row : on_primary)
    if (lists_vip(text_of(row, "address"), address)) return {};  // The other node came first.
  const auto is_it = [&](const NetworkAddress& own) { return same_address(own.address, address); };
  if (std::ranges::none_of(here, is_it) && !is_address_taken(address)) return {};
  return failure("A machine has the address " + address + " already.");
}

Result<void> check_unused(const std::string& address, const std::vector<Json>& on_primary,
                          const Config& config, bool force) {
  for (const ListenerConfig& listener : config.listeners)
    if (same_address(listener.host, address))
      return failure("The listener " + listener.url + " needs " + address + ": change it first.");
  for (const Json& row : on_primary)
    if (!force && lists_vip(text_of(row, "address"), address) && row.value("connections", 0U) > 0)
      return failure(std::to_string(row.value("connections", 0U)) + " connections still use " +
                     address + ", from " + text_of(row, "from") +
                     ". Move these clients to another address, or add --force.");
  return {};
}

// On a standby. After an error the files are as they were.
Result<void> install_vip_files(const VipFiles& next, const std::string& address, bool adds) {
  ConfigFiles files;
  auto done = files.put({{kPairConf, next.pair_conf},
                         {kKeepalivedConf, next.keepalived_conf, ConfigFile::Readers::all}});
  if (!done) return done;
  if (lists_vip(load_config(kConfigFile, {}).config.failover.vip_address, address) != adds)
    return failure(std::string("Another file overrides vip.address of ") + kPairConf +
                   ". Delete that line, and try again.");
  done = systemctl({"reload", kVipUnit});
  if (done) files.keep();
  return done;
}

Result<std::string> change_vip(const AdminClient& client, const Request& request) {
  const bool adds = request.command->name == "vip add";
  const std::string wanted = text_of(request.arguments, "address");
  const std::string address = without_prefix(wanted);
  const auto here = network_addresses();
  if (!here) return tl::unexpected(here.error());
  const auto files = read_vip_files();
  const auto next = files.and_then([&](const VipFiles& now) {
    return adds ? with_vip(now, wanted, *here) : without_vip(now, wanted);
  });
  if (!next) return tl::unexpected(next.error());
  const auto running = ask_settings(client);
  if (!running) return failure(running.error().text);
  const std::string result =
      address + (adds ? " is" : " is not") + " a virtual address of this node";
  if (*next == *files && lists_vip(running->config.failover.vip_address, address) == adds)
    return "Unchanged: " + result + ".";
  const auto on_primary = ask_rows(client, "vip list", Json::object());
  if (!on_primary) return failure(on_primary.error().text);
  auto checked = adds ? check_free(address, *on_primary, *here)
                      : check_unused(address, *on_primary, running->config,
                                     request.arguments.value("force", false));
  if (!checked) return tl::unexpected(checked.error());
  if (request.arguments.value("dry_run", false))
    return std::string("Dry run: the change is possible, and nothing was changed.");
  const auto restarted = restart_node(client.socket_path(), kVipRestartTimeout,
                                      [&] { return install_vip_files(*next, address, adds); });
  if (!restarted) return tl::unexpected(restarted.error());
  const auto now = ask_rows(client, "vip list", Json::object());
  const bool is_complete = now && adds == std::ranges::any_of(*now, [&](const Json& row) {
                                    return lists_vip(text_of(row, "address"), address);
                                  });
  return "Now " + result +
         (is_complete ? " and of the other one." : ". Run the same command on the other node.");
}

}  // namespace

int run_vip_change(const AdminClient& client, const Request& request) {
  if (::geteuid() != 0) return complain(kRefused, "Run this as root: it writes to /etc/tandemq.");
  const auto done = change_vip(client, request);
  if (!done) return complain(kRefused, done.error().text);
  say(request.json ? json_text(Json{{"done", *done}}) : *done);
  return kDone;
}

}  // namespace tandemq
