// The commands that set up a pair, change it, and move the primary role, and those for diverged
// data, which one node had and the new primary lacks.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kPairMachines[] = {"node", "witness", "follower"};
constexpr std::string_view kPairKeyHolders[] = {"witness", "follower"};
constexpr std::string_view kPairSettings[] = {"address", "network", "gateway"};

constexpr CommandArgument kPairVip =
    word("vip", "The virtual IP address for clients, such as 192.0.2.10/24.");
constexpr CommandArgument kPairNode = text("node", "This node's name (default: the host name).");
constexpr CommandArgument kChangeAlone =
    flag("alone", "Restart even if the other node is down. This disconnects clients.");
constexpr CommandArgument kCheckOnly = flag("dry_run", "Only check the change.");
constexpr CommandArgument kVrrpInterface =
    text("interface", "The clients' interface (default: the one in vip.address's network).");
constexpr CommandArgument kVrrpLocalIp = text("local_ip", "This node's address on that interface.");
constexpr CommandArgument kVrrpPeerIp =
    text("peer_ip", "The peer's address (default: replication.peer, if it is in that network).");

constexpr Columns kMoveColumns = {{"from", "old primary"},
                                  {"to", "new primary"},
                                  {"term", "term", Show::count},
                                  {"lsn", "log position", Show::count},
                                  {"took_ms", "after", Show::duration}};
constexpr Columns kWitnessColumns = {
    {"available", "available"}, {"age_ms", "last response", Show::duration},
    {"problem", "problem"},     {"term", "term", Show::count},
    {"primary", "primary"},     {"insync", "in sync"},
    {"released", "released"},   {"address", "address"}};

constexpr CommandArgument kTailName = word("name", "A name from 'diverged list'.");
constexpr CommandArgument kOpenTailName =
    optional(word("name", "A name from 'diverged list' (default: all that are open)."));

