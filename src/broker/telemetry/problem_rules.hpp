// The table of problems says for each kind how often it must be observed to count, when it is
// resolved, and which text the operator reads. Each kind is one row in TANDEMQ_PROBLEMS.
// Constants and pure functions; any thread.
#pragma once

#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace tandemq {

// The properties that decide how the log, the alerts, the timeline and the console treat a kind.
enum ProblemTrait : unsigned {
  kNoTrait = 0,
  kOfMachine = 1U << 0U,    // See is_about_machine().
  kSeenLocally = 1U << 1U,  // A standby observes the problem too, and records its start.
  kOfStandby = 1U << 2U,    // The problem also ends when the standby leaves or takes over.
  kOfDevice = 1U << 3U,     // One device, or a stranger, can cause the problem; alerts count them.
  kOfHandshake = 1U << 4U,  // An address's handshake has failed. The detail is the port.
  kUrgent = 1U << 5U,       // The problem stops the service or endangers the data.
  kWarnsOfLoss = 1U << 6U,  // A loss may be only minutes away.
  kTrend = 1U << 7U,        // A node needs ten minutes to find the problem.
  kLongDetail = 1U << 8U,   // The details may name files, and may end with advice.
  // The log gets one line a minute instead of one for each connection of the client.
  kHidesConnections = 1U << 9U,
  kEffect = 1U << 10U,      // Another problem is the cause. Not logged, and only listed on request.
  kLogsItself = 1U << 11U,  // The detecting code logs each cause, so the problem adds no line.
  kOfClient = 1U << 12U,  // The subject can be a client id, which the console links to its device.
  kSevere = 1U << 13U,    // The problem endangers all clients, so the console shows it in red.
};

