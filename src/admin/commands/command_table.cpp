#include "admin/commands/acl_commands.hpp"
#include "admin/commands/bridge_commands.hpp"
#include "admin/commands/client_commands.hpp"
#include "admin/commands/command.hpp"
#include "admin/commands/config_commands.hpp"
#include "admin/commands/diverged_commands.hpp"
#include "admin/commands/operator_commands.hpp"
#include "admin/commands/pair_commands.hpp"
#include "admin/commands/passwd_commands.hpp"
#include "admin/commands/store_commands.hpp"
#include "admin/commands/transfer_commands.hpp"

#include <algorithm>

namespace tandemq {
namespace {

using Answer = Command::Answer;
using Effect = Command::Effect;
using Place = Command::Place;
using namespace client_commands;
using namespace config_commands;

constexpr Command kCommands[] = {
    {"status", Answer::record, Effect::shows, kStatusArguments, kStatusColumns,
     "Shows the role of this node, its health, the other node and the problems. --all and --json "
     "show every value: why the node has its role, what it would do if the other node failed "
     "now, and its counters since the start."},
    {"problems", Answer::rows, Effect::shows, kProblemArguments, kProblemColumns,
     "Lists what is wrong with clients, addresses, topics and this node, and what to do, the worst "
     "first. Problems that are over stay in the list. Both nodes of a pair have it."},
    {"events", Answer::rows, Effect::shows, kEventArguments, kEventColumns,
     "Lists the last changes of this node's role, with the reasons, the newest last; also those "
     "before a restart."},
    {"history", Answer::rows, Effect::shows, kHistoryArguments, kHistoryColumns,
     "Lists connections, messages a second, queues, drops, commit times, memory and disk of the "
     "last hours. The broker measures every 10 s and keeps 24 hours; the standby has a copy. "
     "--rows=8640 --minutes=1440 shows every measurement."},
    {"wait", Answer::record, Effect::shows, kWaitArguments, kWaitColumns,
     "Waits until the node has a role, or until the pair is in sync. It also waits for a broker "
     "that is still starting. The exit status is 0, or 1 after the timeout.",
     Place::assisted},
    {"health", Answer::record, Effect::shows, kHealthArguments, kHealthColumns,
     "Shows whether the node serves clients or could take over at once. For scripts and load "
     "balancers: the exit status is 0 for yes, 1 for no, 2 if no broker answers."},
    {"doctor", Answer::rows, Effect::shows, kDoctorArguments, kDoctorColumns,
     "Checks the node, its machine, its configuration, keepalived and the other node. For each "
     "problem it says what to do. If no broker answers, it checks the file that --config names, "
     "or /etc/tandemq/tandemq.conf. Run it as root on both nodes. The exit status is 1 if there "
     "is an error.",
     Place::assisted},
    {"findings",
     Answer::rows,
     Effect::shows,
     {},
     kFindingColumns,
     "Lists what 'doctor' has found last on both machines, the worst first, with what to do. The "
     "package runs 'doctor' every 10 minutes."},
    {"findings take", Answer::record, Effect::changes, kTakeFindingsArguments, kTakenFindings,
     "Used by 'doctor' to store its results for the web console, if root runs it."},
    {"watch",
     Answer::live,
     Effect::shows,
     {},
     kWatchColumns,
     "Shows each second which node leads and how far the other one has followed, until it is "
     "interrupted."},
    {"verify",
     Answer::record,
     Effect::shows,
     {},
     kPairVerifyColumns,
     "Compares the data of both nodes while they run: sessions, subscriptions and queues by "
     "their digests, everything else by its count. The exit status is 0 "
     "if they are equal, 1 if they differ (the standby then gets a full sync), 2 if they could "
     "not be compared."},
    {"console", Answer::record, Effect::admits, kConsoleArguments, kConsoleColumns,
     "Prints a link to the web console. It works once, within 5 minutes. The session lasts 12 "
     "hours, also after a failover, and has the same rights as tandemqctl."},
    {"drill", Answer::rows, Effect::changes, kDrillArguments, kDrillColumns,
     "Rehearses a failover: switches over to the standby and back, and connects every 10 ms "
     "meanwhile, as clients do. Run it on the primary. It shows log positions, sessions and "
     "digests before and after, lost records (RPO) and the time without service (RTO). The exit "
     "status is 0 only if everything is as before; otherwise it says which node leads and what "
     "to do.",
     Place::assisted},
    {"pair create", Answer::record, Effect::changes, kPairCreateArguments, kPairColumns,
     "Makes this machine the first node of a pair. It shows a code and waits 30 minutes for "
     "'pair join' on the other machine. Then it checks both machines and configures them: "
     "virtual IP address, encrypted replication, listeners, a certificate, metrics. If something "
     "is wrong, nothing is changed.",
     Place::assisted},
    {"pair join", Answer::record, Effect::changes, kPairJoinArguments, kPairColumns,
     "Adds this machine to a pair: as the second node after 'pair create', or as a follower at "
     "another site after 'pair add-follower'. It gets the data and the settings of the pair.",
     Place::assisted},
    {"pair replace", Answer::record, Effect::changes, kNone, kPairColumns,
     "Adds a new machine as the second node after the old one was lost. Works like 'pair "
     "create'.",
     Place::assisted},
    {"pair add-follower", Answer::record, Effect::changes, kNone, kPairColumns,
     "Adds a third machine at another site, which gets everything that is committed and leads "
     "only after 'promote'. Run it on the primary. It shows a code and waits 30 minutes for 'pair "
     "join' on the third machine, then until that has all data. If something is wrong, nothing is "
     "changed. Clients are not disconnected.",
     Place::assisted},
    {"pair follower-key", Answer::record, Effect::reveals, kFollowerKeyArguments, kPairColumns,
     "Prints the content of follower.key_file for a follower that is set up by hand. The key is "
     "derived from the secret of the pair, and does not reveal it.",
     Place::assisted},
    {"pair set address", Answer::record, Effect::changes, kSetAddressArguments, kPairColumns,
     "Changes the address of a node in the settings of this machine, and restarts its broker as "
     "'restart' does. Run it as root on the node that has the new address, then on the other one.",
     Place::assisted},
    {"pair set network", Answer::record, Effect::changes, kSetNetworkArguments, kPairColumns,
     "Moves replication to another network; the old one becomes the fallback and the second path. "
     "Run it as root on the standby, then on the primary: that costs one switchover.",
     Place::assisted},
    {"pair set gateway", Answer::record, Effect::changes, kSetGatewayArguments, kPairColumns,
     "Sets failover.gateway in the same way. Refused unless each address answers a ping.",
     Place::assisted},
    {"pair leave", Answer::record, Effect::changes, kNone, kPairColumns,
     "Removes this machine from its pair. The other node keeps the data if both are in sync. A "
     "follower at another site stops following.",
     Place::assisted},
    {"pair plan", Answer::record, Effect::reveals, kPairPlanArguments, kPairColumns,
     "Prints the files that 'pair create' writes, without the secrets, for Ansible.",
     Place::assisted},
    {"site follow", Answer::record, Effect::changes, kSiteFollowArguments, kPairColumns,
     "Makes this node of a pair follow the site that was promoted after a disaster. Run it as root "
     "on both nodes. Their clients are disconnected; data that only they have are kept as "
     "diverged.",
     Place::assisted},
    {"site switchover", Answer::record, Effect::changes, kSiteSwitchoverArguments, kPairColumns,
     "Moves the service from that site back to the pair, without losing a message. Run it as root "
     "on one node, which becomes the primary, then on the other one.",
     Place::assisted},
    {"site handover", Answer::record, Effect::changes, kNone, kMoveColumns,
     "Used by 'site switchover' to take the lead from the promoted follower."},
    {"restart", Answer::record, Effect::changes, kRestartArguments, kPairColumns,
     "Restarts the broker of this machine without an interruption for clients: a standby at "
     "once, a primary after the other node has taken over. If the other node is away, the broker "
     "is not restarted. Upgrades run this command. The exit status is 0 only if the broker was "
     "restarted and the nodes are in sync again.",
     Place::assisted},
    {"vip list",
     Answer::rows,
     Effect::shows,
     {},
     kVipColumns,
     "Lists the virtual IP addresses of the primary, with the number of client connections and up "
     "to 10 machines that they come from."},
    {"vip add", Answer::record, Effect::changes, kVipAddArguments, kPairColumns,
     "Adds a virtual IP address on this machine, and restarts its broker as 'restart' does. Run it "
     "as root on the standby, then on the primary: that costs one switchover.",
     Place::assisted},
    {"vip remove", Answer::record, Effect::changes, kVipRemoveArguments, kPairColumns,
     "Removes a virtual IP address in the same way. It is refused while clients use the address.",
     Place::assisted},
    {"keepalived-config", Answer::record, Effect::reveals, kKeepalivedArguments, kKeepalivedColumns,
     "Prints a keepalived.conf for this node, with every line explained, from the settings "
     "vip.*, node.id and replication.*.",
     Place::assisted},
    {"promote", Answer::record, Effect::changes, kPromoteArguments, kPromoteColumns,
     "Makes this standby the primary and shows which data it has. It is refused while a primary "
     "is connected, or if acknowledged messages may be missing here; the refusal shows how far "
     "both logs go. The exit status is 0 only if this node leads."},
    {"demote",
     Answer::record,
     Effect::changes,
     {},
     kRoleColumns,
     "Makes this primary a standby. If the standby is in sync, it takes over first, as with "
     "switchover. Otherwise no node leads until 'promote', and clients are disconnected. A node "
     "with restored data discards them and follows the other one."},
    {"switchover",
     Answer::record,
     Effect::changes,
     {},
     kMoveColumns,
     "Makes the standby the primary, without losing a message. Run it on either node. The "
     "clients reconnect. If no standby is in sync it is refused, with the reason. If it fails, "
     "the primary goes on."},
    {"fence", Answer::record, Effect::changes, kFenceArguments, kFenceColumns,
     "Switches the other node off with failover.fence_command, waits for the command, and shows "
     "its exit code and output. The exit status is 0 only if the command succeeded. It does not "
     "change a role; the standby takes over by its policy. While the other node is connected and "
     "in sync, it needs --force."},
    {"witness show",
     Answer::record,
     Effect::shows,
     {},
     kWitnessColumns,
     "Shows what this node knows of the witness: its record has the primary and the nodes that "
     "may lead."},
    {"witness add", Answer::record, Effect::changes, kWitnessAddArguments, kPairColumns,
     "Tests an etcd, and makes it the witness. Run it as root on the standby, then on the primary: "
     "that costs one switchover. In between, no node takes over by itself.",
     Place::assisted},
    {"witness remove", Answer::record, Effect::changes, kWitnessRemoveArguments, kPairColumns,
     "Removes the witness in the same way, also if it no longer answers.", Place::assisted},
    {"witness leave", Answer::record, Effect::changes, kNone, kWitnessLeaveColumns,
     "Used by 'witness add' and 'witness remove' before the restart: suspends the witness until "
     "both nodes run with it."},
    {"witness init",
     Answer::record,
     Effect::changes,
     {},
     kWitnessColumns,
     "Writes the first record of a new pair that was set up with witness.etcd. This node will "
     "lead. Refused if there is a record."},
    {"witness repair",
     Answer::record,
     Effect::changes,
     {},
     kWitnessColumns,
     "Writes the record again after the witness has lost it, or after it was damaged. Run it on "
     "the node that leads. Refused if there is a record."},
    {"bridge list",
     Answer::rows,
     Effect::shows,
     {},
     kBridgeColumns,
     "Lists the bridges to other sites: whether each is connected, the last error, and how many "
     "messages wait for the other site. --json also shows refused and dropped messages."},
    {"bridge show", Answer::record, Effect::shows, kBridgeArguments, kBridgeDetails,
     "Shows one bridge: its state and since when, waiting messages and how long they will take, "
     "messages that the other site has refused, and the last error. It measures for a second."},
    // Settings name files whose content is sent to an address, so the console may not change them.
    {"bridge apply", Answer::rows, Effect::admits, kBridgeApplyArguments, kBridgeLines,
     "Puts the bridges of a file in force on both nodes, and shows what has changed. A bridge that "
     "the file lacks is stopped, and keeps its queue."},
    {"bridge settings",
     Answer::rows,
     Effect::reveals,
     {},
     kBridgeLines,
     "Prints the bridges in force, as a file for 'bridge apply'."},
    {"bridge test", Answer::live, Effect::reveals, kBridgeTestArguments, kBridgeTestColumns,
     "Tests the connection to the other site of a bridge, step by step: name, TCP, TLS, login, "
     "limits, subscriptions, round trip. The bridge keeps running, and only --publish sends "
     "messages. The standby tests name, TCP and TLS, too. The exit status is 1 if a step fails."},
    {"bridge pause", Answer::record, Effect::changes, kBridgeArguments, kBridgeDone,
     "Disconnects a bridge until 'bridge resume', also after a restart or a failover. Messages "
     "for the other site wait."},
    {"bridge resume", Answer::record, Effect::changes, kBridgeArguments, kBridgeDone,
     "Connects a bridge that was paused."},
    {"bridge retry", Answer::record, Effect::changes, kBridgeArguments, kBridgeDone,
     "Sends messages again that the other site has refused, after those that wait. 'tandemqctl "
     "queue peek $bridge/NAME/refused' shows these messages, 'sessions delete' deletes them."},
    {"bridge remove", Answer::record, Effect::changes, kBridgeRemoveArguments, kBridgeDone,
     "Deletes a bridge, with its session here and at the other site. Refused while messages wait, "
     "unless --force is given."},
    {"bridge rename-site",
     Answer::record,
     Effect::changes,
     {},
     kBridgeDone,
     "Gives this site a new random name. Run it on a broker whose data directory or machine is a "
     "copy of another one: sites with the same name drop each other's messages."},
    {"diverged list",
     Answer::rows,
     Effect::shows,
     {},
     kTailColumns,
     "Lists data that only this node had when another primary took over: the end of its log, or "
     "all its data before a full sync. They are kept until you delete them."},
    {"diverged show", Answer::rows, Effect::reveals, kShowTailArguments, kTailRowColumns,
     "Shows the messages of such data, and what else is in them; of a full copy only the "
     "retained messages."},
    {"diverged replay", Answer::live, Effect::changes, kTailArguments, kReplayColumns,
     "Publishes the messages of such data again, in order, on this primary. Expired messages are "
     "skipped. If the file is on the other node, copy it to data.dir/diverged here first."},
    {"diverged delete", Answer::record, Effect::changes, kTailArguments, kDeletedTail,
     "Deletes such data."},
    {"find", Answer::rows, Effect::shows, kFindArguments, kFindColumns,
     "Lists clients and topics with a text in their names: clients that are connected or away, "
     "topics with a retained message, and those that 'topics list' counts."},
    {"clients list", Answer::rows, Effect::shows, kClientListArguments, kClientColumns,
     "Lists the connected clients."},
    {"clients show", Answer::record, Effect::shows, kClientArguments, kClientDetails,
     "Shows one connected client."},
    {"clients top", Answer::rows, Effect::shows, kTopArguments, kTopColumns,
     "Lists the busiest clients or topics, measured for one second: messages published and "
     "delivered, bytes of payload, and the share of all messages."},
    {"topics list", Answer::rows, Effect::shows, kBranchArguments, kBranchColumns,
     "Lists the topics directly below a branch, with the messages a second that are published "
     "there and below. Topics without a retained message appear with their next message."},
    {"sparkplug", Answer::rows, Effect::shows, kListArguments, kSparkplugColumns,
     "Lists the hosts, edge nodes and devices of Sparkplug B: their state, the last birth and the "
     "host that received it, the last data, gaps in seq and rebirth requests. After a takeover or "
     "a restart it also says which nodes are still missing."},
    {"clients kick", Answer::record, Effect::changes, kClientArguments, kKicked,
     "Disconnects a client with reason code 0x98 (Administrative action). Its will is published, "
     "and its session stays if it outlives the connection."},
    {"sessions list", Answer::rows, Effect::shows, kSessionsArguments, kSessionColumns,
     "Lists the sessions of clients that are connected or away."},
    {"sessions show", Answer::record, Effect::shows, kClientArguments, kSessionDetails,
     "Shows one session."},
    {"sessions delete", Answer::record, Effect::changes, kClientArguments, kDeletedSession,
     "Deletes a session with its subscriptions and its queue. A connected client is disconnected "
     "first. Waiting messages count as dropped."},
    {"subscriptions list", Answer::rows, Effect::shows, kSubscriptionArguments,
     kSubscriptionColumns,
     "Lists the subscriptions of all sessions, or of one client. A subscription that is not "
     "GRANTED gets no messages until the access rules allow it."},
    {"retained list", Answer::rows, Effect::shows, kRetainedArguments, kRetainedColumns,
     "Lists the retained messages with topics that match the filter."},
    {"retained get", Answer::record, Effect::reveals, kTopicArguments, kMessageDetails,
     "Shows the retained message of a topic."},
    {"retained delete", Answer::record, Effect::changes, kFilterArguments, kDeletedCount,
     "Deletes the retained messages with topics that match the filter, and shows how many there "
     "were."},
    {"queue list", Answer::rows, Effect::shows, kQueueListArguments, kQueueColumns,
     "Lists the clients with waiting messages, the longest queue first: how full it is, and how "
     "long the client has been away."},
    {"queue show", Answer::record, Effect::shows, kClientArguments, kQueueDetails,
     "Shows how many messages wait for a client."},
    {"queue peek", Answer::rows, Effect::reveals, kPeekArguments, kPeekColumns,
     "Shows the messages that are in flight to a client and those that wait, the oldest first, "
     "with the first 1,024 bytes of each payload. They stay in the queue."},
    {"queue purge", Answer::record, Effect::changes, kClientArguments, kPurged,
     "Deletes the messages that wait for a client. They count as dropped. Messages in flight "
     "stay."},
    {"publish", Answer::record, Effect::changes, kPublishArguments, kPublished,
     "Publishes a message. The command ends when the message is as durable as an acknowledged "
     "message of a client."},
    {"subscribe", Answer::live, Effect::reveals, kSubscribeArguments, kSubscribeColumns,
     "Shows messages as they arrive, until you interrupt it. If the terminal is too slow, QoS 0 "
     "messages may be skipped; a line then shows how many."},
    {"drops", Answer::rows, Effect::shows, kDropArguments, kDropColumns,
     "Shows the last messages that were not delivered, with the reason."},
    {"explain", Answer::rows, Effect::reveals, kExplainArguments, kExplainColumns,
     "Shows why a client got its messages or not, or where the messages of a topic go: what was "
     "sent, when and with which packet id, what the client acknowledged, and then in sentences "
     "what is in flight, what waits and why, and what was dropped. It uses the log, the sessions "
     "and the last protocol events, so you need not switch anything on before."},
    {"trace start", Answer::live, Effect::reveals, kTraceArguments, kTraceColumns,
     "Shows the protocol events of a client, a topic or an address as they happen, until you "
     "interrupt or stop it."},
    {"trace stop", Answer::record, Effect::changes, kTraceStopArguments, kStopped,
     "Stops traces in other terminals: all of them, or those of one subject."},
    {"store info", Answer::record, Effect::shows, kInfoArguments, kInfoColumns,
     "Shows the size of log and tables, the records in the log, and the free space on the disk.",
     Place::either},
    {"store verify", Answer::record, Effect::reveals, kVerifyArguments, kVerifyColumns,
     "Checks the store in the data.dir of a broker that is not running: every checksum, every "
     "record and the resulting state. It changes no data. It lists damaged data; the exit status "
     "is then 1.",
     Place::offline},
    {"backup create", Answer::record, Effect::reveals, kBackupArguments, kBackupColumns,
     "Writes the store and /etc/tandemq to one verified tar file while the broker runs. The file "
     "holds keys and password hashes, so its mode is 0600.",
     Place::assisted},
    {"backup schedule", Answer::record, Effect::changes, kScheduleArguments, kScheduleColumns,
     "Makes a backup of this machine now and every night. Old backups are deleted only after a "
     "success. 'problems' shows a night that failed or was missed. Run it on both nodes.",
     Place::assisted},
    {"backup restore", Answer::record, Effect::changes, kRestoreArguments, kRestoreColumns,
     "Restores the messages and the configuration of this machine, and starts the broker. With "
     "--archive it rolls forward to any later moment. If something is wrong, nothing is changed. "
     "In a pair the node then waits: 'promote --force' takes both nodes back to the backup, "
     "'demote' discards it.",
     Place::offline},
    {"backup run",
     Answer::record,
     Effect::changes,
     {},
     kBackupColumns,
     "Used by tandemq-backup.timer to make the scheduled backup.",
     Place::assisted},
    {"backup stream",
     Answer::rows,
     Effect::admits,
     {},
     kBackupStreamColumns,
     "Used by 'backup create' to fetch a verified copy of this node's store."},
    {"export", Answer::rows, Effect::reveals, kExportArguments, kExportColumns,
     "Writes sessions, subscriptions, queued and in-flight messages, retained messages and wills "
     "as lines of JSON. The broker keeps running. Messages that are delivered before their lines "
     "are written are not in the export."},
    {"import", Answer::record, Effect::changes, kImportArguments, kImportColumns,
     "Imports the lines of an export into a running broker. Lines that cannot be imported are "
     "listed with the reason, and the exit status is 1. All lines of a client that is connected, "
     "or has a session already, are refused.",
     Command::Place::assisted},
    {"import mosquitto", Answer::record, Effect::changes, kImportMosquittoArguments, kImportColumns,
     "Moves from Mosquitto 2 to this broker: translates its configuration, lists options without "
     "an equivalent, and imports sessions, subscriptions, queues, retained messages and wills "
     "from its database. Stop Mosquitto before the import, and start the broker after it. If the "
     "broker is running already, connected clients get their waiting messages, too.",
     Command::Place::assisted},
    {"import lines", Answer::record, Effect::changes, kImportLinesArguments, kImportColumns,
     "Used by 'import' to send a part of a file: 1,000 lines or 1 MB at a time."},
    {"acl test", Answer::record, Effect::reveals, kAclTestArguments, kAclTestColumns,
     "Shows whether a client may publish, subscribe or receive, and which rule of auth.acl_file "
     "decides, with its user, group or role."},
    {"passwd set", Answer::record, Effect::changes, kPasswdSetArguments, kPasswdColumns,
     "Adds a user or changes a password. It reads the password from the terminal, or from the "
     "first line of the standard input, and says on which nodes it is in force.",
     Place::assisted},
    {"passwd generate", Answer::rows, Effect::changes, kPasswdGenerateArguments,
     kPasswdGenerateColumns,
     "Adds users with random passwords, and prints the passwords once. Use it for devices: these "
     "passwords cannot be guessed, so they need no slow hash, and thousands of devices can log in "
     "within seconds.",
     Place::assisted},
    {"passwd delete", Answer::record, Effect::changes, kPasswdDeleteArguments, kPasswdColumns,
     "Deletes a user on both nodes, and disconnects its clients.", Place::assisted},
    {"passwd change", Answer::rows, Effect::admits, kPasswdChangeArguments, kReloadColumns,
     "Used by 'passwd set' and 'passwd delete' to send their change."},
    {"passwd list", Answer::rows, Effect::reveals, kPasswdListArguments, kPasswdListColumns,
     "Lists the users and the kinds of their password hashes.", Place::assisted},
    {"config show", Answer::rows, Effect::reveals, kConfigArguments, kConfigColumns,
     "Lists the settings in force."},
    {"config reload", Answer::rows, Effect::changes, kReloadArguments, kReloadColumns,
     "Applies the edits in this node's files to both nodes, and lists what has changed and what "
     "needs a restart. A file that was not edited changes nothing. If a file is wrong, or is an "
     "edit of an outdated copy, nothing is changed and the exit status is 1."},
    {"config diff",
     Answer::rows,
     Effect::reveals,
     {},
     kDiffColumns,
     "Shows how this node's files differ from the version in force, and what a reload would "
     "change. It shows no password hashes and no keys."},
    {"config history", Answer::rows, Effect::reveals, kVersionsArguments, kVersionColumns,
     "Lists the versions of users, access rules, certificates and shared settings, the newest "
     "last. The last 1,000 versions are kept, within 64 MB."},
    {"config rollback", Answer::rows, Effect::admits, kRollbackArguments, kReloadColumns,
     "Commits the content of an earlier version as a new one. Users that were deleted since then "
     "return. At a terminal it shows the changes first, and asks."},
    {"config export", Answer::rows, Effect::reveals, kConfigExportArguments, kReloadColumns,
     "Writes the shared files and settings to a directory, for git and for 'config apply'.",
     Place::assisted},
    {"config apply", Answer::rows, Effect::admits, kConfigApplyArguments, kReloadColumns,
     "Commits the files of a directory as a new version, or reports that nothing has changed. A "
     "file that the directory lacks stays as it is.",
     Place::assisted},
    {"config pull", Answer::rows, Effect::changes, kPullArguments, kReloadColumns,
     "Replaces this node's files with the version in force. An edited file is saved as NAME.old "
     "first. Run it as root. The package does this by itself for files that were not edited.",
     Place::assisted},
    {"config items", Answer::rows, Effect::admits, kItemsArguments, kItemColumns,
     "Used by 'config export' and 'passwd' to read a version."},
    {"config outdated", Answer::rows, Effect::admits, kOutdatedArguments, kItemColumns,
     "Used by 'config pull' to get the files that it has to write."},
    {"config commit", Answer::rows, Effect::admits, kCommitArguments, kReloadColumns,
     "Used by 'config apply', 'tls set', 'passwd generate' and the reload of a standby to send "
     "their changes."},
    {"tls list",
     Answer::rows,
     Effect::shows,
     {},
     kCertificateColumns,
     "Lists the certificates of the TLS listeners with their expiry dates."},
    {"tls issue", Answer::rows, Effect::changes, kTlsIssueArguments, kTlsIssueColumns,
     "Issues the server certificate again from the CA of the pair, with more or other names. "
     "Devices that trust ca.crt need no change. The command keeps the key, leaves certificates of "
     "other CAs alone, and ends with 'config reload'. Run it as root.",
     Place::assisted},
    {"tls set", Answer::rows, Effect::admits, kTlsSetArguments, kReloadColumns,
     "Replaces the certificate of the listeners on both nodes, and that of the console if it uses "
     "the same file. It checks the key, the dates and the chain, and warns of names that the new "
     "certificate lacks. Open connections stay.",
     Place::assisted},
    {"tls reload",
     Answer::rows,
     Effect::changes,
     {},
     kReloadColumns,
     "The same as 'config reload'."},
    {"log level", Answer::record, Effect::changes, kLevelArguments, kLevel,
     "Shows or sets the lowest severity that is logged, until the next start or reload."},
};

// Each node answers these itself: they are about its role, its files or its process, or both nodes
// have the answer. Every other command of a broker runs on the primary.
constexpr std::string_view kAboutOneNode[] = {
    "status",          "problems",        "events",          "history",       "health",
    "findings",        "findings take",   "watch",           "console",       "promote",
    "demote",          "switchover",      "fence",           "witness show",  "witness init",
    "witness repair",  "witness leave",   "bridge settings", "diverged list", "diverged show",
    "diverged replay", "diverged delete", "store info",      "backup stream", "config show",
    "config reload",   "config diff",     "config history",  "config items",  "config outdated",
    "tls list",        "tls reload",      "log level",       "site handover"};

}  // namespace

bool is_for_primary(const Command& command) {
  return is_for_broker(command) &&
         std::ranges::find(kAboutOneNode, command.name) == std::end(kAboutOneNode);
}

std::span<const Command> commands() {
  return kCommands;
}

}  // namespace tandemq
