// The commands that set up a pair, change it, and move the primary role.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kPairVip =
    word("vip", "The virtual address for the clients, such as 192.0.2.10/24.");
constexpr CommandArgument kPairNode =
    text("node", "The name of this node; without it the name of the host.");
constexpr CommandArgument kChangeAlone =
    flag("alone", "Restart this node although the other one is away. Clients are disconnected.");
constexpr CommandArgument kCheckOnly = flag("dry_run", "Only check the change.");
constexpr CommandArgument kTailName =
    word("name", "The name of the tail, as diverged list shows it.");

constexpr Columns kMoveColumns = {{"from", "led until now"},
                                  {"to", "leads"},
                                  {"term", "term", Show::count},
                                  {"lsn", "log position", Show::count},
                                  {"took_ms", "after", Show::duration}};
constexpr Columns kWitnessColumns = {
    {"available", "available"}, {"age_ms", "last response", Show::duration},
    {"problem", "problem"},     {"term", "term", Show::count},
    {"primary", "primary"},     {"insync", "in sync"},
    {"released", "released"}};

constexpr Command kPairCommands[] = {
    {.name = "drill",
     .group = Group::failover,
     .description =
         "Rehearses a failover: switches over to the standby and back, and connects every 10 "
         "ms meanwhile, as clients do. Run it on the primary. It shows log positions, "
         "sessions and digests before and after, lost records (RPO) and the time without "
         "service (RTO). The exit status is 0 only if everything is as before; otherwise it "
         "says which node leads and what to do.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {text("probe",
                        "Where clients connect, HOST:PORT, several separated by commas; otherwise "
                        "vip.address, or without one the listener of this node and the same port "
                        "of its peer."),
                   text("timeout",
                        "How long each step may take, such as the wait until the pair is in sync "
                        "again: 500ms, 30s, 5m; 5m if it is not given.")},
     .columns = {{"step", "STEP"}, {"item", "ITEM"}, {"value", "VALUE", Show::count}}},

    {.name = "pair create",
     .group = Group::setup,
     .description =
         "Makes this machine the first node of a pair. It shows a code and waits 30 minutes "
         "for 'pair join' on the other machine. Then it checks both machines and configures "
         "them: virtual IP address, encrypted replication, listeners, a certificate, metrics. "
         "If something is wrong, nothing is changed.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {kPairVip, kPairNode},
     .columns = {{"done", "done"}}},

    {.name = "pair join",
     .group = Group::setup,
     .description =
         "Adds this machine to a pair: as the second node after 'pair create', or as a follower at "
         "another site after 'pair add-follower'. It gets the data and the settings of the pair.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("host",
                        "The address that 'pair create' or 'pair add-follower' has shown, or "
                        "another one by which this machine reaches that one."),
                   word("code", "The code that it has shown."), kPairNode,
                   flag("discard",
                        "Delete the sessions and messages that the broker of this machine holds.")},
     .columns = {{"done", "done"}}},

    {.name = "pair replace",
     .group = Group::setup,
     .description =
         "Adds a new machine as the second node after the old one was lost. Works like 'pair "
         "create'.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = {{"done", "done"}}},

    {.name = "pair add-follower",
     .group = Group::setup,
     .description =
         "Adds a third machine at another site, which gets everything that is committed and "
         "leads only after 'promote'. Run it on the primary. It shows a code and waits 30 "
         "minutes for 'pair join' on the third machine, then until that has all data. If "
         "something is wrong, nothing is changed. Clients are not disconnected.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = {{"done", "done"}}},

    {.name = "pair follower-key",
     .group = Group::setup,
     .description =
         "Prints the content of follower.key_file for a follower that is set up by hand. The "
         "key is derived from the secret of the pair, and does not reveal it.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {word(
         "secret_file",
         "The replication.secret_file of the pair, such as /etc/tandemq/pair/secret.")},
     .columns = {{"done", "done"}}},

    {.name = "pair set address",
     .group = Group::setup,
     .description =
         "Changes the address of a node in the settings of this machine, and restarts its "
         "broker as 'restart' does. Run it as root on the node that has the new address, then "
         "on the other one.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("node", "The name of the node that gets the address."),
                   word("address", "Its new address, in a network that the pair uses."),
                   kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "pair set network",
     .group = Group::setup,
     .description =
         "Moves replication to another network; the old one becomes the fallback and the second "
         "path. Run it as root on the standby, then on the primary: that costs one switchover.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("network",
                        "A network in which both machines have an address, such as 10.9.0.0/24."),
                   text("peer",
                        "The address of the other node there, unless it is heartbeat.peer."),
                   kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "pair set gateway",
     .group = Group::setup,
     .description =
         "Sets failover.gateway in the same way. Refused unless each address answers a ping.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {words("address", "One or more addresses that answer pings, or 'none'."),
                   kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "pair leave",
     .group = Group::setup,
     .description =
         "Removes this machine from its pair. The other node keeps the data if both are in "
         "sync. A follower at another site stops following.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = {{"done", "done"}}},

    {.name = "pair plan",
     .group = Group::setup,
     .description = "Prints the files that 'pair create' writes, without the secrets, for Ansible.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {kPairVip, word("self", "The first machine, as NAME=ADDRESS/BITS."),
                   word("peer", "The second one."),
                   text("interface", "The interface of these addresses; eth0 if it is not given."),
                   text("gateway", "A router that answers a ping: failover.gateway.")},
     .columns = {{"done", "done"}}},

    {.name = "site follow",
     .group = Group::setup,
     .description =
         "Makes this node of a pair follow the site that was promoted after a disaster. Run "
         "it as root on both nodes. Their clients are disconnected; data that only they have "
         "are kept as diverged.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("host", "The promoted follower, as HOST or HOST:PORT; the port is 7402."),
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "site switchover",
     .group = Group::setup,
     .description =
         "Moves the service from that site back to the pair, without losing a message. Run it "
         "as root on one node, which becomes the primary, then on the other one.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments =
         {flag("alone", "Take over although the other node of the pair does not respond."),
          flag("handover_only",
               "Only take over, and change no file and no service. For use without systemd."),
          kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "site handover",
     .group = Group::internal,
     .description = "Used by 'site switchover' to take the lead from the promoted follower.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = kMoveColumns},

    {.name = "restart",
     .group = Group::failover,
     .description =
         "Restarts the broker of this machine without an interruption for clients: a standby "
         "at once, a primary after the other node has taken over. If the other node is away, "
         "the broker is not restarted. Upgrades run this command. The exit status is 0 only "
         "if the broker was restarted and the nodes are in sync again.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {text("timeout",
                        "How long to wait for the other node: 30s, 5m; 5m if it is not given.")},
     .columns = {{"done", "done"}}},

    {.name = "vip list",
     .group = Group::setup,
     .description = "Lists the virtual IP addresses of the primary, with the number of client "
                    "connections and up to 10 machines that they come from.",
     .effect = Effect::reads,
     .response = Response::rows,
     .columns = {{"address", "ADDRESS"},
                 {"connections", "CONNECTIONS", Show::count},
                 {"from", "FROM"}}},

    {.name = "vip add",
     .group = Group::setup,
     .description =
         "Adds a virtual IP address on this machine, and restarts its broker as 'restart' does. "
         "Run it as root on the standby, then on the primary: that costs one switchover.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("address",
                        "A free address in the clients' network, such as 192.0.2.20/24."),
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "vip remove",
     .group = Group::setup,
     .description =
         "Removes a virtual IP address in the same way. It is refused while clients use the "
         "address.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("address", "One of the virtual addresses."),
                   flag("force", "Also if clients still use it."), kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "keepalived-config",
     .group = Group::setup,
     .description = "Prints a keepalived.conf for this node, with every line explained, from the "
                    "settings vip.*, node.id and replication.*.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments =
         {text("interface",
               "Where the clients are; otherwise the one in the network of vip.address."),
          text("local_ip", "The address of this node on it."),
          text("peer_ip",
               "That of the other node; otherwise that of replication.peer, if it is in the same "
               "network."),
          number(
              "router_id", 255,
              "virtual_router_id, 1 to 255, the same on both nodes and on no other pair; otherwise "
              "that of the installed keepalived.conf, or the last byte of vip.address."),
          kConfigFile},
     .columns = {{"config", "keepalived.conf"}}},

    {.name = "promote",
     .group = Group::failover,
     .description =
         "Makes this standby the primary and shows which data it has. It is refused while a "
         "primary is connected, or if acknowledged messages may be missing here; the refusal "
         "shows how far both logs go. The exit status is 0 only if this node leads.",
     .effect = Effect::changes,
     .place = Place::node,
     .arguments = {flag(
         "force",
         "Lead nevertheless: what is missing here is lost, and what a primary that is still there "
         "acknowledges is cut off its log later (see diverged list).")},
     .columns = {{"role", "role"},
                 {"node", "node"},
                 {"term", "term", Show::count},
                 {"lsn", "log position", Show::count},
                 {"found", "found before"},
                 {"next", "what to do"}}},

    {.name = "demote",
     .group = Group::failover,
     .description =
         "Makes this primary a standby. If the standby is in sync, it takes over first, as "
         "with switchover. Otherwise no node leads until 'promote', and clients are "
         "disconnected. A node with restored data discards them and follows the other one.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = {{"role", "role"},
                 {"node", "node"},
                 {"term", "term", Show::count},
                 {"lsn", "log position", Show::count}}},

    {.name = "switchover",
     .group = Group::failover,
     .description =
         "Makes the standby the primary, without losing a message. Run it on either node. The "
         "clients reconnect. If no standby is in sync it is refused, with the reason. If it "
         "fails, the primary goes on.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = kMoveColumns},

    {.name = "fence",
     .group = Group::failover,
     .description =
         "Switches the other node off with failover.fence_command, waits for the command, and "
         "shows its exit code and output. The exit status is 0 only if the command succeeded. "
         "It does not change a role; the standby takes over by its policy. While the other "
         "node is connected and in sync, it needs --force.",
     .effect = Effect::changes,
     .place = Place::node,
     .arguments = {flag("force", "Also a node that is connected and in sync.")},
     .columns = {{"succeeded", "succeeded"}, {"outcome", "outcome"}, {"output", "output"}}},

    {.name = "witness show",
     .group = Group::setup,
     .description =
         "Shows what this node knows of the witness: its record has the primary and the nodes "
         "that may lead.",
     .effect = Effect::reads,
     .place = Place::node,
     .columns = kWitnessColumns},

    {.name = "witness add",
     .group = Group::setup,
     .description =
         "Tests an etcd, and makes it the witness. Run it as root on the standby, then on the "
         "primary: that costs one switchover. In between, no node takes over by itself.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {words("url", "Each member of the etcd cluster, such as http://192.0.2.5:2379."),
                   text("user", "The user name for etcd."),
                   path("password_file", "A file with the password of that user."),
                   path("ca", "The authority that signed the certificate of etcd, in PEM."),
                   path("cert", "The client certificate of this node, in PEM."),
                   path("key", "The private key of that certificate, in PEM."), kChangeAlone,
                   kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "witness remove",
     .group = Group::setup,
     .description = "Removes the witness in the same way, also if it no longer answers.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {kChangeAlone, kCheckOnly},
     .columns = {{"done", "done"}}},

    {.name = "witness suspend",
     .group = Group::internal,
     .description =
         "Used by 'witness add' and 'witness remove' before the restart: suspends the witness "
         "until both nodes run with it.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = {{"primary_uses_witness", "the primary uses it"}}},

    {.name = "witness init",
     .group = Group::setup,
     .description =
         "Writes the first record of a new pair that was set up with witness.etcd. This node "
         "will lead. Refused if there is a record.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = kWitnessColumns},

    {.name = "witness repair",
     .group = Group::setup,
     .description =
         "Writes the record again after the witness has lost it, or after it was damaged. Run "
         "it on the node that leads. Refused if there is a record.",
     .effect = Effect::changes,
     .place = Place::node,
     .columns = kWitnessColumns},

    {.name = "diverged list",
     .group = Group::failover,
     .description =
         "Lists data that only this node had when another primary took over: the end of its "
         "log, or all its data before a full sync. They are kept until you delete them.",
     .effect = Effect::reads,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"name", "NAME"},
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
     .description =
         "Shows the messages of such data, and what else is in them; of a full copy only the "
         "retained messages.",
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
         "Publishes the messages of such data again, in order, on this primary. Expired messages "
         "are skipped. If the file is on the other node, copy it to data.dir/diverged here first.",
     .effect = Effect::changes,
     .place = Place::node,
     .response = Response::live,
     .arguments = {kTailName},
     .columns = {{"published", "PUBLISHED", Show::count},
                 {"no_subscriber", "TO NO SUBSCRIBER", Show::count},
                 {"skipped", "SKIPPED", Show::count},
                 {"reasons", "REASONS"}}},

    {.name = "diverged delete",
     .group = Group::failover,
     .description = "Deletes such data.",
     .effect = Effect::changes,
     .place = Place::node,
     .arguments = {kTailName},
     .columns = {{"deleted", "deleted"}}},
};

}  // namespace

std::span<const Command> pair_commands() {
  return kPairCommands;
}

}  // namespace tandemq::command_table
