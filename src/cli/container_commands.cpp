#include "cli/container_commands.hpp"

#include "base/platform.hpp"

namespace tandemq {
namespace {

struct HostCommand {
  std::string_view name;
  std::string_view instead;         // The alternative in Docker and Podman.
  const char* exempting = nullptr;  // An argument with which the command works anywhere.
  std::string_view in_kubernetes = instead;
};

constexpr std::string_view kPairInstead =
    "Give both containers the same replication.nodes and replication.secret_file, and the pair "
    "starts by itself";
constexpr std::string_view kChartInstead = "The Helm chart sets up the pair";
constexpr std::string_view kFollowerInstead =
    "Set follower.listen on the pair, and follower.of and follower.key_file on the follower";
constexpr std::string_view kAddWitnessInstead =
    "Set witness.address or witness.etcd, and recreate both containers, the standby first";
constexpr std::string_view kLeaseInstead =
    "The Helm chart makes a Lease the witness (witness.kubernetes_lease)";
constexpr std::string_view kRemoveWitnessInstead =
    "Unset the witness.* settings, and recreate both containers, the standby first";
constexpr std::string_view kWitnessNeeded = "A pair in Kubernetes needs its witness";
constexpr std::string_view kBackupInstead =
    "Let a scheduler outside the container run 'tandemqctl backup create -' in it, and save the "
    "output";

constexpr HostCommand kHostCommands[] = {
    {"restart", "Restart the container with 'docker restart'; in a pair, the standby first",
     nullptr, "Run 'kubectl rollout restart statefulset NAME'"},
    {"pair create", kPairInstead, nullptr, kChartInstead},
    {"pair join", kPairInstead, nullptr, kChartInstead},
    {"pair add node", "Start a container with the lost node's settings and an empty volume",
     nullptr, "Delete the lost pod and its PersistentVolumeClaim"},
    {"pair leave",
     "Stop both nodes. Run this container once with --make-single and without replication.nodes, "
     "then recreate it without either"},
    {"pair add follower", kFollowerInstead},
    {"pair set address", "Change replication.nodes, and recreate both containers"},
    {"pair set network", "Change replication.nodes, and recreate both containers"},
    {"pair set gateway",
     "Change failover.gateway, and recreate both containers, the standby first"},
    {"pair add witness", kAddWitnessInstead, nullptr, kLeaseInstead},
    {"witness add", kAddWitnessInstead, nullptr, kLeaseInstead},
    {"witness delete --both", kRemoveWitnessInstead, nullptr, kWitnessNeeded},
    {"witness delete", kRemoveWitnessInstead, nullptr, kWitnessNeeded},
    {"witness apply", kAddWitnessInstead, nullptr, kLeaseInstead},
    {"vip add", "Change vip.address, and recreate the containers of both nodes, the standby first",
     nullptr, "Clients reach the primary through the Service of vip.kubernetes_service"},
    {"vip delete",
     "Change vip.address, and recreate the containers of both nodes, the standby first", nullptr,
     "Clients reach the primary through the Service of vip.kubernetes_service"},
    {"site follow", "Recreate the container with follower.of in place of the settings of its pair"},
    {"site switchover",
     "Add --handover-only, then recreate the containers with the settings of their pair",
     "handover_only"},
    {"backup schedule", kBackupInstead},
    {"backup run", kBackupInstead},
    {"backup restore",
     "Stop the broker, and run this command with --data-dir in another container that mounts its "
     "volume",
     "data_dir"},
    {"tls issue", "Get the certificate from your own CA, and mount its files into the container"},
};

}  // namespace

Result<void> check_platform_supports(std::string_view command, const Json& arguments) {
  if (!in_container()) return {};
  std::string words(command);
  if (arguments.contains("part")) words += " " + text_of(arguments, "part");
  for (const HostCommand& one : kHostCommands) {
    if (one.name != words || (one.exempting != nullptr && arguments.contains(one.exempting)))
      continue;
    return failure("'{}' does not work in a container. {}.", words,
                   platform() == Platform::kubernetes ? one.in_kubernetes : one.instead);
  }
  return {};
}

}  // namespace tandemq
