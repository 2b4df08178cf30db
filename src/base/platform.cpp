#include "base/platform.hpp"

#include <array>
#include <cstddef>

namespace tandemq {
namespace {

Platform process_platform = Platform::host;

struct AdviceRow {
  Advice advice{};
  std::string_view host;
  std::string_view container;
  std::string_view kubernetes = container;
};

// In the order of Advice.
constexpr std::array<AdviceRow, static_cast<std::size_t>(Advice::count)> kAdviceRows = {{
    {Advice::start_broker,
     "Start it with 'systemctl start tandemq'; 'journalctl -u tandemq' shows why it stopped.",
     "Run this command in the broker's container; 'docker logs' shows whether the broker is still "
     "starting.",
     "Run this command in the broker's pod; 'kubectl logs' shows whether the broker is still "
     "starting."},
    {Advice::start_command, "systemctl start tandemq", "docker start CONTAINER",
     "kubectl scale statefulset NAME --replicas=N"},
    {Advice::stop_command, "systemctl stop tandemq", "docker stop CONTAINER",
     "kubectl scale statefulset NAME --replicas=0"},
    {Advice::start_peer,
     "Check the other machine, and start it there with 'systemctl start tandemq'",
     "Check the other node's machine, and start its container",
     "Check the other pod with 'kubectl describe pod' and 'kubectl logs'"},
    {Advice::disable_broker, "'systemctl disable tandemq'",
     "remove its containers, but not their volumes", "scale its StatefulSet to 0"},
    {Advice::activity_command, "'systemctl status tandemq'", "'docker logs'", "'kubectl logs'"},
    {Advice::doctor_command, "'sudo tandemqctl doctor'", "'tandemqctl doctor'"},
    {Advice::start_keepalived, "'systemctl enable --now keepalived'",
     "start its container, in the same network namespace as tandemqd"},
    {Advice::restart_keepalived, "'systemctl restart keepalived'",
     "'docker restart' of keepalived's container"},
    {Advice::restart_vip_service, "run 'systemctl restart tandemq-vip'",
     "restart keepalived's container"},
    {Advice::check_vip_service, "Run 'systemctl status tandemq-vip'",
     "Check keepalived's container"},
    {Advice::make_role_directory,
     "make it and give it to the user of tandemqd (systemd does for /run/tandemq)",
     "mount a volume there that keepalived's container shares"},
    {Advice::give_data_dir, "give it to this user",
     "mount a volume there that this user may write to",
     "mount a volume there, and set fsGroup in the pod's securityContext"},
    {Advice::file_limit, "LimitNOFILE of the service", "the container's limit (--ulimit nofile)",
     "the container runtime's limit on open files"},
    {Advice::sysctl_place, "in /etc/sysctl.d",
     "with --sysctl, or on the host if the container uses the host's network",
     "under sysctls in the pod's securityContext"},
    {Advice::grant_net_raw,
     "add it to AmbientCapabilities and CapabilityBoundingSet of the service",
     "add the capability NET_RAW to the container, and do not set no-new-privileges",
     "add the capability NET_RAW to the container, and set allowPrivilegeEscalation"},
    {Advice::allow_ping,
     "allow its group with 'sysctl -w net.ipv4.ping_group_range=\"0 2147483647\"', or give it "
     "CAP_NET_RAW",
     "add the capability NET_RAW to the container, and do not set no-new-privileges",
     "set net.ipv4.ping_group_range under sysctls in the pod's securityContext"},
}};

constexpr bool is_advice_in_order() {
  for (std::size_t i = 0; i < kAdviceRows.size(); ++i)
    if (kAdviceRows[i].advice != static_cast<Advice>(i)) return false;
  return true;
}
static_assert(is_advice_in_order());

}  // namespace

Platform platform() {
  return process_platform;
}

void set_platform(Platform detected) {
  process_platform = detected;
}

std::string_view platform_name(Platform one) {
  constexpr std::array<std::string_view, 3> kNames = {"host", "container", "kubernetes"};
  return kNames[static_cast<std::size_t>(one)];
}

std::string advice_for(Advice advice) {
  const AdviceRow& row = kAdviceRows[static_cast<std::size_t>(advice)];
  if (platform() == Platform::kubernetes) return std::string(row.kubernetes);
  return std::string(in_container() ? row.container : row.host);
}

}  // namespace tandemq
