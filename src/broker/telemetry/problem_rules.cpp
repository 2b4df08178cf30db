#include "broker/telemetry/problem_rules.hpp"

#include <array>

namespace tandemq {
namespace {

using Kind = ProblemKind;

// In the order of ProblemKind.
constexpr std::array<ProblemRule, kProblemKinds> kRules = {{
    {Kind::no_primary, "no_primary", 10, 10s, 10s, kLongDetail, "Serves no clients. {detail}.",
     "{other}."},
    {Kind::disk_full, "disk_full", 1, 1min, 1min, kOfMachine | kUrgent,
     "Its disk is nearly full, so no new messages are stored.",
     "Free some space on the disk of {detail}. 'tandemqctl doctor' shows how much is free."},
    {Kind::store_damaged, "store_damaged", 1, 10s, 10s, kOfMachine | kUrgent | kLongDetail,
     "Its stored data are damaged: {detail}.", "Check the disk (dmesg). {other}."},
    {Kind::unreadable_message, "unreadable_message", 1, 10s, 10s, kNoTrait,
     "One of its messages cannot be read from the disk. The broker retries and drops nothing; "
     "messages waiting: {detail}.",
     "If the node also reports damaged data, follow that advice. Otherwise it has run out of file "
     "descriptors or memory: run 'tandemqctl doctor'."},
    {Kind::disk_stalled, "disk_stalled", 1, 10s, 10s, kOfMachine | kUrgent,
     "Its disk does not complete writes, so this node cannot store or acknowledge messages.",
     "Check the disk of {detail} with 'dmesg', and whether a snapshot has frozen its file system. "
     "The node continues by itself when the disk responds."},
    {Kind::certificate_expired, "certificate_expired", 1, 1min, 1min, kUrgent,
     "The certificate of this listener has expired, so clients refuse to connect.",
     "Install a new certificate with 'tandemqctl tls set CERT KEY', or replace its files and run "
     "'tandemqctl config reload'. If only admin.http uses the files, do the latter."},
    {Kind::tls_file_expired, "tls_file_expired", 1, 1min, 1min, kUrgent, "{detail}.", "{other}."},
    {Kind::handshakes_fail, "handshakes_fail", 1, 1min, 10min, kLongDetail,
     "Most handshakes fail: {detail}.", "{other} 'tandemqctl problems --all' lists the addresses."},
    {Kind::port_blocked, "port_blocked", 1, 10s, 30s, kUrgent | kLongDetail,
     "Clients probably cannot reach {detail} of node {subject}: the other node's probes do not "
     "arrive.",
     "Check the firewall and the network of that node. If the firewall must admit only clients, "
     "set 'failover.probe_ports = false' on either node, and reload."},
    {Kind::vip_conflict, "vip_conflict", 1, 10s, 30s, kUrgent,
     "Another host uses this virtual IP address, so clients may reach it instead of the broker. "
     "Its MAC address is {detail}.",
     "Give that host a different address, and exclude this one from DHCP. If it is the other node, "
     "restart keepalived there."},
    {Kind::no_standby, "no_standby", 10, 10s, 10s, kNoTrait,
     "The other node of the pair is not connected ({detail}).",
     "Start tandemqd there, and check the network between the nodes with 'tandemqctl doctor'."},
    {Kind::standby_behind, "standby_behind", 1, 10s, 30s, kOfStandby,
     "This standby stays behind, so it may be unable to take over: {detail}.",
     "Run 'tandemqctl status' there, and check its log, its disk and the network between the "
     "nodes."},
    {Kind::modes_differ, "modes_differ", 1, 10s, 30s, kOfStandby,
     "Its replication.mode is not '{detail}' as on the primary, so a failover would change how "
     "safe acknowledged messages are.",
     "Set the same replication.mode on both nodes, and run 'tandemqctl restart' on the one that "
     "you changed."},
    {Kind::kubernetes_api, "kubernetes_api", 4, 10s, 10s, kOfMachine | kLogsItself,
     "Kubernetes: {detail}.",
     "A failover may not work until this is resolved. Check the API server, and the pod's service "
     "account and Role."},
    {Kind::relay_failed, "relay_failed", 3, 10s, 10s, kOfMachine | kLongDetail,
     "Cannot pass clients on to the primary, so /health/ready fails here: {detail}.",
     "Fix the cause. Both nodes need the same failover.relay, secret and listener parameters: "
     "'tandemqctl doctor'."},
    {Kind::repaired, "repaired", 1, 1min, 24h, kNoTrait,
     "Is primary without the data that were damaged: {detail}.",
     "See the log and data.dir/quarantine for the missing data, and check the disk."},
    {Kind::resyncing, "resyncing", 1, 10s, 10s, kOfMachine,
     "Has damaged data, and cannot take over. The full sync that replaces them is {detail}.",
     "Keep the other node running, and check the disk of this one."},
    {Kind::duplicate_node, "duplicate_node", 1, 10s, 10s, kOfMachine,
     "Refuses a second machine that claims to be {detail}. One of the two is probably a clone.",
     "Switch off the clone, or disconnect it from the network."},
    {Kind::set_aside, "set_aside", 1, 10s, 10s, kOfMachine | kUrgent,
     "Has set aside data that the other node lacked: {detail}.",
     "See them with 'tandemqctl diverged list'. On either node, run 'tandemqctl diverged replay' "
     "to deliver them late, or 'tandemqctl diverged dismiss'."},
    {Kind::deleted_user, "deleted_user", 1, 10s, 10s, kOfMachine | kUrgent,
     "Has set aside the deletion of users, who can therefore still log in: {detail}.",
     "Delete them again with 'tandemqctl passwd delete', or change their passwords. To keep them "
     "as they are, run 'tandemqctl diverged delete' after the replay."},
    {Kind::possible_loss, "possible_loss", 1, 1min, 24h, kUrgent,
     "Acknowledged messages may have been lost when {detail}.",
     "Check whether your applications miss messages from just before the crash. To prevent this, "
     "set '{other}'."},
    {Kind::unclean_start, "unclean_start", 1, 10s, 10s, kOfMachine | kUrgent,
     "Has started after a crash: {detail}.",
     "Look for the cause in the logs of that machine. This problem ends after an hour, or when you "
     "restart the node."},
    {Kind::clients_missing, "clients_missing", 1, 10s, 10s, kNoTrait,
     "Not back after an outage: {detail}.",
     "'tandemqctl events --kind missing' names them. Check that they reconnect by themselves, and "
     "can reach the broker. If one is gone for good, run 'tandemqctl clients kick' with its id."},
    {Kind::archive_stalled, "archive_stalled", 1, 10s, 10s, kOfMachine | kLongDetail,
     "Its log cannot be archived: {detail}.",
     "Repair store.archive_dir; the node then continues by itself. Until then the log grows, and a "
     "restore cannot reach the present."},
    {Kind::audit_failed, "audit_failed", 1, 10s, 10s, kOfMachine,
     "Its audit trail is incomplete: {detail}.",
     "Repair audit.destination, or the normal log if there is none. The node tries again with each "
     "line."},
    {Kind::timeline_failed, "timeline_failed", 1, 10s, 10s, kOfMachine | kLongDetail,
     "{detail} Its timeline may lack events.",
     "Check the disk and the permissions of data.dir and data.dir/timeline. Messages are not "
     "affected. The node replaces a damaged file by itself."},
    {Kind::no_backup, "no_backup", 1, 10s, 10s, kOfMachine | kLongDetail,
     "Its nightly backup {detail}.",
     "Read 'journalctl -u tandemq-backup' on that node, fix the cause, and run 'systemctl start "
     "tandemq-backup'."},
    {Kind::two_primary_sites, "two_primary_sites", 1, 1min, 1min, kUrgent,
     "Is a second primary, at another site ({detail}): clients of the two sites do not see each "
     "other's "
     "messages.",
     "Run 'tandemqctl site follow HOST' on both nodes of the old site: see "
     "docs/guides/failback.md. After a drill, stop the follower instead."},
    {Kind::slow_commit, "slow_commit", 1, 1min, 2min, kNoTrait,
     "Acknowledgements take {detail}, because {other}.",
     "Check the disk, the load and the network of that machine, and run 'tandemqctl doctor' "
     "there."},
    {Kind::long_step, "long_step", 1, 1min, 2min, kSeenLocally,
     "Served no client for {detail}, because of {other}.",
     "If this recurs, see docs/reference/failures.md for the limit that shortens the operation."},
    {Kind::queue_full, "queue_full", 1, 1min, 1min, kNoTrait, "Its queue is full: {detail}.",
     "Reconnect this client. If it is gone for good, delete its session with these messages: "
     "tandemqctl sessions delete {subject argument}"},
    {Kind::queue_near_limit, "queue_near_limit", 1, 1min, 1min, kWarnsOfLoss,
     "Its queue is filling up: {detail}.",
     "Reconnect this client. If it is gone for good, delete its session with these messages: "
     "tandemqctl sessions delete {subject argument}"},
    {Kind::disk_filling, "disk_filling", 1, 10s, 30s, kOfMachine | kWarnsOfLoss | kTrend,
     "Its disk is filling up: {detail}.",
     "Free some space on the disk of {other}, or look for long queues: tandemqctl clients list "
     "--queues"},
    {Kind::memory_pressure, "memory_pressure", 1, 10s, 10s, kNoTrait,
     "Its memory is short, so {detail}.",
     "Find the clients that publish most ('tandemqctl clients top'), give the process more memory, "
     "or lower limits.max_queued_bytes and limits.message_rate."},
    {Kind::witness_down, "witness_down", 20, 30s, 30s, kLongDetail,
     "Its witness does not work: {detail}.",
     "Repair it before a node fails: tandemqctl status --all"},
    {Kind::needs_standby, "needs_standby", 40, 30s, 30s, kOfStandby,
     "If its standby fails, it {detail}.", "Run 'tandemqctl doctor' on both nodes."},
    {Kind::bridge_down, "bridge_down", 1, 1min, 1min, kLongDetail,
     "This bridge has no working connection to {other}: {detail}.",
     "Run 'tandemqctl bridge test' with its name, and check the remote broker. Meanwhile, messages "
     "are queued here: 'tandemqctl bridge list'."},
    {Kind::bridge_session_lost, "bridge_session_lost", 1, 1min, 1h, kNoTrait,
     "The other site, {detail}, has lost the session of this bridge, and the messages that were "
     "queued there.",
     "Enable persistence on that broker, and check its session expiry and queue limits."},
    {Kind::not_bridged, "not_bridged", 1, 1min, 10min, kNoTrait,
     "This bridge does not carry some messages, such as one to '{other}': {detail}.",
     "Check the access rules and the size limit of the other site, and 'tandemqctl bridge "
     "show --settings'. If 'bridge show' counts kept messages, 'bridge retry' sends them again; "
     "'drops' lists the others."},
    {Kind::sink_stalled, "sink_stalled", 1, 1min, 1min, kLongDetail,
     "This sink cannot pass messages on: {detail}.",
     "Fix the cause; the sink then continues by itself. Meanwhile, messages are queued here: "
     "'tandemqctl clients list --queues'."},
    {Kind::sink_unsubscribed, "sink_unsubscribed", 1, 1min, 1min, kLongDetail,
     "This sink misses messages, because it cannot subscribe to {detail}.",
     "Check the access rules and limits of its user, or the topic filters in its settings. The "
     "sink keeps trying."},
    {Kind::sink_refused_rows, "sink_refused_rows", 1, 1min, 1min, kLongDetail,
     "The database of this sink has refused some messages: {detail}.",
     "See the column 'reason' there, then replay or delete the rows: docs/guides/postgresql.md, "
     "'Refused "
     "rows'."},
    {Kind::sink_not_reading, "sink_not_reading", 1, 1min, 1min, kLongDetail,
     "Records from Kafka wait for this sink: {detail}.",
     "Fix the cause; the sink then continues by itself. Until then the records stay in Kafka, as "
     "long as its retention allows."},
    {Kind::sink_few_replicas, "sink_few_replicas", 1, 1min, 1min, kLongDetail,
     "The failure of one Kafka broker may stop this sink: {detail}.",
     "Add replicas with kafka-reassign-partitions: docs/guides/kafka.md, 'Replicas'."},
    {Kind::sink_fenced, "sink_fenced", 3, 15min, 15min, kLongDetail,
     "Kafka repeatedly fences this sink: {detail}.",
     "Give each pair that writes to this Kafka its own 'site' in kafka.conf. If each has one, "
     "find out why transactions take longer than their timeout."},
    {Kind::sink_clock, "sink_clock", 1, 1min, 2h, kLongDetail,
     "This sink gives records the current time: {detail}.",
     "Check the system clocks; the broker's clock stays ahead after they are set back. The header "
     "tandemq-published has the original time: docs/guides/kafka.md, 'Timestamps'."},
    {Kind::sink_refused_records, "sink_refused_records", 1, 1min, 24h, kLongDetail,
     "Kafka has permanently refused some records from this sink: {detail}.",
     "Read them in the topic that keeps them, and fix the cause: docs/guides/kafka.md, 'Refused "
     "records'."},
    {Kind::sink_skipped, "sink_skipped", 1, 1min, 24h, kLongDetail,
     "This sink has left out messages or records: {detail}.",
     "Read the sink's log, and fix the cause: docs/guides/kafka.md, 'Skipped records'."},
    {Kind::sink_lost_rows, "sink_lost_rows", 1, 1min, 24h, kLongDetail,
     "The database of this sink has lost rows: {detail}.",
     "Unless you have deleted them, copy them from the former database server, and use "
     "synchronous replication: docs/guides/postgresql.md, 'Lost rows'."},
    {Kind::sink_lost_records, "sink_lost_records", 1, 1min, 24h, kLongDetail,
     "Messages from this sink may be missing or repeated: {detail}.",
     "Unless you have deleted the topic, give it three replicas, min.insync.replicas=2 and "
     "unclean.leader.election.enable=false."},
    // A new primary needs a minute to see the backlog again.
    {Kind::sink_backlog, "sink_backlog", 1, 1min, 90s, kLongDetail,
     "Messages wait for this sink, and its queue is not shrinking: {detail}.",
     "Start the sink, or read its log to see why it is slow. If it is gone for good, delete its "
     "session with these messages: tandemqctl sessions delete {subject argument}"},
    {Kind::standby_sink, "standby_sink", 1, 10s, 10s, kOfStandby | kLongDetail,
     "On the standby '{other}', this sink could not work after a failover: {detail}.",
     "Fix the cause on that node; the sink checks again by itself. Its log has the details."},
    {Kind::follower_disconnected, "follower_disconnected", 20, 30s, 30s, kNoTrait,
     "No follower at another site is connected here: {detail}.",
     "Start tandemqd there, and check the network between the sites. If this site were lost now, "
     "any data that the follower has not received would be lost too."},
    {Kind::follower_lagging, "follower_lagging", 20, 30s, 30s, kNoTrait,
     "This follower at another site is behind: it lacks {detail}.",
     "Check the link between the sites, which is too slow for the rate at which clients publish. "
     "Clients are not delayed."},
    {Kind::loop, "loop", 150, 1min, 1min, kOfDevice,
     "Republishes the messages that it receives from '{detail}' to the same topic: a loop, {other} "
     "messages a second.",
     "Make it publish to another topic. In MQTT 5, a subscription with No Local also helps."},
    {Kind::bridge_loop, "bridge_loop", 1, 1min, 10min, kNoTrait,
     "Sends back messages that this site has sent to another site, such as those to '{detail}': "
     "the bridges form a ring, and this one does not use MQTT 5. The returned messages are "
     "dropped.",
     "Remove one bridge of the ring, or configure this one to use MQTT 5: 'bridge_protocol_version "
     "mqttv50' in mosquitto.conf."},
    {Kind::duplicate_site_name, "duplicate_site_name", 1, 1min, 10min, kNoTrait,
     "Its site has the same name as this one, so its messages, such as those to '{detail}', are "
     "dropped: it is this broker, or its data are a copy of ours.",
     "Check the address of the bridge. On a copy, run 'tandemqctl bridge rename-site'."},
    {Kind::invalid_bridge, "invalid_bridge", 1, 10s, 10s, kNoTrait,
     "This bridge does not run, because its stored settings are not valid: {detail}.",
     "Correct its file and run 'tandemqctl config apply --bridges' with it. Meanwhile, messages "
     "are queued here."},
    {Kind::invalid_data, "invalid_data", 1, 1min, 1h, kNoTrait,
     "The stored data held {detail}, which is not allowed. It was removed.",
     "No repair is needed. No client can store this: check where the restored data came from."},
    {Kind::shared_client_id, "shared_client_id", 3, 1min, 5min, kOfDevice | kHidesConnections,
     "Two devices use this client id: {address} and {other}. Each disconnects the other one.",
     "Give one of them a different client id."},
    {Kind::token_keys, "token_keys", 1, 30s, 30s, kNoTrait,
     "Token keys cannot be fetched: {detail}. Tokens with a known key still log in.",
     "Check the identity provider, auth.jwt_issuer, auth.jwt_keys_url and auth.http_ca."},
    {Kind::login_throttled, "login_throttled", 1, 1min, 5min, kOfDevice,
     "Logins from this address are refused for a while, because '{other}' sends wrong passwords.",
     "Correct the password of '{other}'."},
    {Kind::login_failed, "login_failed", 1, 1min, 10min, kOfDevice | kHidesConnections,
     "Cannot log in: {detail}. It connects from {address}.",
     "Correct the credentials on the device. 'tandemqctl passwd set' changes the password in the "
     "broker, but then all devices with that user name need the new one."},
    {Kind::connection_limit, "connection_limit", 1, 1min, 5min, kOfDevice,
     "Was refused: {detail}. It connects from {address}.",
     "Look for connections that are not needed ('tandemqctl clients list'), or raise the limit."},
    {Kind::refused, "refused", 1, 1min, 10min, kOfDevice | kHidesConnections,
     "Was refused: {detail}.", "See its last connections: tandemqctl explain {subject argument}"},
    {Kind::tls_on_plain_port, "tls_on_plain_port", 1, 1min, 10min, kOfDevice,
     "Speaks TLS on port {detail}, which does not use TLS.",
     "Turn off TLS on the device, or set it to {other}."},
    {Kind::plain_on_tls_port, "plain_on_tls_port", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Connects without TLS on port {detail}, which requires TLS.",
     "Turn on TLS on the device, or set it to {other}."},
    {Kind::http_on_mqtt_port, "http_on_mqtt_port", 1, 1min, 10min, kOfDevice,
     "Speaks HTTP or WebSocket on port {detail}, which expects plain MQTT.",
     "Set the client to {other}."},
    {Kind::mqtt_on_http_port, "mqtt_on_http_port", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Speaks plain MQTT on port {detail}, which expects WebSocket.",
     "Turn on WebSocket in the client, or set it to {other}."},
    {Kind::http_flood, "http_flood", 1, 1min, 5min, kSeenLocally | kOfDevice,
     "Opens too many connections to admin.http, so the broker closes the oldest ones.",
     "Stop the program at this address, or block it in the firewall."},
    {Kind::console_login, "console_login", 1, 1min, 10min, kSeenLocally | kOfDevice,
     "Tried to log in to the web console with a wrong password, or a used or expired code.",
     "Reset a password with 'tandemqctl admin set', or run 'tandemqctl console' for a new code. If "
     "the address is unknown, block it in the firewall."},
    {Kind::sign_on_refused, "sign_on_refused", 1, 1min, 10min, kSeenLocally | kOfDevice,
     "Single sign-on to the web console was refused: {detail}.",
     "Correct the proxy or the setting. If the address is unknown, block it in the firewall."},
    {Kind::server_certificate, "server_certificate", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Does not accept the certificate of port {detail} ({other}).",
     "Install the CA certificate on the device; 'tandemqctl tls ca' prints it. 'tandemqctl doctor' "
     "checks the chain and the host names."},
    {Kind::client_certificate, "client_certificate", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Its certificate was refused on port {detail}: {other}.",
     "Install a valid certificate on the device, issued by a CA that the listener trusts."},
    {Kind::unverifiable_client, "unverifiable_client", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Was refused because port {detail} cannot check {other}.",
     "Do not change the device. The listener needs a current certificate of that CA in 'ca', and "
     "its current revocation list in 'crl'. Replace the file, and run 'tandemqctl config reload'."},
    {Kind::tls_mismatch, "tls_mismatch", 1, 1min, 10min, kOfDevice | kOfHandshake,
     "Its TLS settings are incompatible with port {detail}: {other}.",
     "Update the device, or check 'min_version' and 'ciphers' in the URL of the listener. If it "
     "needs an RSA certificate, 'tandemqctl tls issue' adds one from the pair's CA."},
    {Kind::tls_failed, "tls_failed", 3, 1min, 10min, kOfDevice | kOfHandshake,
     "TLS fails on port {detail}: {other}.",
     "Compare the device's host name setting, CA certificate and clock with 'tandemqctl tls "
     "list'."},
    {Kind::unknown_topic_alias, "unknown_topic_alias", 1, 1min, 10min, kOfDevice,
     "Was disconnected for a message that has an unknown Topic Alias and no topic. Paho and "
     "libmosquitto resend such messages after each reconnect.",
     "Include the topic in QoS 1 and 2 messages; for Paho Java, remove offer_topic_aliases from "
     "the listener. Then restart the client without its stored messages."},
    {Kind::closes_in_burst, "closes_in_burst", 3, 5min, 5min, kOfDevice,
     "Repeatedly closes its connection just after its first messages. The MQTT client of lwIP does "
     "this if a topic is split between two TCP segments.",
     "If the device uses lwIP, add 'separate_packets=true' to the listener of port {detail}, and "
     "restart the broker. Otherwise, let it send DISCONNECT before it closes."},
    {Kind::reconnects, "reconnects", 10, 1min, 2min, kOfDevice | kHidesConnections,
     "Reconnects repeatedly. Its last connection ended: {detail}.",
     "See the reasons: tandemqctl explain {subject argument}"},
    {Kind::flapping, "flapping", 5, 15min, 15min, kOfDevice,
     "Keeps reconnecting. Its last connection ended after {other}: {detail}.",
     "See the reasons: tandemqctl explain {subject argument}", 5s},
    {Kind::keep_alive_timeout, "keep_alive_timeout", 1, 1min, 10min, kOfDevice,
     "Was disconnected: it must send something every {detail} s (Keep Alive) and was silent for "
     "{other}.",
     "Check its Keep Alive setting, its power and its network."},
    {Kind::half_open, "half_open", 2, 1h, 1h, kOfDevice,
     "Reconnects from {address} while its old connection is still open: the network cuts "
     "connections without notice.",
     "Set a Keep Alive shorter than the timeout of the router."},
    {Kind::bad_packet, "bad_packet", 1, 1min, 10min, kOfDevice,
     "Violates the MQTT protocol: {detail}.", "Update its software or correct its settings."},
    {Kind::bad_topic, "bad_topic", 1, 1min, 10min, kOfDevice, "Uses the invalid topic '{detail}'.",
     "Do not publish to topics that contain '+' or '#'. In a filter, each wildcard must be a whole "
     "level, and '#' must come last."},
    {Kind::denied, "denied", 1, 1min, 10min, kOfDevice, "Is not allowed to {other} '{detail}'.",
     "See which rule decides: tandemqctl acl test {action} --client={subject word} {detail "
     "argument}"},
    {Kind::sparkplug_host_absent, "sparkplug_host_absent", 10, 1min, 1min, kNoTrait,
     "This Sparkplug host is reported as online, but it has {detail}, so the data of its nodes are "
     "lost.",
     "Start or repair the host. If it is gone for good: tandemqctl retained delete {other "
     "argument}"},
    {Kind::sparkplug_birth_refused, "sparkplug_birth_refused", 1, 1min, 10min, kOfDevice,
     "The birth '{other}' was refused: {detail}.",
     "Correct the access rule or raise the limit, then let the node reconnect."},
    {Kind::sparkplug_birth_unseen, "sparkplug_birth_unseen", 10, 10min, 10min, kOfDevice,
     "No host has received the birth of this Sparkplug node, so hosts cannot use its data.",
     "Start the host, check its subscriptions and access rules, and let it request a rebirth. A "
     "node that knows its primary host waits for it."},
    {Kind::sparkplug_no_birth, "sparkplug_no_birth", 10, 10min, 10min, kOfDevice,
     "This Sparkplug node sends data, but has published no birth on this connection.",
     "Request a rebirth from a host, and correct the node: it must publish NBIRTH after each "
     "reconnect."},
    {Kind::sparkplug_waiting, "sparkplug_waiting", 10, 10min, 10min, kOfDevice,
     "This Sparkplug node waits for a host on '{detail}'. Hosts that are online: {other}.",
     "Start that host, or correct the name of the primary host in the node."},
    {Kind::sparkplug_dropped, "sparkplug_dropped", 1, 1min, 5min, kOfDevice,
     "The broker has dropped messages of this Sparkplug node for '{detail}', which {other} and now "
     "sees a gap in seq.",
     "Check that subscriber: tandemqctl explain {detail argument}"},
    {Kind::sparkplug_duplicate, "sparkplug_duplicate", 3, 1min, 5min, kOfDevice,
     "Two clients publish as this Sparkplug node: '{detail}' and '{other}'.",
     "Give one of them another group or node id."},
    {Kind::sparkplug_will, "sparkplug_will", 1, 1min, 1h, kOfDevice,
     "This Sparkplug node {detail}, so hosts can show it in a wrong state.",
     "Correct its software. Delete a retained birth or death with 'tandemqctl retained delete'."},
    {Kind::sparkplug_gap, "sparkplug_gap", 1, 1min, 5min, kOfDevice,
     "This Sparkplug node sent seq {detail} when {other} was next; the broker dropped nothing.",
     "Check the node's software, and any bridge between the node and this broker."},
    {Kind::sparkplug_rebirths, "sparkplug_rebirths", 12, 1min, 2min, kOfDevice,
     "This Sparkplug node repeatedly publishes its birth or is asked for one.",
     "Look for a host that misses messages, or for reconnects: tandemqctl sparkplug"},
    {Kind::rate_limited, "rate_limited", 1, 1min, 1min, kOfDevice,
     "Publishes too fast and is held back by {detail}.",
     "Raise the limit, or make the device publish less often."},
    {Kind::limit, "limit", 1, 1min, 5min, kOfDevice, "Has reached {detail}.",
     "Raise the limit, or look for the reason: tandemqctl explain {subject argument}"},
    {Kind::unacknowledged, "unacknowledged", 1, 1min, 1min, kOfDevice,
     "Is connected, but has not acknowledged a message for {detail}; {other} messages wait.",
     "Restart the client application."},
    {Kind::pubrel_ignored, "pubrel_ignored", 1, 1min, 10min, kOfDevice,
     "Does not respond to {detail} that the broker sent again after a reconnect; Boost.MQTT5 has "
     "this fault. {other}.",
     "Subscribe with QoS 1, or use another library. To clear these packets, let the client connect "
     "once with Clean Start while its queue is empty, and subscribe again."},
    {Kind::slow_reader, "slow_reader", 1, 1min, 5min, kOfDevice,
     "Reads too slowly and has lost QoS 0 messages, most recently on '{detail}'.",
     "Narrow its subscriptions, or check its network connection."},
    {Kind::too_large, "too_large", 1, 1min, 10min, kOfDevice,
     "Does not get messages on '{detail}', because they are larger than it accepts (Maximum Packet "
     "Size).",
     "Raise this size in the settings of the client, or publish smaller messages."},
    {Kind::device_certificate, "device_certificate", 1, 1min, 1h, kOfDevice,
     "Its certificate {detail}, and after that it cannot connect again.",
     "Install a new certificate on the device. 'tandemqctl --json clients list' gives the dates "
     "of all connected devices."},
    {Kind::orphaned_session, "orphaned_session", 1, 1min, 10min, kOfDevice,
     "Its user '{other}' no longer exists, but its session still queues messages ({detail} so "
     "far).",
     "Add the user again. If the client is gone for good, delete its session with these messages: "
     "tandemqctl sessions delete {subject argument}"},
    {Kind::connections_near_limit, "connections_near_limit", 1, 1min, 1min, kNoTrait,
     "{detail} of {other} possible clients are connected; when the limit is reached, new ones are "
     "refused.",
     "Raise limits.max_connections, or look for unnecessary connections: 'tandemqctl clients "
     "list'."},
    {Kind::certificate_expiring, "certificate_expiring", 1, 1min, 1min, kNoTrait,
     "The certificate of this listener expires in {detail}; then clients refuse to connect.",
     "Install a new certificate with 'tandemqctl tls set CERT KEY', or replace its files and run "
     "'tandemqctl config reload'. If only admin.http uses the files, do the latter."},
    {Kind::tls_file_expiring, "tls_file_expiring", 1, 1min, 1min, kNoTrait, "{detail}.",
     "{other}."},
    {Kind::untrusted_bridge, "untrusted_bridge", 1, 1min, 1h, kOfDevice,
     "Claims to be a bridge, but is not listed in auth.trust. Its messages count as published "
     "here: with several paths between sites they can arrive twice, and retained messages that "
     "cross in transit can be swapped.",
     "If it is the bridge of a site that you trust, add 'auth.trust = bridge {detail}' to the "
     "configuration, and run 'tandemqctl config reload'. An address rule trusts all "
     "clients at that address."},
    {Kind::filter_mismatch, "filter_mismatch", 1, 1min, 10min, kOfDevice,
     "Does not get '{detail}': its subscription '{other}.",
     "Correct the subscription, or the topic in the device that publishes it."},
    {Kind::publisher_blocked, "publisher_blocked", 1, 1min, 1min, kEffect,
     "Cannot publish to '{detail}', because the queue of '{other}' is full.",
     "See why that client receives no messages: tandemqctl explain {other argument}"},
    {Kind::standby_not_ready, "standby_not_ready", 1, 10s, 10s, kOfStandby | kLongDetail,
     "Could not take over: {detail}.", "{other}."},
    {Kind::unreachable, "unreachable", 1, 10s, 10s, kUrgent | kLongDetail,
     "Is primary, but clients cannot reach it: {detail}.",
     "Run 'tandemqctl doctor' on both nodes."},
    {Kind::vip_unchecked, "vip_unchecked", 1, 10s, 10s, kLongDetail,
     "Cannot tell where the virtual IP leads, and probably could not move it: {detail}.",
     "Check the credentials that vip.command uses, and whether the cloud's API responds. The log "
     "of this node has the output of the command."},
    {Kind::keepalived_stuck, "keepalived_stuck", 2, 10s, 10s, kNoTrait,
     "Could not hand over the virtual IP: {detail}.",
     "If this persists, restart keepalived and run 'tandemqctl doctor' on that node."},
    {Kind::no_heartbeats, "no_heartbeats", 5, 10s, 10s, kOfStandby,
     "Gets no replies to its UDP heartbeats ({detail}), so packet loss or a single broken cable "
     "can cause a failover.",
     "Open that UDP port in the firewalls of both nodes, and check the cable and the addresses."},
    {Kind::config_refused, "config_refused", 1, 10s, 10s, kOfMachine | kLogsItself,
     "Its configuration was refused ({detail}).",
     "Run 'tandemqctl config reload' on that node to see the full error."},
    {Kind::alert_failed, "alert_failed", 1, 10s, 10s, kOfMachine | kLongDetail | kLogsItself,
     "Cannot deliver alerts ({detail}).",
     "Check that server and the alert.* settings, then run 'tandemqctl alert test' on that node."},
    // The peer reports every 10 s, so 24 observations in a row rest on at least two reports.
    {Kind::vip_on_standby, "vip_on_standby", 24, 30s, 30s, kOfStandby,
     "Has the virtual IP address {detail}, but is not the primary.", "Restart keepalived there."},
    {Kind::settings_differ, "settings_differ", 24, 30s, 30s, kOfStandby,
     "These settings, or the files that they name, differ from the primary's: {detail}.",
     "Make them the same in the files of both nodes."},
    {Kind::clocks_differ, "clocks_differ", 24, 30s, 30s, kOfStandby,
     "Its clock is {detail} the primary's.",
     "Set both with NTP (chrony), then restart tandemqd on the node whose clock was wrong."},
    {Kind::versions_differ, "versions_differ", 24, 30s, 30s, kOfStandby,
     "Runs version {detail}, unlike the primary.", "Upgrade the older node."},
    {Kind::standby_bridge, "standby_bridge", 1, 10s, 10s, kOfStandby | kLongDetail,
     "After a failover, a bridge would not work: {detail}.", "Run 'tandemqctl bridge test NAME'."},
    {Kind::slow_disk, "slow_disk", 1, 10s, 30s, kOfMachine | kTrend, "Its disk is slow: {detail}.",
     "Look for other programs that use the disk of {other}, or move it to a faster one."},
    {Kind::slow_logins, "slow_logins", 10, 10s, 10s, kNoTrait,
     "Logins wait {detail} for a password check.",
     "This is normal just after a power cut. Otherwise, look for failed logins or add processors."},
    {Kind::subscription_memory, "subscription_memory", 1, 10s, 10s, kNoTrait,
     "Subscriptions take {detail}, which is over a fifth of memory.max_bytes.",
     "Delete unused sessions, or lower limits.max_subscriptions."},
    {Kind::doctor, "doctor", 1, 10s, 30s, kLongDetail,
     "A check of its machine has found: {detail}.",
     "When this is corrected, run {other} on that node."},
}};

constexpr bool is_in_order() {
  for (std::size_t i = 0; i < kRules.size(); ++i)
    if (kRules[i].kind != static_cast<Kind>(i)) return false;
  return true;
}
static_assert(is_in_order());

}  // namespace

const ProblemRule& rule_of(ProblemKind kind) {
  return kRules[static_cast<std::size_t>(kind)];
}

bool has_trait(ProblemKind kind, ProblemTrait trait) {
  return kind < Kind::count && (rule_of(kind).traits & trait) != 0;
}

ProblemKind warned_of(ProblemKind kind) {
  if (kind == Kind::queue_near_limit) return Kind::queue_full;
  if (kind == Kind::disk_filling) return Kind::disk_full;
  if (kind == Kind::certificate_expiring) return Kind::certificate_expired;
  return kind == Kind::tls_file_expiring ? Kind::tls_file_expired : Kind::count;
}

ProblemKind problem_kind_of(std::string_view name) {
  for (const ProblemRule& rule : kRules)
    if (rule.name == name) return rule.kind;
  return Kind::count;
}

}  // namespace tandemq
