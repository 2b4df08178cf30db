#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::array<std::string_view, 4> kModes = {"async", "received", "written", "flushed"};
constexpr std::array<std::string_view, 5> kPolicies = {"auto", "heartbeat", "gateway", "fence",
                                                       "manual"};

constexpr ConfigOption kPairOptions[] = {
    {"replication.listen", [](Config& c) -> ConfigField { return &c.replication.listen; }, any(),
     kAfterRestart,
     "The address on which the other node of the pair connects, HOST:PORT; an IPv6 address is "
     "in brackets. Needs replication.secret_file. Empty, like replication.peer: a single node."},
    {"replication.peer", [](Config& c) -> ConfigField { return &c.replication.peer; }, any(),
     kAfterRestart,
     "The replication.listen of the other node, HOST:PORT. Both nodes need both keys, because "
     "each of them may become the primary."},
    {"replication.fallback_listen",
     [](Config& c) -> ConfigField { return &c.replication.fallback_listen; }, any(), kAfterRestart,
     "Another address on which the other node may connect, HOST:PORT. Repeat the key for more. The "
     "node starts even if the machine no longer has this address. 'tandemqctl pair set' keeps the "
     "previous address here."},
    {"replication.fallback_peer",
     [](Config& c) -> ConfigField { return &c.replication.fallback_peer; }, any(), kAfterRestart,
     "Another address of the other node, HOST:PORT, which is tried if replication.peer does not "
     "answer. Repeat the key for more."},
    {"replication.mode", [](Config& c) -> ConfigField { return &c.replication.mode; },
     words(kModes), kAfterRestart,
     "What an acknowledgement waits for while the standby is in sync. async: only this node; "
     "messages that the standby has not received yet are lost with the machine. received: the "
     "standby has the message in memory; losing the machine of the primary loses nothing. "
     "written: the standby has written it to its log; losing either machine, or a crash of "
     "both processes, loses nothing. flushed: it is on both disks; a power loss on both "
     "machines at once loses nothing."},
    {"ack", [](Config& c) -> ConfigField { return &c.acks; }, any(), kLive,
     "The acknowledgement level of some messages, where it is not replication.mode: 'LEVEL "
     "topic FILTER' or 'LEVEL user NAME'. Repeat the key for more. LEVEL is memory: does not "
     "wait; a crash of the process may lose the message. local: waits for the disk of this "
     "node, or for what replication.mode asks if that comes first. standby: both nodes have "
     "written the message. standby_flushed: it is on both disks. A rule for the topic counts "
     "before one for the user, and that before the listener (?ack=LEVEL in its URL); the first "
     "filter that matches counts. Without a standby in sync, the last three wait for the disk "
     "of this node. Acknowledgements to one client stay in order, so one that waits longer "
     "delays the next ones. A rule with 'immediate' in place of LEVEL keeps the level, and exempts "
     "its messages from store.commit_window_ms."},
    {"replication.secret_file", [](Config& c) -> ConfigField { return &c.replication.secret_file; },
     any(), kAfterRestart,
     "A file whose first line, 16 bytes or more, is the secret by which the two nodes "
     "recognise each other, the same on both. To make it: openssl rand -hex 32 > FILE. It is "
     "never sent."},
    {"replication.encrypt", [](Config& c) -> ConfigField { return &c.replication.encrypt; }, any(),
     kAfterRestart,
     "Whether the link between the nodes is encrypted (TLS 1.3), with replication.tls.* or "
     "else with a key from the secret."},
    {"replication.tls.cert", [](Config& c) -> ConfigField { return &c.replication.tls_cert; },
     any(), kAfterRestart,
     "The certificate of this node for the link between the nodes, in PEM. Set all three of "
     "replication.tls.*, or none."},
    {"replication.tls.key", [](Config& c) -> ConfigField { return &c.replication.tls_key; }, any(),
     kAfterRestart, "The private key of that certificate, in PEM."},
    {"replication.tls.ca", [](Config& c) -> ConfigField { return &c.replication.tls_ca; }, any(),
     kAfterRestart,
     "The authority that signed the certificate of the other node, in PEM. Use an authority "
     "that signs no other certificates."},
    {"replication.timeout_ms", [](Config& c) -> ConfigField { return &c.replication.timeout; },
     number(100, 60'000), kAfterRestart,
     "Milliseconds without an answer after which the other node counts as lost. "
     "Acknowledgements may wait for it this long. A node's own disk counts as stalled when a write "
     "takes this long, and at least 1000 ms; a primary then hands over to its standby."},
    {"replication.max_lag_bytes",
     [](Config& c) -> ConfigField { return &c.replication.max_lag_bytes; },
     size(64 * kKilo, kKilo* kGiga), kAfterRestart,
     "With replication.mode = async, bytes of the log that a standby may lag behind. Beyond "
     "that, publishers are slowed down."},
    {"replication.log_keep_bytes",
     [](Config& c) -> ConfigField { return &c.replication.log_keep_bytes; },
     size(kMega, kKilo* kGiga), kAfterRestart,
     "Bytes of the log that are kept for a standby that is away. A standby that needs an older "
     "part gets a full sync."},
    {"replication.full_sync_bytes_per_s",
     [](Config& c) -> ConfigField { return &c.replication.full_sync_bytes_per_s; },
     size(0, kKilo* kGiga), kAfterRestart,
     "The speed limit of a full sync, in bytes a second. 0: no limit."},

    {"follower.listen", [](Config& c) -> ConfigField { return &c.follower.listen; }, any(), kLive,
     "The address on which followers at other sites connect while this node leads, such as "
     "0.0.0.0:7402. They get everything that is committed, and no acknowledgement waits for "
     "them. They need the same cluster.id, and follower.key_file. A wildcard address "
     "applies to both nodes of a pair. Empty: off."},
    {"follower.of", [](Config& c) -> ConfigField { return &c.follower.of; }, any(), kAfterRestart,
     "Makes this node a follower at another site: the follower.listen of the node that it "
     "follows, HOST:PORT. Repeat the key for the second node of the pair. A follower leads "
     "only after 'tandemqctl promote'. Leave replication.peer empty."},
    {"follower.key_file", [](Config& c) -> ConfigField { return &c.follower.key_file; }, any(),
     kAfterRestart,
     "On a follower, the file with the key that 'tandemqctl pair follower-key' prints. The key "
     "authenticates the link between the sites and nothing else, so a follower does not need the "
     "secret of the pair. Empty: the key is derived from replication.secret_file."},

    {"failover.policy", [](Config& c) -> ConfigField { return &c.failover.policy; },
     words(kPolicies), kAfterRestart,
     "When a standby in sync takes over from a primary that is dead or does not answer, if no "
     "witness decides (witness.etcd). heartbeat: at once; if the network between two healthy "
     "nodes is cut, both lead until it is back, then the newer term wins and the other node "
     "exports what only it has acknowledged. gateway: if a failover.gateway answers; a primary "
     "that reaches neither its standby nor a gateway stops, so a node that is cut off from "
     "everything does not lead. fence: after failover.fence_command has switched the other "
     "node off; a primary that loses its standby does the same before it goes on alone, so "
     "there are never two primaries. manual: only after 'tandemqctl promote'. auto: gateway if "
     "failover.gateway is set, otherwise heartbeat. The same on both nodes."},
    {"failover.gateway", [](Config& c) -> ConfigField { return &c.failover.gateways; }, any(),
     kAfterRestart,
     "An IPv4 or IPv6 address that answers pings while this machine has a network, such as a "
     "router. Repeat the key for several; one that answers is enough."},
    {"failover.fence_command", [](Config& c) -> ConfigField { return &c.failover.fence_command; },
     any(), kAfterRestart,
     "The program that switches the other node off, or cuts it off from its clients and disks, "
     "and then ends with exit code 0: its path and arguments, separated by blanks. It is not "
     "run by a shell. It may take 30 seconds."},
    {"heartbeat.interval_ms",
     [](Config& c) -> ConfigField { return &c.replication.heartbeat_interval; }, number(10, 10'000),
     kAfterRestart, "Milliseconds between two heartbeats of the primary."},
    {"heartbeat.timeout_ms", [](Config& c) -> ConfigField { return &c.failover.heartbeat_timeout; },
     number(50, 60'000), kAfterRestart,
     "Milliseconds without a heartbeat after which the primary counts as lost. Must be less "
     "than replication.timeout_ms, after which a primary may go on without its standby. If "
     "only the process of the primary dies, the standby notices it at once."},
    {"heartbeat.listen", [](Config& c) -> ConfigField { return &c.failover.heartbeat_listen; },
     any(), kAfterRestart,
     "The address of this node for a second path between the nodes, over UDP, HOST:PORT; best "
     "in another network than replication.listen. A node counts as lost only if both paths are "
     "silent. Empty: no second path."},
    {"heartbeat.peer", [](Config& c) -> ConfigField { return &c.failover.heartbeat_peer; }, any(),
     kAfterRestart, "The heartbeat.listen of the other node, HOST:PORT."},
    {"witness.etcd", [](Config& c) -> ConfigField { return &c.witness.etcd; }, any(), kAfterRestart,
     "The witness that makes failover safe in every network partition: an etcd 3.4 or later "
     "that does not run on either node, http://HOST:PORT or https://HOST:PORT. Repeat the key "
     "for each member of its cluster. 'tandemqctl witness add' adds it to a running pair. With a "
     "witness, "
     "failover.policy = fence still runs the command before a takeover, and manual still waits "
     "for the operator."},
    {"witness.etcd_user", [](Config& c) -> ConfigField { return &c.witness.etcd_user; }, any(),
     kAfterRestart, "The user name for etcd. Empty: etcd needs no login."},
    {"witness.etcd_password_file",
     [](Config& c) -> ConfigField { return &c.witness.etcd_password_file; }, any(), kAfterRestart,
     "A file whose first line is the password of witness.etcd_user."},
    {"witness.etcd_ca", [](Config& c) -> ConfigField { return &c.witness.etcd_ca; }, any(),
     kAfterRestart,
     "The authority that signed the certificate of etcd, in PEM. Empty: the authorities that "
     "this machine trusts."},
    {"witness.etcd_cert", [](Config& c) -> ConfigField { return &c.witness.etcd_cert; }, any(),
     kAfterRestart, "The client certificate of this node for etcd, in PEM. Empty: none."},
    {"witness.etcd_key", [](Config& c) -> ConfigField { return &c.witness.etcd_key; }, any(),
     kAfterRestart, "The private key of that certificate, in PEM."},
    {"vip.role_file", [](Config& c) -> ConfigField { return &c.failover.vip_role_file; }, any(),
     kAfterRestart,
     "The file from which keepalived reads whether this node may hold the virtual IP address: 1 "
     "while this node leads, otherwise 0. Its directory must be in /run. docs/OPERATIONS.md "
     "explains the keepalived.conf that reads it. Empty: no keepalived."},
    {"vip.claim_file", [](Config& c) -> ConfigField { return &c.failover.vip_claim_file; }, any(),
     kAfterRestart,
     "The file by which a node that takes over gets the virtual IP address from a node that "
     "hangs."},
    {"vip.address", [](Config& c) -> ConfigField { return &c.failover.vip_address; }, any(),
     kAfterRestart,
     "The virtual IP address, such as 192.0.2.10/24. Several addresses, IPv4 and IPv6, are "
     "separated by blanks. The node checks whether it has them."},
    {"vip.command", [](Config& c) -> ConfigField { return &c.failover.vip_command; }, any(),
     kAfterRestart,
     "A program that moves the virtual IP address where keepalived cannot, as in clouds. It is "
     "run with 'take ADDRESS' when this node begins to lead, and with 'release ADDRESS' when "
     "it stops leading. Its path and arguments, separated by blanks; it is not run by a shell."},
};

}  // namespace

std::span<const ConfigOption> pair_options() {
  return kPairOptions;
}

}  // namespace tandemq