// The kinds, in the order in which `problems` lists them. See ProblemRule for the columns:
//   KIND(name, times, within, resolved_after, traits, finding, remedy[, spacing])
// A comment names the subject, unless that is simply a client id or, with kOfMachine, a node.
#define TANDEMQ_PROBLEMS(KIND)                                                                     \
  /* A node that is not primary and sees no primary. */                                            \
  KIND(no_primary, 10, 10s, 10s, kLongDetail | kSevere, "Serves no clients. {detail}.",            \
       "{other}.")                                                                                 \
  KIND(disk_full, 1, 1min, 1min, kOfMachine | kUrgent | kSevere,                                   \
       "Its disk is nearly full, so no new messages are stored.",                                  \
       "Free some space on the disk of {detail}. 'tandemqctl doctor' shows how much is free.")     \
  KIND(store_damaged, 1, 10s, 10s, kOfMachine | kUrgent | kLongDetail | kSevere,                   \
       "Its stored data are damaged: {detail}.", "Check the disk (dmesg). {other}.")               \
  KIND(unreadable_message, 1, 10s, 10s, kNoTrait,                                                  \
       "One of its messages cannot be read from the disk. The broker retries and drops nothing; "  \
       "messages waiting: {detail}.",                                                              \
       "If the node also reports damaged data, follow that advice. Otherwise it has run out of "   \
       "file descriptors or memory: run 'tandemqctl doctor'.")                                     \
  KIND(disk_stalled, 1, 10s, 10s, kOfMachine | kUrgent | kSevere,                                  \
       "Its disk does not complete writes, so this node cannot store or acknowledge messages.",    \
       "Check the disk of {detail} with 'dmesg', and whether a snapshot has frozen its file "      \
       "system. The node continues by itself when the disk responds.")                             \
  /* A listener. */                                                                                \
  KIND(certificate_expired, 1, 1min, 1min, kUrgent | kSevere,                                      \
       "The certificate of this listener has expired, so clients refuse to connect.",              \
       "Install a new certificate with 'tandemqctl tls set CERT KEY', or replace its files and "   \
       "run 'tandemqctl config reload'. If only admin.http uses the files, do the latter.")        \
  /* Any other certificate, or a revocation list; see Expiry::name. */                             \
  KIND(tls_file_expired, 1, 1min, 1min, kUrgent | kSevere, "{detail}.", "{other}.")                \
  /* The port of a listener, see port_subject(). */                                                \
  KIND(handshakes_fail, 1, 1min, 10min, kLongDetail, "Most handshakes fail: {detail}.",            \
       "{other} 'tandemqctl problems --all' lists the addresses.")                                 \
  /* A node with a client port that the other node cannot reach. */                                \
  KIND(port_blocked, 1, 10s, 30s, kUrgent | kLongDetail | kSevere,                                 \
       "Clients probably cannot reach {detail} of node {subject}: the other node's probes do "     \
       "not arrive.",                                                                              \
       "Check the firewall and the network of that node. If the firewall must admit only "         \
       "clients, set 'failover.probe_ports = false' on either node, and reload.")                  \
  /* A virtual IP address that another host uses too. */                                           \
  KIND(vip_conflict, 1, 10s, 30s, kUrgent | kSevere,                                               \
       "Another host uses this virtual IP address, so clients may reach it instead of the "        \
       "broker. Its MAC address is {detail}.",                                                     \
       "Give that host a different address, and exclude this one from DHCP. If it is the other "   \
       "node, restart keepalived there.")                                                          \
  /* The other node of the pair. */                                                                \
  KIND(no_standby, 10, 10s, 10s, kSevere,                                                          \
       "The other node of the pair is not connected ({detail}).",                                  \
       "Start tandemqd there, and check the network between the nodes with 'tandemqctl doctor'.")  \
  /* A standby that connects, but does not get or stay in sync. */                                 \
  KIND(standby_behind, 1, 10s, 30s, kOfStandby | kSevere,                                          \
       "This standby stays behind, so it may be unable to take over: {detail}.",                   \
       "Run 'tandemqctl status' there, and check its log, its disk and the network between the "   \
       "nodes.")                                                                                   \
  /* A standby whose replication.mode is not that of its primary. */                               \
  KIND(modes_differ, 1, 10s, 30s, kOfStandby,                                                      \
       "Its replication.mode is not '{detail}' as on the primary, so a failover would change "     \
       "how safe acknowledged messages are.",                                                      \
       "Set the same replication.mode on both nodes, and run 'tandemqctl restart' on the one "     \
       "that you changed.")                                                                        \
  /* A node whose requests for the Lease or the Service fail. */                                   \
  KIND(kubernetes_api, 4, 10s, 10s, kOfMachine | kLogsItself, "Kubernetes: {detail}.",             \
       "A failover may not work until this is resolved. Check the API server, and the pod's "      \
       "service account and Role.")                                                                \
  /* A standby that cannot pass its clients on. */                                                 \
  KIND(relay_failed, 3, 10s, 10s, kOfMachine | kLongDetail,                                        \
       "Cannot pass clients on to the primary, so /health/ready fails here: {detail}.",            \
       "Fix the cause. Both nodes need the same failover.relay, secret and listener parameters: "  \
       "'tandemqctl doctor'.")                                                                     \
  /* A primary whose data lack a damaged part. */                                                  \
  KIND(repaired, 1, 1min, 24h, kNoTrait,                                                           \
       "Is primary without the data that were damaged: {detail}.",                                 \
       "See the log and data.dir/quarantine for the missing data, and check the disk.")            \
  /* A damaged node that is not primary. */                                                        \
  KIND(resyncing, 1, 10s, 10s, kOfMachine,                                                         \
       "Has damaged data, and cannot take over. The full sync that replaces them is {detail}.",    \
       "Keep the other node running, and check the disk of this one.")                             \
  /* A node that refuses a clone of its peer or of a follower. */                                  \
  KIND(duplicate_node, 1, 10s, 10s, kOfMachine,                                                    \
       "Refuses a second machine that claims to be {detail}. One of the two is probably a clone.", \
       "Switch off the clone, or disconnect it from the network.")                                 \
  /* A node whose diverged data are neither replayed nor dismissed. */                             \
  KIND(set_aside, 1, 10s, 10s, kOfMachine | kUrgent | kSevere,                                     \
       "Has set aside data that the other node lacked: {detail}.",                                 \
       "See them with 'tandemqctl diverged list'. On either node, run 'tandemqctl diverged "       \
       "replay' to deliver them late, or 'tandemqctl diverged dismiss'. Even after a replay, "     \
       "clients that were in a QoS 2 exchange can lose messages: see docs/guides/runbook.md.")     \
  /* A node whose diverged data delete a user that still exists. */                                \
  KIND(deleted_user, 1, 10s, 10s, kOfMachine | kUrgent,                                            \
       "Has set aside the deletion of users, who can therefore still log in: {detail}.",           \
       "Delete them again with 'tandemqctl passwd delete', or change their passwords. To keep "    \
       "them as they are, run 'tandemqctl diverged delete' after the replay.")                     \
  /* The primary, after a crash of all machines that had unsynced records. */                      \
  KIND(possible_loss, 1, 1min, 24h, kUrgent,                                                       \
       "Acknowledged messages may have been lost when {detail}.",                                  \
       "Check whether your applications miss messages from just before the crash. To prevent "     \
       "this, set '{other}'.")                                                                     \
  /* A node whose previous process did not stop in order. */                                       \
  KIND(unclean_start, 1, 10s, 10s, kOfMachine | kUrgent, "Has started after a crash: {detail}.",   \
       "Look for the cause in the logs of that machine. This problem ends after an hour, or "      \
       "when you restart the node.")                                                               \
  /* Always "clients": those that have not returned after an outage. */                            \
  KIND(clients_missing, 1, 10s, 10s, kSevere, "Not back after an outage: {detail}.",               \
       "'tandemqctl events --kind missing' names them. Check that they reconnect by themselves, "  \
       "and can reach the broker. If one is gone for good, run 'tandemqctl clients kick' with "    \
       "its id.")                                                                                  \
  KIND(archive_stalled, 1, 10s, 10s, kOfMachine | kLongDetail,                                     \
       "Its log cannot be archived: {detail}.",                                                    \
       "Repair store.archive_dir; the node then continues by itself. Until then the log grows, "   \
       "and a restore cannot reach the present.")                                                  \
  KIND(audit_failed, 1, 10s, 10s, kOfMachine, "Its audit trail is incomplete: {detail}.",          \
       "Repair audit.destination, or the normal log if there is none. The node tries again with "  \
       "each line.")                                                                               \
  KIND(timeline_failed, 1, 10s, 10s, kOfMachine | kLongDetail,                                     \
       "{detail} Its timeline may lack events.",                                                   \
       "Check the disk and the permissions of data.dir and data.dir/timeline. Messages are not "   \
       "affected. The node replaces a damaged file by itself.")                                    \
  /* A node whose scheduled backup has failed or is overdue. */                                    \
  KIND(no_backup, 1, 10s, 10s, kOfMachine | kLongDetail, "Its nightly backup {detail}.",           \
       "Read 'journalctl -u tandemq-backup' on that node, fix the cause, and run 'systemctl "      \
       "start tandemq-backup'.")                                                                   \
  /* A node that is primary at another site. */                                                    \
  KIND(two_primary_sites, 1, 1min, 1min, kUrgent | kSevere,                                        \
       "Is a second primary, at another site ({detail}): clients of the two sites do not see "     \
       "each other's messages.",                                                                   \
       "Run 'tandemqctl site follow HOST' on both nodes of the old site: see "                     \
       "docs/guides/follower.md. After a drill, stop the follower instead.")                       \
  /* A node. */                                                                                    \
  KIND(slow_commit, 1, 1min, 2min, kNoTrait, "Acknowledgements take {detail}, because {other}.",   \
       "Check the disk, the load and the network of that machine, and run 'tandemqctl doctor' "    \
       "there.")                                                                                   \
  /* A node. */                                                                                    \
  KIND(long_step, 1, 1min, 2min, kSeenLocally,                                                     \
       "Served no client for {detail}, because of {other}.",                                       \
       "If this recurs, see docs/reference/failures.md for the limit that shortens the "           \
       "operation.")                                                                               \
  /* The client that does not fetch its messages, as for the next kind. */                         \
  KIND(queue_full, 1, 1min, 1min, kOfClient, "Its queue is full: {detail}.",                       \
       "Reconnect this client. If it is gone for good, delete its session with these messages: "   \
       "tandemqctl sessions delete {subject argument}")                                            \
  KIND(queue_near_limit, 1, 1min, 1min, kOfClient | kWarnsOfLoss,                                  \
       "Its queue is filling up: {detail}.",                                                       \
       "Reconnect this client. If it is gone for good, delete its session with these messages: "   \
       "tandemqctl sessions delete {subject argument}")                                            \
  KIND(disk_filling, 1, 10s, 30s, kOfMachine | kWarnsOfLoss | kTrend | kSevere,                    \
       "Its disk is filling up: {detail}.",                                                        \
       "Free some space on the disk of {other}, or look for long queues: tandemqctl clients "      \
       "list --queues")                                                                            \
  /* A node. */                                                                                    \
  KIND(memory_pressure, 1, 10s, 10s, kNoTrait, "Its memory is short, so {detail}.",                \
       "Find the clients that publish most ('tandemqctl clients top'), give the process more "     \
       "memory, or lower limits.max_queued_bytes and limits.message_rate.")                        \
  /* A primary. */                                                                                 \
  KIND(witness_down, 20, 30s, 30s, kLongDetail, "Its witness does not work: {detail}.",            \
       "Repair it before a node fails: tandemqctl status --all")                                   \
  /* A primary that would stop if its standby failed. */                                           \
  KIND(needs_standby, 40, 30s, 30s, kOfStandby, "If its standby fails, it {detail}.",              \
       "Run 'tandemqctl doctor' on both nodes.")                                                   \
  /* The client id of a bridge of this broker, as for the next two kinds. */                       \
  KIND(bridge_down, 1, 1min, 1min, kLongDetail,                                                    \
       "This bridge has no working connection to {other}: {detail}.",                              \
       "Run 'tandemqctl bridge test' with its name, and check the remote broker. Meanwhile, "      \
       "messages are queued here: 'tandemqctl bridge list'.")                                      \
  KIND(bridge_session_lost, 1, 1min, 1h, kNoTrait,                                                 \
       "The other site, {detail}, has lost the session of this bridge, and the messages that "     \
       "were queued there.",                                                                       \
       "Enable persistence on that broker, and check its session expiry and queue limits.")        \
  KIND(not_bridged, 1, 1min, 10min, kNoTrait,                                                      \
       "This bridge does not carry some messages, such as one to '{other}': {detail}.",            \
       "Check the access rules and the size limit of the other site, and 'tandemqctl bridge "      \
       "show --settings'. If 'bridge show' counts kept messages, 'bridge retry' sends them "       \
       "again; 'drops' lists the others.")                                                         \
  /* A sink reports the kinds up to sink_lost_records itself (mqtt/identity.hpp). */               \
  KIND(sink_stalled, 1, 1min, 1min, kOfClient | kLongDetail,                                       \
       "This sink cannot pass messages on: {detail}.",                                             \
       "Fix the cause; the sink then continues by itself. Meanwhile, messages are queued here: "   \
       "'tandemqctl clients list --queues'.")                                                      \
  KIND(sink_unsubscribed, 1, 1min, 1min, kOfClient | kLongDetail,                                  \
       "This sink misses messages, because it cannot subscribe to {detail}.",                      \
       "Check the access rules and limits of its user, or the topic filters in its settings. "     \
       "The sink keeps trying.")                                                                   \
  KIND(sink_refused_rows, 1, 1min, 1min, kOfClient | kLongDetail,                                  \
       "The database of this sink has refused some messages: {detail}.",                           \
       "See the column 'reason' there, then replay or delete the rows: "                           \
       "docs/guides/postgresql.md, 'Refused rows'.")                                               \
  KIND(sink_not_reading, 1, 1min, 1min, kOfClient | kLongDetail,                                   \
       "Records from Kafka wait for this sink: {detail}.",                                         \
       "Fix the cause; the sink then continues by itself. Until then the records stay in Kafka, "  \
       "as long as its retention allows.")                                                         \
  KIND(sink_few_replicas, 1, 1min, 1min, kOfClient | kLongDetail,                                  \
       "The failure of one Kafka broker may stop this sink: {detail}.",                            \
       "Add replicas with kafka-reassign-partitions: docs/guides/kafka.md, 'Replicas'.")           \
  KIND(sink_fenced, 3, 15min, 15min, kOfClient | kLongDetail,                                      \
       "Kafka repeatedly fences this sink: {detail}.",                                             \
       "Give each pair that writes to this Kafka its own 'site' in kafka.conf. If each has one, "  \
       "find out why transactions take longer than their timeout.")                                \
  KIND(sink_clock, 1, 1min, 2h, kOfClient | kLongDetail,                                           \
       "This sink gives records the current time: {detail}.",                                      \
       "Check the system clocks; the broker's clock stays ahead after they are set back. The "     \
       "header tandemq-published has the original time: docs/guides/kafka.md, 'Timestamps'.")      \
  KIND(sink_refused_records, 1, 1min, 24h, kOfClient | kLongDetail,                                \
       "Kafka has permanently refused some records from this sink: {detail}.",                     \
       "Read them in the topic that keeps them, and fix the cause: docs/guides/kafka.md, "         \
       "'Refused records'.")                                                                       \
  KIND(sink_skipped, 1, 1min, 24h, kOfClient | kLongDetail,                                        \
       "This sink has left out messages or records: {detail}.",                                    \
       "Read the sink's log, and fix the cause: docs/guides/kafka.md, 'Skipped records'.")         \
  KIND(sink_lost_rows, 1, 1min, 24h, kOfClient | kLongDetail,                                      \
       "The database of this sink has lost rows: {detail}.",                                       \
       "Unless you have deleted them, copy them from the former database server, and use "         \
       "synchronous replication: docs/guides/postgresql.md, 'Lost rows'.")                         \
  KIND(sink_lost_records, 1, 1min, 24h, kOfClient | kLongDetail,                                   \
       "Messages from this sink may be missing or repeated: {detail}.",                            \
       "Unless you have deleted the topic, give it three replicas, min.insync.replicas=2 and "     \
       "unclean.leader.election.enable=false.")                                                    \
  /* A sink whose queue is old and does not shrink. A new primary needs a minute to see that. */   \
  KIND(sink_backlog, 1, 1min, 90s, kOfClient | kLongDetail,                                        \
       "Messages wait for this sink, and its queue is not shrinking: {detail}.",                   \
       "Start the sink, or read its log to see why it is slow. If it is gone for good, delete "    \
       "its session with these messages: tandemqctl sessions delete {subject argument}")           \
  /* The client id of a sink beside a standby, which `other` names. */                             \
  KIND(standby_sink, 1, 10s, 10s, kOfStandby | kLongDetail,                                        \
       "On the standby '{other}', this sink could not work after a failover: {detail}.",           \
       "Fix the cause on that node; the sink checks again by itself. Its log has the details.")    \
  /* A follower at another site, or follower.listen, as for the next kind. */                      \
  KIND(follower_disconnected, 20, 30s, 30s, kNoTrait,                                              \
       "No follower at another site is connected here: {detail}.",                                 \
       "Start tandemqd there, and check the network between the sites. If this site were lost "    \
       "now, any data that the follower has not received would be lost too.")                      \
  KIND(follower_lagging, 20, 30s, 30s, kNoTrait,                                                   \
       "This follower at another site is behind: it lacks {detail}.",                              \
       "Check the link between the sites, which is too slow for the rate at which clients "        \
       "publish. Clients are not delayed.")                                                        \
  KIND(loop, 150, 1min, 1min, kOfClient | kOfDevice,                                               \
       "Republishes the messages that it receives from '{detail}' to the same topic: a loop, "     \
       "{other} messages a second.",                                                               \
       "Make it publish to another topic. In MQTT 5, a subscription with No Local also helps.")    \
  /* The client id of a bridge, as for the next two kinds. */                                      \
  KIND(bridge_loop, 1, 1min, 10min, kNoTrait,                                                      \
       "Sends back messages that this site has sent to another site, such as those to "            \
       "'{detail}': the bridges form a ring, and this one does not use MQTT 5. The returned "      \
       "messages are dropped.",                                                                    \
       "Remove one bridge of the ring, or configure this one to use MQTT 5: "                      \
       "'bridge_protocol_version mqttv50' in mosquitto.conf.")                                     \
  KIND(duplicate_site_name, 1, 1min, 10min, kNoTrait,                                              \
       "Its site has the same name as this one, so its messages, such as those to '{detail}', "    \
       "are dropped: it is this broker, or its data are a copy of ours.",                          \
       "Check the address of the bridge. On a copy, run 'tandemqctl bridge rename-site'.")         \
  KIND(invalid_bridge, 1, 10s, 10s, kNoTrait,                                                      \
       "This bridge does not run, because its stored settings are not valid: {detail}.",           \
       "Correct its file and run 'tandemqctl config apply --bridges' with it. Meanwhile, "         \
       "messages are queued here.")                                                                \
  /* A topic or a client id. */                                                                    \
  KIND(invalid_data, 1, 1min, 1h, kNoTrait,                                                        \
       "The stored data held {detail}, which is not allowed. It was removed.",                     \
       "No repair is needed. No client can store this: check where the restored data came from.")  \
  KIND(shared_client_id, 3, 1min, 5min, kOfClient | kOfDevice | kHidesConnections,                 \
       "Two devices use this client id: {address} and {other}. Each disconnects the other one.",   \
       "Give one of them a different client id.")                                                  \
  /* Always "provider": the identity provider whose keys cannot be fetched. */                     \
  KIND(token_keys, 1, 30s, 30s, kNoTrait,                                                          \
       "Token keys cannot be fetched: {detail}. Tokens with a known key still log in.",            \
       "Check the identity provider, auth.jwt_issuer, auth.jwt_keys_url and auth.http_ca.")        \
  /* An address whose clients are throttled because of another client's wrong passwords. */        \
  KIND(login_throttled, 1, 1min, 5min, kOfDevice,                                                  \
       "Logins from this address are refused for a while, because '{other}' sends wrong "          \
       "passwords.",                                                                               \
       "Correct the password of '{other}'.")                                                       \
  KIND(login_failed, 1, 1min, 10min, kOfClient | kOfDevice | kHidesConnections,                    \
       "Cannot log in: {detail}. It connects from {address}.",                                     \
       "Correct the credentials on the device. 'tandemqctl passwd set' changes the password in "   \
       "the broker, but then all devices with that user name need the new one.")                   \
  /* A client, a user or an address. */                                                            \
  KIND(connection_limit, 1, 1min, 5min, kOfDevice,                                                 \
       "Was refused: {detail}. It connects from {address}.",                                       \
       "Look for connections that are not needed ('tandemqctl clients list'), or raise the "       \
       "limit.")                                                                                   \
  /* Any other refusal of a CONNECT. */                                                            \
  KIND(refused, 1, 1min, 10min, kOfClient | kOfDevice | kHidesConnections,                         \
       "Was refused: {detail}.",                                                                   \
       "See its last connections: tandemqctl explain {subject argument}")                          \
  /* An address, as for all kinds up to tls_failed. */                                             \
  KIND(tls_on_plain_port, 1, 1min, 10min, kOfDevice,                                               \
       "Speaks TLS on port {detail}, which does not use TLS.",                                     \
       "Turn off TLS on the device, or set it to {other}.")                                        \
  KIND(plain_on_tls_port, 1, 1min, 10min, kOfDevice | kOfHandshake,                                \
       "Connects without TLS on port {detail}, which requires TLS.",                               \
       "Turn on TLS on the device, or set it to {other}.")                                         \
  KIND(http_on_mqtt_port, 1, 1min, 10min, kOfDevice,                                               \
       "Speaks HTTP or WebSocket on port {detail}, which expects plain MQTT.",                     \
       "Set the client to {other}.")                                                               \
  KIND(mqtt_on_http_port, 1, 1min, 10min, kOfDevice | kOfHandshake,                                \
       "Speaks plain MQTT on port {detail}, which expects WebSocket.",                             \
       "Turn on WebSocket in the client, or set it to {other}.")                                   \
  /* An address whose connections to admin.http were closed to make room. */                       \
  KIND(http_flood, 1, 1min, 5min, kSeenLocally | kOfDevice,                                        \
       "Opens too many connections to admin.http, so the broker closes the oldest ones.",          \
       "Stop the program at this address, or block it in the firewall.")                           \
  KIND(console_login, 1, 1min, 10min, kSeenLocally | kOfDevice,                                    \
       "Tried to log in to the web console with a wrong password, or a used or expired code.",     \
       "Reset a password with 'tandemqctl admin set', or run 'tandemqctl console' for a new "      \
       "code. If the address is unknown, block it in the firewall.")                               \
  KIND(sign_on_refused, 1, 1min, 10min, kSeenLocally | kOfDevice,                                  \
       "Single sign-on to the web console was refused: {detail}.",                                 \
       "Correct the proxy or the setting. If the address is unknown, block it in the firewall.")   \
  /* The client does not accept the certificate of the broker. */                                  \
  KIND(server_certificate, 1, 1min, 10min, kOfDevice | kOfHandshake,                               \
       "Does not accept the certificate of port {detail} ({other}).",                              \
       "Install the CA certificate on the device; 'tandemqctl tls ca' prints it. 'tandemqctl "     \
       "doctor' checks the chain and the host names.")                                             \
  KIND(client_certificate, 1, 1min, 10min, kOfDevice | kOfHandshake,                               \
       "Its certificate was refused on port {detail}: {other}.",                                   \
       "Install a valid certificate on the device, issued by a CA that the listener trusts.")      \
  /* The listener's CA or revocation list is not valid. */                                         \
  KIND(unverifiable_client, 1, 1min, 10min, kOfDevice | kOfHandshake,                              \
       "Was refused because port {detail} cannot check {other}.",                                  \
       "Do not change the device. The listener needs a current certificate of that CA in 'ca', "   \
       "and its current revocation list in 'crl'. Replace the file, and run 'tandemqctl config "   \
       "reload'.")                                                                                 \
  KIND(tls_mismatch, 1, 1min, 10min, kOfDevice | kOfHandshake,                                     \
       "Its TLS settings are incompatible with port {detail}: {other}.",                           \
       "Update the device, or check 'min_version' and 'ciphers' in the URL of the listener. If "   \
       "it needs an RSA certificate, 'tandemqctl tls issue' adds one from the pair's CA.")         \
  KIND(tls_failed, 3, 1min, 10min, kOfDevice | kOfHandshake,                                       \
       "TLS fails on port {detail}: {other}.",                                                     \
       "Compare the device's host name setting, CA certificate and clock with 'tandemqctl tls "    \
       "list'.")                                                                                   \
  KIND(unknown_topic_alias, 1, 1min, 10min, kOfClient | kOfDevice,                                 \
       "Was disconnected for a message that has an unknown Topic Alias and no topic. Paho and "    \
       "libmosquitto resend such messages after each reconnect.",                                  \
       "Include the topic in QoS 1 and 2 messages; for Paho Java, remove offer_topic_aliases "     \
       "from the listener. Then restart the client without its stored messages.")                  \
  KIND(closes_in_burst, 3, 5min, 5min, kOfClient | kOfDevice,                                      \
       "Repeatedly closes its connection just after its first messages. The MQTT client of lwIP "  \
       "does this if a topic is split between two TCP segments.",                                  \
       "If the device uses lwIP, add 'separate_packets=true' to the listener of port {detail}, "   \
       "and restart the broker. Otherwise, let it send DISCONNECT before it closes.")              \
  KIND(reconnects, 10, 1min, 2min, kOfClient | kOfDevice | kHidesConnections,                      \
       "Reconnects repeatedly. Its last connection ended: {detail}.",                              \
       "See the reasons: tandemqctl explain {subject argument}")                                   \
  KIND(flapping, 5, 15min, 15min, kOfClient | kOfDevice,                                           \
       "Keeps reconnecting. Its last connection ended after {other}: {detail}.",                   \
       "See the reasons: tandemqctl explain {subject argument}", 5s)                               \
  KIND(keep_alive_timeout, 1, 1min, 10min, kOfClient | kOfDevice,                                  \
       "Was disconnected: it must send something every {detail} s (Keep Alive) and was silent "    \
       "for {other}.",                                                                             \
       "Check its Keep Alive setting, its power and its network.")                                 \
  KIND(half_open, 2, 1h, 1h, kOfClient | kOfDevice,                                                \
       "Reconnects from {address} while its old connection is still open: the network cuts "       \
       "connections without notice.",                                                              \
       "Set a Keep Alive shorter than the timeout of the router.")                                 \
  KIND(bad_packet, 1, 1min, 10min, kOfClient | kOfDevice, "Violates the MQTT protocol: {detail}.", \
       "Update its software or correct its settings.")                                             \
  KIND(bad_topic, 1, 1min, 10min, kOfClient | kOfDevice, "Uses the invalid topic '{detail}'.",     \
       "Do not publish to topics that contain '+' or '#'. In a filter, each wildcard must be a "   \
       "whole level, and '#' must come last.")                                                     \
  KIND(denied, 1, 1min, 10min, kOfClient | kOfDevice, "Is not allowed to {other} '{detail}'.",     \
       "See which rule decides: tandemqctl acl test {action} --client={subject word} "             \
       "{detail argument}")                                                                        \
  /* A Sparkplug host. */                                                                          \
  KIND(sparkplug_host_absent, 10, 1min, 1min, kNoTrait,                                            \
       "This Sparkplug host is reported as online, but it has {detail}, so the data of its "       \
       "nodes are lost.",                                                                          \
       "Start or repair the host. If it is gone for good: tandemqctl retained delete "             \
       "{other argument}")                                                                         \
  /* A Sparkplug node as GROUP/NODE, as for the next kinds. */                                     \
  KIND(sparkplug_birth_refused, 1, 1min, 10min, kOfDevice,                                         \
       "The birth '{other}' was refused: {detail}.",                                               \
       "Correct the access rule or raise the limit, then let the node reconnect.")                 \
  KIND(sparkplug_birth_unseen, 10, 10min, 10min, kOfDevice,                                        \
       "No host has received the birth of this Sparkplug node, so hosts cannot use its data.",     \
       "Start the host, check its subscriptions and access rules, and let it request a rebirth. "  \
       "A node that knows its primary host waits for it.")                                         \
  KIND(sparkplug_no_birth, 10, 10min, 10min, kOfDevice,                                            \
       "This Sparkplug node sends data, but has published no birth on this connection.",           \
       "Request a rebirth from a host, and correct the node: it must publish NBIRTH after each "   \
       "reconnect.")                                                                               \
  KIND(sparkplug_waiting, 10, 10min, 10min, kOfDevice,                                             \
       "This Sparkplug node waits for a host on '{detail}'. Hosts that are online: {other}.",      \
       "Start that host, or correct the name of the primary host in the node.")                    \
  KIND(sparkplug_dropped, 1, 1min, 5min, kOfDevice,                                                \
       "The broker has dropped messages of this Sparkplug node for '{detail}', which {other} "     \
       "and now sees a gap in seq.",                                                               \
       "Check that subscriber: tandemqctl explain {detail argument}")                              \
  KIND(sparkplug_duplicate, 3, 1min, 5min, kOfDevice,                                              \
       "Two clients publish as this Sparkplug node: '{detail}' and '{other}'.",                    \
       "Give one of them another group or node id.")                                               \
  KIND(sparkplug_will, 1, 1min, 1h, kOfDevice,                                                     \
       "This Sparkplug node {detail}, so hosts can show it in a wrong state.",                     \
       "Correct its software. Delete a retained birth or death with 'tandemqctl retained "         \
       "delete'.")                                                                                 \
  KIND(sparkplug_gap, 1, 1min, 5min, kOfDevice,                                                    \
       "This Sparkplug node sent seq {detail} when {other} was next; the broker dropped nothing.", \
       "Check the node's software, and any bridge between the node and this broker.")              \
  KIND(sparkplug_rebirths, 12, 1min, 2min, kOfDevice,                                              \
       "This Sparkplug node repeatedly publishes its birth or is asked for one.",                  \
       "Look for a host that misses messages, or for reconnects: tandemqctl sparkplug")            \
  KIND(rate_limited, 1, 1min, 1min, kOfClient | kOfDevice,                                         \
       "Publishes too fast and is held back by {detail}.",                                         \
       "Raise the limit, or make the device publish less often.")                                  \
  /* A client, a user or an address. */                                                            \
  KIND(limit, 1, 1min, 5min, kOfDevice, "Has reached {detail}.",                                   \
       "Raise the limit, or look for the reason: tandemqctl explain {subject argument}")           \
  KIND(unacknowledged, 1, 1min, 1min, kOfClient | kOfDevice,                                       \
       "Is connected, but has not acknowledged a message for {detail}; {other} messages wait.",    \
       "Restart the client application.")                                                          \
  KIND(pubrel_ignored, 1, 1min, 10min, kOfClient | kOfDevice,                                      \
       "Does not respond to {detail} that the broker sent again after a reconnect; Boost.MQTT5 "   \
       "has this fault. {other}.",                                                                 \
       "Subscribe with QoS 1, or use another library. To clear these packets, let the client "     \
       "connect once with Clean Start while its queue is empty, and subscribe again.")             \
  KIND(slow_reader, 1, 1min, 5min, kOfClient | kOfDevice,                                          \
       "Reads too slowly and has lost QoS 0 messages, most recently on '{detail}'.",               \
       "Narrow its subscriptions, or check its network connection.")                               \
  KIND(too_large, 1, 1min, 10min, kOfClient | kOfDevice,                                           \
       "Does not get messages on '{detail}', because they are larger than it accepts (Maximum "    \
       "Packet Size).",                                                                            \
       "Raise this size in the settings of the client, or publish smaller messages.")              \
  KIND(device_certificate, 1, 1min, 1h, kOfClient | kOfDevice,                                     \
       "Its certificate {detail}, and after that it cannot connect again.",                        \
       "Install a new certificate on the device. 'tandemqctl --json clients list' gives the "      \
       "dates of all connected devices.")                                                          \
  KIND(orphaned_session, 1, 1min, 10min, kOfClient | kOfDevice,                                    \
       "Its user '{other}' no longer exists, but its session still queues messages ({detail} so "  \
       "far).",                                                                                    \
       "Add the user again. If the client is gone for good, delete its session with these "        \
       "messages: tandemqctl sessions delete {subject argument}")                                  \
  /* A node. */                                                                                    \
  KIND(connections_near_limit, 1, 1min, 1min, kNoTrait,                                            \
       "{detail} of {other} possible clients are connected; when the limit is reached, new ones "  \
       "are refused.",                                                                             \
       "Raise limits.max_connections, or look for unnecessary connections: 'tandemqctl clients "   \
       "list'.")                                                                                   \
  /* A listener. */                                                                                \
  KIND(certificate_expiring, 1, 1min, 1min, kNoTrait,                                              \
       "The certificate of this listener expires in {detail}; then clients refuse to connect.",    \
       "Install a new certificate with 'tandemqctl tls set CERT KEY', or replace its files and "   \
       "run 'tandemqctl config reload'. If only admin.http uses the files, do the latter.")        \
  /* See tls_file_expired. */                                                                      \
  KIND(tls_file_expiring, 1, 1min, 1min, kNoTrait, "{detail}.", "{other}.")                        \
  /* A client that claims to be a bridge. */                                                       \
  KIND(untrusted_bridge, 1, 1min, 1h, kOfClient | kOfDevice,                                       \
       "Claims to be a bridge, but is not listed in auth.trust. Its messages count as published "  \
       "here: with several paths between sites they can arrive twice, and retained messages "      \
       "that cross in transit can be swapped.",                                                    \
       "If it is the bridge of a site that you trust, add 'auth.trust = bridge {detail}' to the "  \
       "configuration, and run 'tandemqctl config reload'. An address rule trusts all clients "    \
       "at that address.")                                                                         \
  /* The client that should get a topic. */                                                        \
  KIND(filter_mismatch, 1, 1min, 10min, kOfClient | kOfDevice,                                     \
       "Does not get '{detail}': its subscription '{other}.",                                      \
       "Correct the subscription, or the topic in the device that publishes it.")                  \
  /* A publisher that waits for a full queue, or is refused because of it. */                      \
  KIND(publisher_blocked, 1, 1min, 1min, kOfClient | kEffect,                                      \
       "Cannot publish to '{detail}', because the queue of '{other}' is full.",                    \
       "See why that client receives no messages: tandemqctl explain {other argument}")            \
  /* A standby that is connected, and would serve no clients. */                                   \
  KIND(standby_not_ready, 1, 10s, 10s, kOfStandby | kLongDetail | kSevere,                         \
       "Could not take over: {detail}.", "{other}.")                                               \
  /* A primary to which the address of the clients does not lead. */                               \
  KIND(unreachable, 1, 10s, 10s, kUrgent | kLongDetail | kSevere,                                  \
       "Is primary, but clients cannot reach it: {detail}.",                                       \
       "Run 'tandemqctl doctor' on both nodes.")                                                   \
  /* A primary whose `vip.command check` fails. */                                                 \
  KIND(vip_unchecked, 1, 10s, 10s, kLongDetail,                                                    \
       "Cannot tell where the virtual IP leads, and probably could not move it: {detail}.",        \
       "Check the credentials that vip.command uses, and whether the cloud's API responds. The "   \
       "log of this node has the output of the command.")                                          \
  /* A primary that still has the virtual IP. */                                                   \
  KIND(keepalived_stuck, 2, 10s, 10s, kNoTrait, "Could not hand over the virtual IP: {detail}.",   \
       "If this persists, restart keepalived and run 'tandemqctl doctor' on that node.")           \
  /* A primary whose standby is connected, but not by UDP. */                                      \
  KIND(no_heartbeats, 5, 10s, 10s, kOfStandby,                                                     \
       "Gets no replies to its UDP heartbeats ({detail}), so packet loss or a single broken "      \
       "cable can cause a failover.",                                                              \
       "Open that UDP port in the firewalls of both nodes, and check the cable and the "           \
       "addresses.")                                                                               \
  /* A node with a file that is unreadable, or edited but not applied. */                          \
  KIND(config_refused, 1, 10s, 10s, kOfMachine | kLogsItself,                                      \
       "Its configuration was refused ({detail}).",                                                \
       "Run 'tandemqctl config reload' on that node to see the full error.")                       \
  /* A node that cannot deliver its alerts or heartbeats. */                                       \
  KIND(alert_failed, 1, 10s, 10s, kOfMachine | kLongDetail | kLogsItself,                          \
       "Cannot deliver alerts ({detail}).",                                                        \
       "Check that server and the alert.* settings, then run 'tandemqctl alert test' on that "     \
       "node.")                                                                                    \
  /* A standby, as for the next four kinds. */                                                     \
  KIND(vip_on_standby, 24, 30s, 30s, kOfStandby,                                                   \
       "Has the virtual IP address {detail}, but is not the primary.",                             \
       "Restart keepalived there.")                                                                \
  KIND(settings_differ, 24, 30s, 30s, kOfStandby,                                                  \
       "These settings, or the files that they name, differ from the primary's: {detail}.",        \
       "Make them the same in the files of both nodes.")                                           \
  KIND(clocks_differ, 24, 30s, 30s, kOfStandby, "Its clock is {detail} the primary's.",            \
       "Set both with NTP (chrony), then restart tandemqd on the node whose clock was wrong.")     \
  KIND(versions_differ, 24, 30s, 30s, kOfStandby, "Runs version {detail}, unlike the primary.",    \
       "Upgrade the older node.")                                                                  \
  KIND(standby_bridge, 1, 10s, 10s, kOfStandby | kLongDetail,                                      \
       "After a failover, a bridge would not work: {detail}.",                                     \
       "Run 'tandemqctl bridge test NAME'.")                                                       \
  /* A node, as for the next two kinds. */                                                         \
  KIND(slow_disk, 1, 10s, 30s, kOfMachine | kTrend, "Its disk is slow: {detail}.",                 \
       "Look for other programs that use the disk of {other}, or move it to a faster one.")        \
  KIND(slow_logins, 10, 10s, 10s, kNoTrait, "Logins wait {detail} for a password check.",          \
       "This is normal just after a power cut. Otherwise, look for failed logins or add "          \
       "processors.")                                                                              \
  KIND(subscription_memory, 1, 10s, 10s, kNoTrait,                                                 \
       "Subscriptions take {detail}, which is over a fifth of memory.max_bytes.",                  \
       "Delete unused sessions, or lower limits.max_subscriptions.")                               \
  /* "NODE (CHECK)": a warning of `tandemqctl doctor` that the broker cannot find itself. */       \
  KIND(doctor, 1, 10s, 30s, kLongDetail, "A check of its machine has found: {detail}.",            \
       "When this is corrected, run {other} on that node.")

