// The checks whose result depends on where the broker runs: on a host, in a container or in
// Kubernetes.
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"
#include "cli/doctor/checks.hpp"

namespace tandemq::doctor {
namespace {

bool is_node_of_pair(const Facts& facts) {
  return facts.config && !facts.config->replication.peer.empty();
}

void check_secret_file(const char* key, const std::string& path, const FileFacts& file,
                       Report& report) {
  if (path.empty()) return;
  const std::string named = fmt::format("{} = {}", key, path);
  if (!file.unreadable.empty())
    return report.warning(fmt::format("{} cannot be read: {}{}", named, file.unreadable,
                                      in_container() ? "" : "; run doctor as root"));
  if (!file.exists)
    return report.error(named +
                        " does not exist: copy it from the other node, or make one for both with "
                        "'openssl rand -hex 32'");
  if (in_container())
    return report.ok(named + " exists; who can read it outside the container is not checked");
  if (file.readable_by_others)
    return report.warning(named + " can be read by other users: run 'chmod 600' on it");
  report.ok(named + " can be read only by its owner");
}

}  // namespace

void check_resources(const Facts& facts, Report& report) {
  if (!facts.config || facts.processors == 0 || facts.memory_available_bytes == 0) return;
  const std::string resources =
      fmt::format("tandemqd has {} and {} of memory", plural(facts.processors, "processor"),
                  format_bytes(facts.memory_available_bytes));
  const std::uint64_t wanted = facts.config->memory.max_bytes;
  if (wanted <= facts.memory_available_bytes) return report.ok(resources);
  report.warning(
      fmt::format("{}, but memory.max_bytes is {}, so the kernel may kill the process before it "
                  "slows clients down: set memory.max_bytes = 0",
                  resources, format_bytes(wanted)));
}

void check_secrets(const Facts& facts, Report& report) {
  if (!facts.config) return;
  const ReplicationConfig& replication = facts.config->replication;
  check_secret_file("replication.secret_file", replication.secret_file, facts.secret, report);
  check_secret_file("replication.tls.key", replication.tls_key, facts.key, report);
}

void check_tickle_acks(const Facts& facts, Report& report) {
  if (!is_node_of_pair(facts) || !facts.net_raw) return;
  // Containers have no address in common unless a virtual IP moves between them.
  if (in_container() && facts.config->failover.vip_address.empty()) return;
  const FailoverConfig& failover = facts.config->failover;
  if (has_floating_address(failover) || (failover.relay && failover.vip_address.empty()))
    return report.ok(
        "behind a load balancer or a floating address, an idle client notices a lost machine only "
        "by its Keep Alive: keep that short");
  if (*facts.net_raw) return report.ok("tandemqd has CAP_NET_RAW and can wake idle clients");
  report.warning(
      "tandemqd has no CAP_NET_RAW: after a failover idle clients reconnect at their next "
      "keep-alive and not at once; " +
      advice_for(Advice::grant_net_raw));
}

void check_kubernetes(const Facts& facts, Report& report) {
  if (platform() != Platform::kubernetes || !is_node_of_pair(facts)) return;
  report.ok(
      "a failover needs the API server, so it must survive the loss of either node; k3s with a "
      "single server on one of them does not. doctor cannot check this");
  if (!facts.long_keep_alives) return;
  const auto limit_s = kLongKeepAlive.count();
  if (*facts.long_keep_alives == 0)
    return report.ok(fmt::format("every connected client has a Keep Alive of 1 to {} s", limit_s));
  report.warning(
      fmt::format("{} a Keep Alive of 0 or above {} s, such as '{}'. Behind a Service an idle "
                  "client notices a lost node only by its Keep Alive: set it to 10 s in the "
                  "clients, or set limits.max_keepalive_s for MQTT 5",
                  plural(*facts.long_keep_alives, "connected client") +
                      (*facts.long_keep_alives == 1 ? " has" : " have"),
                  limit_s, facts.long_keep_alive_client));
}

}  // namespace tandemq::doctor