constexpr Command kPairCommands[] = {
    {.name = "drill",
     .group = Group::failover,
     .description = "Rehearses a failover by switching over to the standby and back. Meanwhile it "
                    "connects every 10 ms, like a client. Run it on the primary. It reports log "
                    "positions, sessions and digests before and after, lost records (RPO) and "
                    "downtime (RTO). Exits with 0 only if everything is as before, and all clients "
                    "returned within 30 s of each switchover (if both nodes can report that); "
                    "otherwise it reports which node is the primary and what to do.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {text("probe",
                        "Where clients connect, as HOST:PORT,... (default: vip.address with "
                        "keepalived, or else this node's listener and the same port on its peer)."),
                   text("timeout", "The time limit for each step, such as 30s (default: 5m)."),
                   flag("force", "Switch over even if a client port seems to be blocked.")},
     .columns = {{"step", "STEP"}, {"item", "ITEM"}, {"value", "VALUE", Show::count}}},

    {.name = "pair create",
     .group = Group::setup,
     .description = "Makes this machine the first node of a pair. It shows a code and waits up to "
                    "30 minutes for 'pair join' on the other machine. It then checks and "
                    "configures both: virtual IP address, encrypted replication, listeners, "
                    "certificate and metrics. If a check fails, nothing is changed. In a cloud, "
                    "use --behind-balancer or --move-with; both need --witness.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments =
         {optional(kPairVip), kPairNode,
          flag("behind_balancer", "Use no virtual IP: a load balancer connects to both nodes."),
          text("move_with", "Move VIP without keepalived: hetzner, aws, or a program's path."),
          text("witness", "Add a witness: built-in, or the URLs of etcd, separated by commas."),
          text("name", "An additional name for the certificate. Repeat it, or use commas."),
          text("proxy", "The balancer's addresses, if it uses the PROXY protocol.")},
     .columns = {{"done", "done"}}},

    {.name = "pair join",
     .group = Group::setup,
     .description = "Adds this machine to a pair. It becomes the second node after 'pair create', "
                    "or a follower at another site after 'pair add follower', and receives the "
                    "pair's data and settings. After 'pair add witness', it becomes the witness.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments =
         {word("host",
               "The address shown on the other machine, or any other address of that machine."),
          word("code", "The code shown there."), kPairNode,
          flag("discard", "Delete this machine's sessions and messages."),
          text("move_with",
               "Allow this program as vip.command, if the other machine requests it.")},
     .columns = {{"done", "done"}}},

    {.name = "pair add",
     .group = Group::setup,
     .description =
         "Adds a machine to the pair. It shows a code and waits up to 30 minutes for 'pair join' "
         "on that machine. A node replaces a lost node. A witness replaces any earlier one, and "
         "both nodes restart in turn, without an outage; run this preferably on the standby. A "
         "follower, at another site, receives all committed data, and becomes the primary only "
         "after 'promote'; run this on the primary. Run it as root.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {one_of(kPairMachines, word("part", "node, witness or follower."))},
     .columns = {{"done", "done"}}},

    {.name = "pair remove-witness",
     .typed_as = "witness delete --both",
     .group = Group::setup,
     .description = "Removes the witness from both nodes, without an outage. Run it as root on the "
                    "standby. It also works if the witness no longer responds.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = {{"done", "done"}}},

    {.name = "pair key",
     .group = Group::setup,
     .description = "Prints the key for a witness or a follower that you set up by hand. The key "
                    "is derived from the pair's secret but does not reveal it.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {one_of(kPairKeyHolders, word("part", "witness or follower.")),
                   word("secret_file", "The pair's secret, such as /etc/tandemq/pair/secret.")},
     .columns = {{"done", "done"}}},

    {.name = "pair set",
     .group = Group::setup,
     .description = "Changes a node's address, the replication network or the gateway. It edits "
                    "this machine's settings, and restarts the broker like 'restart'. Run it as "
                    "root on both nodes: first on the standby, or on the node whose address "
                    "changes. An old network becomes the fallback and the second path.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {one_of(kPairSettings, word("part", "address, network or gateway.")),
                   words("value",
                         "For address: a node's name and its new address. For network: a network "
                         "of both machines, such as 10.9.0.0/24. For gateway: IP addresses that "
                         "respond to a ping, or 'none'."),
                   text("peer", "The peer's address in the network (default: heartbeat.peer)."),
                   kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "pair leave",
     .group = Group::setup,
     .description = "Removes this machine from its pair. The other node keeps the data if both are "
                    "in sync. On a follower, it stops replication.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = {{"done", "done"}}},

    {.name = "pair plan",
     .typed_as = "pair create --plan",
     .group = Group::setup,
     .description = "Prints the files that 'pair create' would write, for tools such as Ansible. "
                    "Secrets are omitted.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {kPairVip, word("self", "The first machine, as NAME=ADDRESS/BITS."),
                   word("peer", "The second machine, in the same form."),
                   text("interface", "Their network interface (default: eth0)."),
                   text("gateway", "A router that responds to pings, for failover.gateway.")},
     .columns = {{"done", "done"}}},

    {.name = "site follow",
     .group = Group::setup,
     .description = "Makes this node follow the site that was promoted after a disaster. Run it as "
                    "root on both nodes of the pair. Their clients are disconnected, and data that "
                    "only they have is kept; see 'diverged list'.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("host", "The promoted follower, as HOST[:PORT] (default port: 7402)."),
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "site switchover",
     .group = Group::setup,
     .description =
         "Moves the service from the promoted follower back to the pair. No message is lost. Run "
         "it as root on the node that should become the primary, then on the other.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {flag("alone", "Take over even if the pair's other node does not respond."),
                   flag("handover_only",
                        "Only take over; change no files or services (without systemd)."),
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "site handover",
     .group = Group::internal,
     .description = "Used by 'site switchover' to take over from the promoted follower.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = kMoveColumns},

    {.name = "restart",
     .group = Group::failover,
     .description =
         "Restarts this machine's broker without downtime. A standby restarts at once, a primary "
         "after its peer has taken over. It is refused if the peer is down. Upgrades run this "
         "command. Exits with 0 only if the broker restarted and the pair is in sync again.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {text("timeout", "How long to wait for the peer, such as 30s (default: 5m)."),
                   flag("force", "Switch over even if a client port seems to be blocked.")},
     .columns = {{"done", "done"}}},

    {.name = "vip list",
     .group = Group::setup,
     .description = "Lists the primary's virtual IP addresses. For each it shows the number of "
                    "connections and up to 10 client addresses.",
     .effect = Effect::reads,
     .response = Response::rows,
     .columns = {{"address", "ADDRESS"},
                 {"connections", "CONNECTIONS", Show::count},
                 {"from", "FROM"}}},

    {.name = "vip add",
     .group = Group::setup,
     .description =
         "Adds a virtual IP address on this machine. It then restarts the broker like 'restart'. "
         "Run it as root on the standby, then on the primary; this causes one switchover.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("address",
                        "A free address in the clients' network, such as 192.0.2.20/24."),
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "vip delete",
     .group = Group::setup,
     .description = "Removes a virtual IP address. Run it like 'vip add'. It is refused while "
                    "clients use the address.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("address", "One of the virtual addresses."),
                   flag("force", "Remove it even if clients use it."), kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "keepalived-config",
     .group = Group::setup,
     .description = "Prints a commented keepalived.conf for this node. It is based on vip.*, "
                    "node.id and replication.*.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments =
         {kVrrpInterface, kVrrpLocalIp, kVrrpPeerIp,
          number("router_id", 255,
                 "The virtual_router_id, 1 to 255: the same on both nodes, and unique to the pair "
                 "(default: from the installed keepalived.conf, or the last byte of vip.address)."),
          kConfigFile},
     .columns = {{"config", "keepalived.conf"}}},

    {.name = "keepalived-run",
     .group = Group::internal,
     .description = "Used by the image tandemq-keepalived to write /etc/keepalived/keepalived.conf "
                    "from the broker's settings, and to run keepalived. It exits when the broker "
                    "asks for a restart.",
     .effect = Effect::changes,
     .place = Place::offline,
     .arguments = {kVrrpInterface, kVrrpLocalIp, kVrrpPeerIp,
                   number("router_id", 255,
                          "The virtual_router_id, 1 to 255: the same on both nodes, and unique to "
                          "the pair (default: the last byte of vip.address).")},
     .columns = {{"config", "keepalived.conf"}}},

    {.name = "promote",
     .group = Group::failover,
     .description = "Makes this standby the primary. It is refused while a primary is connected, "
                    "or if acknowledged messages may be missing here; the error shows both log "
                    "positions. Exits with 0 only if this node is the primary.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {flag(
         "force",
         "Promote anyway. Messages missing here are lost. If the old primary still runs, the "
         "messages that it acknowledges are later removed from its log; see 'diverged list'. "
         "Clients that were in a QoS 2 exchange with it can also lose later messages.")},
     .columns = {{"role", "role"},
                 {"node", "node"},
                 {"term", "term", Show::count},
                 {"lsn", "log position", Show::count},
                 {"found", "data before"},
                 {"next", "what to do"}}},

    {.name = "demote",
     .group = Group::failover,
     .description =
         "Makes this primary a standby. A standby that is in sync takes over first, as in "
         "'switchover'. Otherwise clients are disconnected, and there is no primary until "
         "'promote'. A node restored from a backup discards that data and follows its peer.",
     .effect = Effect::configures,
     .place = Place::node,
     .columns = {{"role", "role"},
                 {"node", "node"},
                 {"term", "term", Show::count},
                 {"lsn", "log position", Show::count}}},

    {.name = "switchover",
     .group = Group::failover,
     .description = "Makes the standby the primary without losing a message. Run it on either "
                    "node. Clients reconnect. It is refused unless the standby is in sync. If it "
                    "fails, the old primary keeps serving.",
     .effect = Effect::changes,
     .place = Place::node,
     .arguments = {flag("force", "Switch over even if a client port seems to be blocked.")},
     .columns = kMoveColumns},

    {.name = "fence",
     .group = Group::failover,
     .description = "Powers off the other node with failover.fence_command. It shows that "
                    "command's exit code and output, and exits with 0 only if it succeeded. Roles "
                    "do not change; the standby takes over according to its policy.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {flag("force", "Fence the node even if it is connected and in sync.")},
     .columns = {{"succeeded", "succeeded"}, {"outcome", "outcome"}, {"output", "output"}}},

    {.name = "witness add",
     .group = Group::setup,
     .description =
         "Tests a witness and adds it to this node. Run it as root on the standby, then on "
         "the primary; this causes one switchover. Automatic failover is off in between.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {words("url",
                         "HOST:PORT/NAME of a built-in witness, or each member of an etcd cluster, "
                         "such as http://192.0.2.5:2379."),
                   text("user", "The user name for etcd."),
                   path("password_file", "A file with the password of that user."),
                   path("ca", "The CA certificate for etcd, in PEM."),
                   path("cert", "The client certificate of this node, in PEM."),
                   path("key", "The private key of that certificate, in PEM."), kChangeAlone,
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "witness delete",
     .group = Group::setup,
     .description =
         "Removes the witness from this node, even if it is down. Run it like 'witness add'.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "witness suspend",
     .group = Group::internal,
     .description =
         "Used by 'witness add' and 'witness delete' before the restart: suspends the witness "
         "until both nodes run with it.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = {{"primary_uses_witness", "the primary uses it"}}},

    {.name = "witness request",
     .group = Group::internal,
     .description =
         "Used by 'pair add witness' and 'witness delete --both' on the standby: asks the "
         "primary's machine to change its witness.",
     .effect = Effect::configures,
     .arguments = {text("address", "The new witness.address. Without it, the witness is removed.")},
     .columns = {{"node", "asked"}}},

    {.name = "witness apply",
     .group = Group::internal,
     .description = "Used by tandemq-witness-change.service: makes the change that 'witness "
                    "request' has asked for.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("request", "The file with the request.")},
     .columns = {{"done", "done"}}},

    {.name = "witness init",
     .group = Group::setup,
     .description = "Creates the witness record, or recreates a lost or damaged one. In a new "
                    "pair, this node becomes the primary; otherwise run it on the primary. It is "
                    "refused if a valid record exists.",
     .effect = Effect::configures,
     .place = Place::node,
     .columns = kWitnessColumns},

    {.name = "diverged list",
     .group = Group::failover,
     .description =
         "Lists diverged data, which only one node had when the other took over. This is the "
         "end of its log, or all its data before a full sync. It is kept until you delete it.",
     .effect = Effect::reads,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("all", "Also list records that were never acknowledged.")},
     .columns = {{"name", "NAME"},
                 {"node", "NODE"},
                 {"state", "STATE"},
                 {"contents", "CONTENTS"},
                 {"term", "TERM"},
                 {"first_lsn", "FIRST RECORD"},
                 {"last_lsn", "LAST RECORD"},
                 {"records", "RECORDS", Show::count},
                 {"messages", "MESSAGES", Show::count},
                 {"bytes", "SIZE", Show::bytes},
                 {"first_at", "FROM", Show::time},
                 {"last_at", "UNTIL", Show::time},
                 {"damage", "DAMAGE"}}},

    {.name = "diverged show",
     .group = Group::failover,
     .description = "Shows the messages and other changes in diverged data. For a full copy, it "
                    "shows only the retained messages. Run it on the node that has the data.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {kTailName, flag("messages", "Only the messages.")},
     .columns = {{"lsn", "RECORD"},
                 {"at", "TIME", Show::time},
                 {"type", "TYPE"},
                 {"client", "CLIENT"},
                 {"message", "MESSAGE"},
                 {"topic", "TOPIC"},
                 {"qos", "QOS"},
                 {"retain", "RETAIN"},
                 {"detail", "DETAIL"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "diverged replay",
     .group = Group::failover,
     .description =
         "Delivers the messages in diverged data to the sessions that still waited for them. They "
         "arrive after newer messages. Wills are left out, and Sparkplug nodes are asked for a "
         "rebirth instead. The primary's retained values, users and rules stay, and the "
         "differences are listed. Run it on either node; if it is interrupted, run it again.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::live,
     .arguments = {kOpenTailName},
     .columns = {{"published", "PUBLISHED", Show::count},
                 {"no_subscriber", "TO NO SUBSCRIBER", Show::count},
                 {"skipped", "SKIPPED", Show::count},
                 {"sessions", "RESTORED SESSIONS", Show::count},
                 {"rebirths", "REBIRTHS", Show::count},
                 {"reasons", "REASONS"},
                 {"differences", "DIFFERENCES"}}},

    {.name = "diverged deliver",
     .group = Group::internal,
     .description = "Used by 'diverged replay' to send a page of messages to the primary.",
     .effect = Effect::grants_access,
     .arguments = {text("payload", "The messages."),
                   text("payload_base64", "The same, in base64.")},
     .columns = {{"published", "published", Show::count}}},

    {.name = "diverged dismiss",
     .group = Group::failover,
     .description = "Ends the problem set_aside without a replay. The data are kept.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {kOpenTailName},
     .columns = {{"dismissed", "dismissed", Show::count}}},

    {.name = "diverged delete",
     .group = Group::failover,
     .description = "Deletes diverged data.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {kTailName, kAcceptHarm},
     .columns = {{"deleted", "deleted"}}},
};

constexpr char kPairResponses[] = R"schemas(
witness init: Witness

verify:
  verdict: (equal|different) The result of the comparison.
  first_lsn: integer The position in the log at which the comparison began.
  last_lsn: integer The position in the log at which the comparison ended.
  parts: integer The number of parts that were compared.
  sessions: integer The session id below which sessions were compared.
  local_digest: text The primary's digest, in hexadecimal.
  peer_digest: text The standby's digest, in hexadecimal.
  reason: text What differs. It is empty if nothing does.

promote:
  ...NodeState
  found: text The data that the node had before.
  next?: text What to do next.

demote:
  role: (standby) The node's new role.

switchover:
  from: text The old primary.
  to: text The new primary.
  term, lsn
  took_ms: ms The duration of the switchover.

fence:
  succeeded: boolean Whether failover.fence_command succeeded.
  outcome: text How the command ended.
  output: [text] The lines that the command printed.

vip list:
  address: text The virtual IP address.
  connections: integer The number of MQTT connections to that address.
  from: text Up to ten of the clients' addresses, separated by spaces.

diverged list:
  name: text The name for the other 'diverged' commands.
  node: text The node that has the data.
  state: (kept|unacknowledged|open|replayed|dismissed) Data that are open are a problem.
  contents: (everything|the end of the log) What was set aside.
  term, first_lsn, last_lsn
  records: integer The number of records.
  messages: integer The number of messages.
  bytes: bytes The size of the file.
  first_at?: time The time of the first record.
  last_at: time The time of the last record.
  damage?: text Why a part cannot be read.

diverged show:
  lsn, at
  type: text The kind of change, such as "message" or "subscribed".
  client?, message?, topic?, qos?, retain?, expires_at?
  payload: payload The payload of a message or will.
  due_at?: time When a will is due.
  detail?: text Further details, for people.

diverged replay:
  published: integer The number of messages published.
  no_subscriber: integer The number of those that had no subscriber.
  skipped: integer The number of messages skipped.
  sessions?: integer The number of sessions that were restored on the primary.
  rebirths?: integer The number of Sparkplug edge nodes that were asked for a rebirth.
  reasons?: {integer} What was left out, and how often.
  differences?: [text] The first 50 changes to settings and retained values that stay undone.

diverged dismiss:
  dismissed: integer The number of entries that were dismissed.

diverged delete:
  deleted: text The name of the deleted data.
)schemas";

}  // namespace

TablePart pair_commands() {
  return {kPairCommands, kPairResponses};
}

}  // namespace tandemq::command_table
