// Plans `tandemqctl vip add` and `vip delete` for this machine. A primary switches over first, so
// keepalived and the broker change only on a standby.
#include "base/fmt.hpp"
#include "cli/setup/machine_facts.hpp"
#include "cli/setup/node_change.hpp"
#include "cli/setup/pair_plan.hpp"
#include "cli/setup/vip_change.hpp"
#include "config/settings.hpp"
#include "config/vip_addresses.hpp"

namespace tandemq {
namespace {

// Fails if another machine uses the address. `on_primary` are the rows of `vip list`.
Result<void> check_free(const std::string& address, const std::vector<Json>& on_primary,
                        const std::vector<NetworkAddress>& here) {
  for (const Json& row : on_primary)
    if (lists_vip(text_of(row, "address"), address)) return {};  // The other node has added it.
  if (!is_among(here, address) && !is_address_taken(address)) return {};
  return failure("A machine already has the address {}.", address);
}

Result<void> check_unused(const std::string& address, const std::vector<Json>& on_primary,
                          const Config& config, bool force) {
  for (const ListenerConfig& listener : config.listeners)
    if (same_address(listener.host, address))
      return failure("The listener {} needs {}: change it first.", listener.url, address);
  for (const Json& row : on_primary)
    if (!force && lists_vip(text_of(row, "address"), address) && row.value("connections", 0U) > 0)
      return failure(
          "{} connections still use {}, from {}. Move these clients to another address, or add "
          "--force.",
          row.value("connections", 0U), address, text_of(row, "from"));
  return {};
}

}  // namespace

Result<NodeChange> plan_vip(const AdminClient& client, const Request& request,
                            const NodeBefore& before) {
  if (before.config.failover.vip_address.empty())
    return failure(
        "This pair has no virtual IP address: clients reach it by a load balancer, or by the "
        "addresses of its nodes.");
  if (before.files.keepalived_conf.empty())
    return failure(
        "This command is for keepalived, and this pair moves its address with vip.command. Edit "
        "vip.address in {} and run 'tandemqctl restart', on the standby first.",
        kPairConf);
  const bool adds = request.command->name == "vip add";
  const std::string wanted = text_of(request.arguments, "address");
  const std::string address = without_prefix(wanted);
  const auto next =
      adds ? with_vip(before.files, wanted, before.addresses) : without_vip(before.files, wanted);
  if (!next) return tl::unexpected(next.error());
  if (adds && !has_listener_for(before.config.listeners, address))
    return failure("No listener would accept clients on {}: add one on {} first.", address,
                   wildcard_for(address));
  NodeChange change{
      fmt::format("{}{} a virtual address of this node", address, adds ? " is" : " is not"),
      {},
      next->keepalived_conf};
  for (const Setting& one : parse_config_text(next->pair_conf, kPairConf).settings)
    if (one.key == "vip.address") change.settings[one.key] = {one.value};
  change.check = [&, adds, address]() -> Result<void> {
    const auto on_primary = client.ask_rows("vip list");
    if (!on_primary) return failure(on_primary.error().text);
    return adds ? check_free(address, *on_primary, before.addresses)
                : check_unused(address, *on_primary, before.config,
                               request.arguments.value("force", false));
  };
  return change;
}

}  // namespace tandemq
