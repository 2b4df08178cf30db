#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::array<std::string_view, 4> kModes = {"async", "received", "written", "flushed"};
constexpr std::array<std::string_view, 5> kPolicies = {"auto", "heartbeat", "gateway", "fence",
                                                       "manual"};

constexpr ConfigOption kPairOptions[] = {
    {"replication.nodes", [](Config& c) -> ConfigField { return &c.replication.nodes; }, any(),
     kAfterRestart,
     "Both nodes of the pair, as HOST:PORT HOST:PORT, with the same value on both. It replaces "
     "replication.listen and replication.peer. A node finds its own entry by node.id or its host "
     "name, which must be HOST or the first label of HOST, or else by its IP addresses. It listens "
     "on all addresses if HOST is a name. Unless failover.policy is manual, the pair then starts "
     "without 'tandemqctl promote' or 'witness init' as soon as both nodes run: the node with the "
     "newest data becomes the primary, or else the first one. A follower ignores this key."},
    {"replication.listen", [](Config& c) -> ConfigField { return &c.replication.listen; }, any(),
     kAfterRestart,
     "The address on which this node accepts the other node of the pair, as HOST:PORT with an IPv6 "
     "address in brackets. Requires replication.secret_file. Leave this key and replication.peer "
     "empty to run a single node."},
    {"replication.peer", [](Config& c) -> ConfigField { return &c.replication.peer; }, any(),
     kAfterRestart,
     "The address of the other node, as HOST:PORT: the value of its replication.listen. Set both "
     "keys on both nodes, because either node can become the primary."},
    {"replication.fallback_listen",
     [](Config& c) -> ConfigField { return &c.replication.fallback_listen; }, any(), kAfterRestart,
     "An additional HOST:PORT on which this node accepts the other node. Repeat the key for more "
     "addresses. The node starts even if the machine no longer has the address. 'tandemqctl pair "
     "set' keeps the previous address here."},
    {"replication.fallback_peer",
     [](Config& c) -> ConfigField { return &c.replication.fallback_peer; }, any(), kAfterRestart,
     "An additional HOST:PORT of the other node, which is tried if replication.peer does not "
     "respond. Repeat the key for more addresses."},
    {"replication.mode", [](Config& c) -> ConfigField { return &c.replication.mode; },
     words(kModes), kAfterRestart,
     "How far a message must get before it is acknowledged, while the standby is in sync. async "
     "waits for the primary only; if its machine is lost, so are the messages that the standby has "
     "not yet received. received waits until the standby has the message in memory, which survives "
     "the loss of the primary's machine. written waits until the standby has written it to its "
     "WAL, which survives the loss of either machine or a crash of both processes. flushed waits "
     "until it is on both disks, which survives a power failure on both machines at once. "
     "'tandemqctl pair create' sets flushed unless a disk is slow."},
    {"ack", [](Config& c) -> ConfigField { return &c.acks; }, any(), kLive,
     "Overrides replication.mode for some messages: 'LEVEL topic FILTER' or 'LEVEL user NAME'. "
     "Repeat the key for more rules. There are four levels. memory does not wait, so a crash of "
     "the process can lose the message. local waits for this node's disk or for replication.mode, "
     "whichever comes first. written waits until both nodes have written the message, and "
     "flushed until it is on both disks. Without a standby in sync, all levels except "
     "memory wait for this node's disk. The first matching topic rule applies, otherwise a user "
     "rule, otherwise the listener's ?ack=LEVEL. A client gets its acknowledgements in order, so a "
     "slow one delays those after it. Write 'immediate' in place of LEVEL to keep the level but "
     "exempt the messages from store.commit_window_ms."},
    {"diverged.auto_replay", [](Config& c) -> ConfigField { return &c.auto_replay; }, any(), kLive,
     "A topic filter whose messages this node replays by itself if it has to set them aside, for "
     "example after a network partition. Repeat the key for more filters, and set it on both "
     "nodes. The messages arrive after newer ones, so list readings, but never commands."},
    {"replication.secret_file", [](Config& c) -> ConfigField { return &c.replication.secret_file; },
     any(), kAfterRestart,
     "A file whose first line is the shared secret with which the two nodes authenticate each "
     "other, at least 16 bytes long. Create it with 'openssl rand -hex 32 > FILE' and copy it to "
     "both nodes. The secret itself is never sent over the replication link."},
    {"replication.encrypt", [](Config& c) -> ConfigField { return &c.replication.encrypt; }, any(),
     kAfterRestart,
     "Whether the link between the nodes is encrypted with TLS 1.3. It uses the certificates in "
     "replication.tls.* if they are set, and otherwise a key derived from the shared secret."},
    {"replication.tls.cert", [](Config& c) -> ConfigField { return &c.replication.tls_cert; },
     any(), kAfterRestart,
     "A PEM file with this node's certificate for the link between the nodes. Set either all three "
     "replication.tls.* keys or none."},
    {"replication.tls.key", [](Config& c) -> ConfigField { return &c.replication.tls_key; }, any(),
     kAfterRestart, "A PEM file with the private key for replication.tls.cert."},
    {"replication.tls.ca", [](Config& c) -> ConfigField { return &c.replication.tls_ca; }, any(),
     kAfterRestart,
     "A PEM file with the CA certificate that verifies the other node. Use a CA that signs "
     "certificates for these two nodes only."},
    {"replication.timeout_ms", [](Config& c) -> ConfigField { return &c.replication.timeout; },
     number(100, 60'000), kAfterRestart,
     "How long the other node may fail to respond before it counts as lost, in milliseconds. "
     "Acknowledgements can be delayed for this long, or five times as long by a standby that "
     "responds but is busy. A node also considers its own disk stalled when a write takes this "
     "long (but at least 1000 ms); a primary then hands over to its standby."},
    {"replication.max_lag_bytes",
     [](Config& c) -> ConfigField { return &c.replication.max_lag_bytes; },
     size(64 * kKilo, kKilo* kGiga), kAfterRestart,
     "The amount of WAL by which the standby may lag behind with replication.mode = async. Beyond "
     "that, publishers are slowed down."},
    {"replication.log_keep_bytes",
     [](Config& c) -> ConfigField { return &c.replication.log_keep_bytes; },
     size(kMega, kKilo* kGiga), kAfterRestart,
     "The amount of WAL that is kept for a disconnected standby. A standby that falls further "
     "behind gets a full sync. Unless you set it, it is at most 1/8 of the disk."},
    {"replication.full_sync_bytes_per_s",
     [](Config& c) -> ConfigField { return &c.replication.full_sync_bytes_per_s; },
     size(0, kKilo* kGiga), kAfterRestart,
     "The maximum speed of a full sync, in bytes per second. 0 means no limit."},

    {"follower.listen", [](Config& c) -> ConfigField { return &c.follower.listen; }, any(), kLive,
     "The address on which this node accepts followers from other sites while it is the primary, "
     "such as 0.0.0.0:7402. Followers receive everything that is committed, and acknowledgements "
     "never wait for them. They need the same cluster.id and a follower.key_file. A wildcard "
     "address applies to both nodes of a pair. If empty, no followers are accepted."},
    {"follower.of", [](Config& c) -> ConfigField { return &c.follower.of; }, any(), kAfterRestart,
     "Makes this node a follower of a pair at another site. The value is the HOST:PORT of that "
     "pair's follower.listen; give the key once for each of its nodes. A follower becomes a "
     "primary only through 'tandemqctl promote'. Leave replication.peer empty."},
    {"follower.key_file", [](Config& c) -> ConfigField { return &c.follower.key_file; }, any(),
     kAfterRestart,
     "On a follower, the file with the key that 'tandemqctl pair key follower' prints. The key "
     "authenticates only the link between the sites, so the follower does not need the pair's "
     "secret. If empty, the key is derived from replication.secret_file."},

    {"failover.policy", [](Config& c) -> ConfigField { return &c.failover.policy; },
     words(kPolicies), kAfterRestart,
     "When an in-sync standby takes over from a primary that is dead or unresponsive, unless a "
     "witness decides (see witness.*). With heartbeat, it takes over at once. If the network "
     "between two healthy nodes is cut, both are primaries until it returns; the newer term then "
     "wins, and the other node exports the messages that only it acknowledged. With gateway, it "
     "takes over if a failover.gateway responds, and a primary that reaches neither its standby "
     "nor a gateway steps down, so an isolated node does not serve. With fence, it takes over "
     "after failover.fence_command has shut the other node down; a primary that loses its standby "
     "also fences before it continues alone, so there are never two primaries. With manual, it "
     "waits for 'tandemqctl promote'. auto means gateway if failover.gateway is set, and heartbeat "
     "otherwise. Use the same value on both nodes."},
    {"failover.gateway", [](Config& c) -> ConfigField { return &c.failover.gateways; }, any(),
     kAfterRestart,
     "An IPv4 or IPv6 address, such as a router's, that responds to ping whenever this machine's "
     "network works. Repeat the key for more addresses; a response from any one of them is "
     "enough."},
    {"failover.fence_command", [](Config& c) -> ConfigField { return &c.failover.fence_command; },
     any(), kAfterRestart,
     "A command that powers the other node off, or cuts it off from its clients and disks, and "
     "then exits with status 0 within 30 seconds. Give the absolute path and the arguments, "
     "separated by spaces. No shell is used."},
    {"failover.start_alone_after_s",
     [](Config& c) -> ConfigField { return &c.failover.start_alone_after; }, number(0, 86'400),
     kAfterRestart,
     "How long a node without a witness waits for a silent peer before it becomes the primary "
     "anyway, in seconds; 0 means for ever. The messages that the peer has acknowledged alone are "
     "then missing. A node that knows that it is outdated or damaged never starts alone. A witness "
     "gives the same availability without that risk."},
    {"failover.relay", [](Config& c) -> ConfigField { return &c.failover.relay; }, any(),
     kAfterRestart,
     "Whether the standby accepts clients too, and passes their connections on to the primary. A "
     "load balancer can then check /health/ready on both nodes, and a switchover does not wait for "
     "its checks. Use the same value on both nodes."},
    {"failover.probe_ports", [](Config& c) -> ConfigField { return &c.failover.probe_ports; },
     any(), kLive,
     "Whether the nodes probe each other's client ports, and report a port that a firewall blocks. "
     "The probes need CAP_NET_RAW, and never cause or prevent a failover. If the firewalls must "
     "admit only clients, set this to false on either node."},
    {"heartbeat.interval_ms",
     [](Config& c) -> ConfigField { return &c.replication.heartbeat_interval; }, number(10, 10'000),
     kAfterRestart, "The interval between the primary's heartbeats, in milliseconds."},
    {"heartbeat.timeout_ms", [](Config& c) -> ConfigField { return &c.failover.heartbeat_timeout; },
     number(50, 60'000), kAfterRestart,
     "How long the standby waits for a heartbeat before the primary counts as lost, in "
     "milliseconds. It must be less than replication.timeout_ms, after which a primary may "
     "continue without its standby. If only the primary's process dies, the standby notices at "
     "once."},
    {"heartbeat.listen", [](Config& c) -> ConfigField { return &c.failover.heartbeat_listen; },
     any(), kAfterRestart,
     "This node's UDP address for a second heartbeat path, as HOST:PORT, preferably on a different "
     "network from replication.listen. A node then counts as lost only if both paths are silent. "
     "On the same network, it still prevents failovers that packet loss would cause. If empty, "
     "there is no second path."},
    {"heartbeat.peer", [](Config& c) -> ConfigField { return &c.failover.heartbeat_peer; }, any(),
     kAfterRestart,
     "The other node's UDP address for the second path: the value of its heartbeat.listen. With "
     "replication.nodes, the default is the other node's entry in that list, if heartbeat.listen "
     "has the port of replication."},
    {"witness.address", [](Config& c) -> ConfigField { return &c.witness.address; }, any(),
     kAfterRestart,
     "The built-in witness of this pair, which makes failover safe in any network partition, as "
     "HOST:PORT/NAME. NAME identifies the pair at the witness. 'tandemqctl pair add witness' sets "
     "it on both nodes. With a witness, failover.policy = fence still runs its command before a "
     "takeover, and manual still waits for the operator."},
    {"witness.listen", [](Config& c) -> ConfigField { return &c.witness.listen; }, any(),
     kAfterRestart,
     "Makes this machine a witness for any number of pairs, which connect to this HOST:PORT, such "
     "as 0.0.0.0:7404. It then runs no broker, and keeps one small file for each pair in "
     "data.dir."},
    {"witness.keys_dir", [](Config& c) -> ConfigField { return &c.witness.keys_dir; }, any(),
     kAfterRestart,
     "On a witness, the directory with a file NAME.key for each pair that may use it. "
     "'tandemqctl pair join' writes the file, and 'tandemqctl pair key witness' prints its "
     "content."},
    {"witness.etcd", [](Config& c) -> ConfigField { return &c.witness.etcd; }, any(), kAfterRestart,
     "The URL of etcd, which is the witness in place of witness.address: http://HOST:PORT "
     "or https://HOST:PORT of etcd 3.4 or later, which must not run on either node. Repeat the key "
     "for each member of the etcd cluster. 'tandemqctl witness add' adds it to a running pair."},
    {"witness.etcd_user", [](Config& c) -> ConfigField { return &c.witness.etcd_user; }, any(),
     kAfterRestart, "The user name for etcd. If empty, the node does not log in."},
    {"witness.etcd_password_file",
     [](Config& c) -> ConfigField { return &c.witness.etcd_password_file; }, any(), kAfterRestart,
     "A file whose first line is the password of witness.etcd_user."},
    {"witness.etcd_ca", [](Config& c) -> ConfigField { return &c.witness.etcd_ca; }, any(),
     kAfterRestart,
     "A PEM file with the CA certificates that verify etcd. If empty, the system's trusted CAs are "
     "used."},
    {"witness.etcd_cert", [](Config& c) -> ConfigField { return &c.witness.etcd_cert; }, any(),
     kAfterRestart,
     "A PEM file with this node's client certificate for etcd, if etcd requires one."},
    {"witness.etcd_key", [](Config& c) -> ConfigField { return &c.witness.etcd_key; }, any(),
     kAfterRestart, "A PEM file with the private key for witness.etcd_cert."},
    {"witness.kubernetes_lease",
     [](Config& c) -> ConfigField { return &c.witness.kubernetes_lease; }, any(), kAfterRestart,
     "The name of a Kubernetes Lease in the pod's namespace, which is the witness in place of "
     "witness.etcd. The service account needs the verbs get, update and create on that Lease. The "
     "Kubernetes API must survive the loss of either node's machine."},
    {"kubernetes.api", [](Config& c) -> ConfigField { return &c.kubernetes.api; }, any(),
     kAfterRestart,
     "The URL of the Kubernetes API, as https://HOST:PORT. If empty, the node uses the variables "
     "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which every pod has."},
    {"kubernetes.credentials_dir",
     [](Config& c) -> ConfigField { return &c.kubernetes.credentials_dir; }, any(), kAfterRestart,
     "The directory with the service account's files token, ca.crt and namespace. The node detects "
     "automatically when they are renewed."},
    {"kubernetes.pod", [](Config& c) -> ConfigField { return &c.kubernetes.pod; }, any(),
     kAfterRestart,
     "The name of this node's pod, for vip.kubernetes_service. If empty, the host name is used, "
     "which is wrong in a pod with hostNetwork."},
    {"vip.kubernetes_service",
     [](Config& c) -> ConfigField { return &c.failover.vip_kubernetes_service; }, any(),
     kAfterRestart,
     "The name of the Kubernetes Service to which clients connect. The primary sets its selector "
     "to its own pod, which must belong to a StatefulSet. The service account needs the verbs get "
     "and patch on that Service. Requires a witness."},
    {"vip.role_file", [](Config& c) -> ConfigField { return &c.failover.vip_role_file; }, any(),
     kAfterRestart,
     "The file that tells keepalived whether this node may hold the virtual IP address. The node "
     "writes 1 to it while it is the primary, and 0 otherwise. Its directory must be under /run. "
     "docs/reference/keepalived.md explains the matching keepalived.conf. Leave empty without "
     "keepalived."},
    {"vip.claim_file", [](Config& c) -> ConfigField { return &c.failover.vip_claim_file; }, any(),
     kAfterRestart,
     "A second file that keepalived reads. After a takeover, the new primary uses it to claim the "
     "virtual IP address from an unresponsive node."},
    {"vip.address", [](Config& c) -> ConfigField { return &c.failover.vip_address; }, any(),
     kAfterRestart,
     "The virtual IP address of the pair, such as 192.0.2.10/24. Separate several IPv4 or IPv6 "
     "addresses with spaces. The node checks whether they are assigned to its machine."},
    {"vip.command", [](Config& c) -> ConfigField { return &c.failover.vip_command; }, any(),
     kAfterRestart,
     "A command that moves the virtual IP address where keepalived cannot, such as in a cloud. The "
     "node runs it with 'take ADDRESS' when it becomes the primary, and with 'release ADDRESS' "
     "when it steps down. Give the absolute path and the arguments, separated by spaces. No shell "
     "is used."},
    {"vip.check_interval_s",
     [](Config& c) -> ConfigField { return &c.failover.vip_check_interval; }, number(0, 3'600),
     kAfterRestart,
     "How often both nodes run vip.command with 'check ADDRESS', in seconds; 30 is a good value. "
     "The command must exit with status 0 if the address is routed to this machine, with 110 if it "
     "is routed elsewhere, and with any other status if it cannot tell. With 0 there are no "
     "checks, because a command that supports only 'take' and 'release' might move the address."},
};

}  // namespace

std::span<const ConfigOption> pair_options() {
  return kPairOptions;
}

}  // namespace tandemq