#define TANDEMQ_PROBLEM_NAME(name, ...) name,
enum class ProblemKind : std::uint8_t { TANDEMQ_PROBLEMS(TANDEMQ_PROBLEM_NAME) count };
inline constexpr std::size_t kProblemKinds = static_cast<std::size_t>(ProblemKind::count);

struct ProblemRule {
  ProblemKind kind{};
  std::string_view name;    // The name in metrics and JSON.
  std::uint32_t times = 1;  // The observations within `within` that make it a problem.
  Seconds within = 60s;
  Seconds resolved_after{};  // The time without an observation that resolves it.
  unsigned traits = 0;       // The bits of ProblemTrait.
  // The description. {subject}, {address}, {detail} and {other} stand for the fields of a Problem,
  // {action} for the first word of `other`. In a command a field is {subject argument} or {subject
  // word}, see base/shell_word.hpp.
  std::string_view finding;
  std::string_view remedy;
  Seconds spacing{};  // An observation that follows the last one sooner is ignored.
};

const ProblemRule& rule_of(ProblemKind kind);
// Returns whether the kind's rule has the trait. ProblemKind::count has none.
bool has_trait(ProblemKind kind, ProblemTrait trait);
// Returns the worse problem that this kind warns of, or ProblemKind::count.
ProblemKind warned_of(ProblemKind kind);
// Returns the kind with this name, or ProblemKind::count if this version does not know it.
ProblemKind problem_kind_of(std::string_view name);

}  // namespace tandemq
