// The option table, in the order of the sample file. Constants; any thread.
#include "base/log_level.hpp"
#include "config/options/options.hpp"

#include <array>

namespace tandemq {
namespace option_table {

constexpr auto kLive = ConfigOption::Reload::live;
constexpr auto kAfterRestart = ConfigOption::Reload::after_restart;
constexpr bool kUnlisted = false;  // See ConfigOption::is_listed.

constexpr std::uint64_t kKilo = 1'024;
constexpr std::uint64_t kMega = kKilo * kKilo;
constexpr std::uint64_t kGiga = kMega * kKilo;

constexpr ConfigRange number(std::uint64_t min, std::uint64_t max) {
  return {min, max, false, {}};
}
constexpr ConfigRange size(std::uint64_t min, std::uint64_t max) {
  return {min, max, true, {}};
}
constexpr ConfigRange with_none(ConfigRange range) {
  range.has_none = true;
  return range;
}
constexpr ConfigRange words(std::span<const std::string_view> allowed) {
  return {0, 0, false, allowed};
}
constexpr ConfigRange secret_text() {
  return {0, 0, false, {}, true};
}
constexpr ConfigRange any() {
  return {};
}

constexpr std::array<std::string_view, 3> kAnonymous = {"loopback", "true", "false"};
constexpr std::array<std::string_view, 2> kOnDamage = {"stop", "quarantine"};
constexpr std::array<std::string_view, 2> kFormats = {"json", "text"};
constexpr std::array<std::string_view, 4> kModes = {"async", "received", "written", "flushed"};
constexpr std::array<std::string_view, 5> kPolicies = {"auto", "heartbeat", "gateway", "fence",
                                                       "manual"};
constexpr std::uint64_t kMillion = 1'000'000;
// The largest Remaining Length, 268,435,455, plus the five bytes of the fixed header.
constexpr std::uint64_t kPacketSizeMax = 268'435'460;

constexpr std::array<std::string_view, 2> kRefusedPublish = {"acknowledge", "close"};
constexpr std::array<std::string_view, 3> kStrategies = {"work_queue", "by_publisher", "by_topic"};
constexpr std::array<std::string_view, 3> kMailTlsModes = {"auto", "required", "off"};

// The ConfigOption::field for a member of Config. A pointer to member cannot name a nested one.
#define FIELD(member) [](Config& config) -> ConfigField { return &config.member; }

constexpr ConfigOption kRows[] = {
    // ---- The node, authentication, audit and storage
    {"listener", FIELD(listeners), any(), kAfterRestart,
     "An address on which the broker accepts clients. Repeat the key for more listeners. The forms "
     "are mqtt://HOST:PORT for TCP, mqtts://HOST:PORT?cert=FILE&key=FILE for TLS, "
     "ws://HOST:PORT/PATH for WebSocket, wss:// for WebSocket over TLS, and unix:///PATH?mode=0660 "
     "for a Unix socket. HOST is a name, an IPv4 address, or an IPv6 address in brackets; 0.0.0.0 "
     "means all IPv4 addresses of the machine, and [::] all IPv6 addresses. The default ports are "
     "1883 (mqtt), 8883 (mqtts), 9001 (ws) and 9443 (wss). With port 0, the broker picks a free "
     "port and logs it. docs/reference/listeners.md lists the other parameters, which give a "
     "listener its own client certificates, proxies, users, access rules and limits. An empty "
     "value removes the listeners of earlier lines and files."},
    {"data.dir", FIELD(data_dir), any(), kAfterRestart,
     "The directory in which this node stores its write-ahead log (WAL) and its tables. Each "
     "running node needs a directory of its own."},
    {"node.id", FIELD(node_id), any(), kAfterRestart,
     "The name of this node: 1 to 32 letters, digits, '-' or '_'. The two nodes of a pair need "
     "different names. If empty, the node uses the name stored in data.dir, or else the host name "
     "up to its first dot. A longer host name is shortened in the middle."},
    {"cluster.id", FIELD(cluster_id), any(), kAfterRestart,
     "The name of the pair, 1 to 255 bytes. It must be the same on both nodes, and different for "
     "each pair. A node refuses to connect to a node of another cluster, or to start with data "
     "from one."},
    {"admin.socket", FIELD(admin_socket), any(), kAfterRestart,
     "The Unix socket to which tandemqctl connects. Anyone who can write to it can administer the "
     "broker."},
    {"admin.http", FIELD(admin_http), any(), kAfterRestart,
     "The address of the web console and the monitoring endpoints: HOST:PORT, or "
     "https://HOST:PORT?cert=FILE&key=FILE with the TLS parameters of a listener. 'tandemqctl "
     "console' prints a link to the console. The endpoints are /metrics for Prometheus, /status "
     "for JSON, and /health/live, /health/ready and /health/primary for load balancers; an https "
     "port also serves them over plain HTTP. Unless HOST is a loopback address, the console "
     "requires TLS, and /metrics and /status require admin.http_token_file. With port 0, the "
     "broker picks a free "
     "port and logs it. If empty, HTTP is disabled."},
    {"admin.http_token_file", FIELD(admin_http_token_file), any(), kAfterRestart,
     "A file whose first line is the token for monitoring, at least 16 bytes long. Clients send it "
     "as 'Authorization: Bearer TOKEN'; /health/live, /health/ready and /health/primary work "
     "without it. If empty, /metrics and /status need no token if admin.http is on a loopback "
     "address, and are refused otherwise."},
    {"admin.sso_proxy", FIELD(admin_sso_proxies), any(), kAfterRestart,
     "The address or network of a proxy that signs people in to the web console with the headers "
     "X-Forwarded-User and X-Forwarded-Groups. If empty, single sign-on is disabled."},
    {"admin.sso_secret_file", FIELD(admin_sso_secret_file), any(), kAfterRestart,
     "A file whose first line is the proxy's HTTP Basic password, at least 16 bytes long."},
    {"admin.sso_group", FIELD(admin_sso_groups), any(), kLive,
     "ROLE GROUP gives the members of a single sign-on group the role viewer, operator or admin."},
    {"admin.group", FIELD(admin_group), any(), kAfterRestart,
     "The Unix group whose members may use admin.socket, in addition to its owner. The user that "
     "runs the broker must be a member. If empty, the group of the broker process is used."},
    {"shutdown.delay_ms", FIELD(shutdown_delay), number(0, 600'000), kLive,
     "If not 0, SIGTERM makes a primary hand over to its standby, and exit this many milliseconds "
     "later. Clients that still connect to it meanwhile get a response instead of a timeout. A "
     "standby, and a primary that cannot hand over, stop at once, and so does a node that gets a "
     "second signal. Keep the delay below the time after which the process is killed."},
    {"threads.net", FIELD(threads_net), any(), kAfterRestart,
     "The number of network threads: 0 to 128, or auto. They perform the TLS handshakes, and take "
     "over client connections whenever the core thread would be more than half busy. With 0, the "
     "core thread does all this work. auto means 0 on a machine with one or two processors, and "
     "otherwise the number of processors minus 2, up to 6. A CPU quota of the cgroup counts as "
     "that "
     "many processors, rounded up."},
    {"threads.net_always", FIELD(threads_net_always), any(), kAfterRestart,
     "Whether the network threads serve client connections even when the load is low. This costs "
     "more CPU time on a quiet broker.",
     kUnlisted},
    {"log.level", FIELD(log_level), words(kLogLevels), kLive,
     "The lowest severity that is logged."},

    {"auth.anonymous", FIELD(auth.anonymous), words(kAnonymous), kLive,
     "Whether clients may connect without a user name: on every listener (true), on no listener "
     "(false), or only on listeners with a loopback address (loopback)."},
    {"auth.password_file", FIELD(auth.password_file), any(), kLive,
     "The file of users and password hashes, with one USER:HASH per line. Add users with "
     "'tandemqctl passwd set USER'; files from mosquitto_passwd work unchanged. SIGHUP rereads the "
     "file. If empty, the users are stored only in the broker's data; see users.file."},
    {"auth.acl_file", FIELD(auth.acl_file), any(), kLive,
     "The file of access rules, in the syntax of Mosquitto's ACL files. SIGHUP rereads the file. "
     "If empty, every client may publish and subscribe to every topic."},
    {"auth.sessions_by_user", FIELD(auth.sessions_by_user), any(), kLive,
     "Whether only the user who created a session may resume or end it. If false, any user who "
     "connects with the same client id gets the session's messages, which suits accounts that "
     "share devices. The session of an anonymous client is always open to everyone."},
    {"auth.keep_connections", FIELD(auth.keep_connections), any(), kLive,
     "Whether clients stay connected when their password or pre-shared key is replaced, their "
     "token's key is removed, their certificate is revoked, or anonymous access ends. Set it "
     "during a planned rotation; setting it back to false disconnects them. Deleting a user still "
     "disconnects its clients, but keeps their sessions."},
    {"auth.trust", FIELD(trust_rules), any(), kLive,
     "Grants a trusted role to clients: 'ROLE user NAME', or 'ROLE address NETWORK' for clients "
     "that do not log in. Repeat the key for more rules. The role bridge is for bridges that "
     "connect from other sites: the broker accepts the identities and timestamps of their messages "
     "(docs/guides/bridges.md). The role sink allows client ids that begin with $sink/, which "
     "get the queue limits of a bridge; the local Unix user tandemq-sink always has this role. "
     "Example: 'bridge user plant7'."},
    {"auth.jwt_keys", FIELD(auth.jwt_keys), any(), kLive,
     "The file of keys that verify JSON Web Tokens: a JWK Set, PEM public keys, or one line with a "
     "secret of at least 32 bytes. Clients send the token as their password (docs/guides/jwt.md). "
     "SIGHUP rereads the file. If empty, the keys come from auth.jwt_keys_url or auth.jwt_issuer."},
    {"auth.jwt_keys_url", FIELD(auth.jwt_keys_url), any(), kLive,
     "The URL of the JWK Set of an identity provider that has no OpenID discovery. It requires "
     "auth.jwt_audience, and is not used if auth.jwt_keys is set."},
    {"auth.jwt_issuer", FIELD(auth.jwt_issuer), any(), kLive,
     "The value that a token's 'iss' claim must have. If empty, the claim is not checked. If the "
     "value is a URL, and auth.jwt_keys and auth.jwt_keys_url are empty, the broker finds the keys "
     "by OpenID discovery. That requires auth.jwt_audience."},
    {"auth.jwt_audience", FIELD(auth.jwt_audience), any(), kLive,
     "The name that a token's 'aud' claim must contain. If empty, tokens with an 'aud' claim are "
     "refused, because they are meant for another service."},
    {"auth.jwt_user_claim", FIELD(auth.jwt_user_claim), any(), kLive,
     "The claim that holds the user name. If the client also sends a user name, the two must "
     "match."},
    {"auth.jwt_roles_claim", FIELD(auth.jwt_roles_claim), any(), kLive,
     "The claim that lists the client's roles, as defined in auth.acl_file. The client has these "
     "roles for as long as it is connected. Dots name a nested claim, as in realm_access.roles. If "
     "empty, tokens grant no roles."},

    {"auth.max_failures", FIELD(auth.max_failures), number(0, 1'000), kLive,
     "The number of wrong passwords that one address (for IPv6, one /64 network) may send without "
     "penalty. After that, the response to each wrong password is delayed, first by one second and "
     "then twice as long each time. At most this many logins from the address are then checked at "
     "once, and the others are refused (0x9F; MQTT 3: code 3). Correct passwords are not delayed, "
     "and repeating the same wrong password does not count. The count resets an hour after the "
     "last wrong password. The web console also counts by account name. 0 disables this "
     "protection."},
    {"auth.max_failure_delay_s", FIELD(auth.max_failure_delay), number(1, 3'600), kLive,
     "The longest delay after a wrong password, in seconds."},
    {"auth.console_idle_timeout_s", FIELD(auth.console_idle_timeout), number(0, 43'200), kLive,
     "A session of the web console ends after this many seconds without a click, a key press or "
     "scrolling. A new value applies from a session's next use. API tokens, and sessions from "
     "'tandemqctl console --days', are exempt. 0 disables the timeout."},
    {"auth.http_url", FIELD(auth.http_url), any(), kAfterRestart,
     "The URL of a service that authenticates users who are not in auth.password_file: "
     "http://HOST:PORT/PATH, or https://. docs/guides/users.md describes the request and the "
     "response. "
     "If the service does not respond, the broker retries for up to 20 seconds and then closes the "
     "client's connection. If empty, no service is used."},
    {"auth.http_ca", FIELD(auth.http_ca), any(), kAfterRestart,
     "A PEM file with the CA certificates that verify the server at auth.http_url, and the "
     "provider of token keys. If empty, the system's trusted CAs are used."},
    {"auth.http_timeout_ms", FIELD(auth.http_timeout), number(100, 60'000), kAfterRestart,
     "The timeout for one request to auth.http_url, in milliseconds."},
    {"auth.http_status_only", FIELD(auth.http_status_only), any(), kAfterRestart,
     "Whether auth.http_url may respond with only a status, as services for mosquitto-go-auth and "
     "EMQX do. Status 2xx then allows the login unless the body denies it, and 4xx denies it, "
     "except for 408 and 429. If false, every status but 200 is a failure of the service."},

    {"users.file", FIELD(users_file), any(), kAfterRestart,
     "A file with one NAME:PASSWORD on each line, for a broker without auth.password_file. The "
     "passwords are hashed, and these users go into the first version of the configuration, as do "
     "those in the environment variable TANDEMQ_USERS. After that the file is ignored, unless "
     "config.managed lists passwd. A PASSWORD may also be a hash as in auth.password_file."},
    {"config.managed", FIELD(managed), any(), kAfterRestart,
     "The shared files that a tool such as Kubernetes or Ansible owns, separated by spaces: passwd "
     "(auth.password_file, or else users.file), acl, jwt-keys, bridges, and the files of a "
     "listener, such as 8883.cert and 8883.key. The broker reads them every 2 seconds and applies "
     "a change without a reload, and commands do not change them. Give both nodes the same list. "
     "See docs/guides/configuration.md."},

    {"bridge.file", FIELD(bridge_file), any(), kLive,
     "The file that defines bridges to other sites (docs/reference/bridges.md). An edit takes "
     "effect on both nodes at the next reload or start. Changes made by commands are written back "
     "to the file."},

    {"audit.destination", FIELD(audit.destination), any(), kAfterRestart,
     "Where the audit trail goes: none, stderr, journal, or the absolute path of a file. The trail "
     "records each client that connects, disconnects, is refused or is denied access, and each "
     "tandemqctl command. With none, changes and console logins are still audited, in the normal "
     "log. SIGHUP reopens the file. docs/reference/audit.md describes the fields."},
    {"audit.format", FIELD(audit.format), words(kFormats), kAfterRestart,
     "The format of the audit trail. The journal gets structured fields in either case."},

    {"timeline.keep_days", FIELD(timeline.keep_days), number(1, 366), kLive,
     "How long this node keeps the timeline, which has the events, past problems, connections, "
     "drops and charts of the pair."},
    {"timeline.max_bytes", FIELD(timeline.max_bytes), size(kMega, 16 * kGiga), kLive,
     "The maximum size of data.dir/timeline. A full timeline deletes the oldest of its most "
     "frequent events, so a flood does not displace rare ones. Unless you set it, it is at most "
     "1/32 of the disk."},

    {"store.sync", FIELD(store.sync), any(), kAfterRestart,
     "When the WAL is flushed to disk while the node has no standby in sync; with one, "
     "replication.mode decides. commit flushes before each acknowledgement, so no acknowledged "
     "message is lost in a power failure. interval:MS flushes every MS milliseconds (1 to 60000), "
     "so a power failure can lose the messages of one interval. never leaves flushing to the "
     "operating system, so a power failure can lose up to half a minute. A crash of the broker "
     "alone loses nothing with any of these."},
    {"store.commit_window_ms", FIELD(store.commit_window_ms), any(), kLive,
     "How long the broker collects messages after one commit before it starts the next: 0 to 1000 "
     "milliseconds, or auto. This saves disk flushes and CPU time, but delays acknowledgements and "
     "deliveries by up to about this long. It does not delay the first message after a pause, a "
     "publisher that waits for each acknowledgement, or messages with an 'immediate' rule (see "
     "ack). 0 disables the window. auto means 10 while each commit flushes the disk, and 2 "
     "otherwise."},
    {"store.on_damage", FIELD(store.on_damage), words(kOnDamage), kAfterRestart,
     "The action to take when a node finds damaged data at startup. With stop, it reports the "
     "damage and exits; adding --repair to its command line then starts it without the damaged "
     "data. With quarantine, it starts without that data right away. Either way the data is moved "
     "to data.dir/quarantine. A node of a pair always starts, and gets a full sync from the other "
     "node."},
    {"store.log_keep_bytes", FIELD(store.log_keep_bytes), size(kMega, kKilo* kGiga), kAfterRestart,
     "The amount of old WAL that is kept for 'tandemqctl explain' after nothing else needs it. "
     "This is also the size of a WAL segment, up to 64M. The WAL can exceed this amount by three "
     "segments. Unless you set it, it is at most 1/64 of the disk."},
    {"store.low_bytes", FIELD(store.low_bytes), size(0, kKilo* kGiga), kAfterRestart,
     "The free disk space below which the broker refuses messages that it would have to store "
     "(0x97; MQTT 3 clients wait), new persistent sessions, and their subscriptions. It accepts "
     "them again as soon as there is space. Unless you set it, it is at most 1/4 of the disk. A "
     "value below the default also shrinks the buffers of the tables, which must fit into it."},
    {"store.min_free_bytes", FIELD(store.min_free_bytes), size(0, kKilo* kGiga), kAfterRestart,
     "The free disk space that a node needs in order to start. Unless you set it, it is at most "
     "1/16 of the disk, and at most store.low_bytes."},
    {"store.scrub_bytes_per_day", FIELD(store.scrub_bytes_per_day), size(0, kMega* kGiga),
     kAfterRestart,
     "The rate at which the node rereads its stored data in the background and verifies the "
     "checksums, so that it finds damage before the data is needed. A store smaller than 16M is "
     "read only as often as one of 16M. 0 disables scrubbing."},
    {"store.archive_dir", FIELD(store.archive_dir), any(), kAfterRestart,
     "A directory that receives a copy of the whole WAL, for point-in-time recovery with "
     "'tandemqctl backup restore --until'. You may delete old files from it at any time. If empty, "
     "the WAL is not archived."},

    // ---- Replication, failover, witness and virtual IP
    {"replication.nodes", FIELD(replication.nodes), any(), kAfterRestart,
     "Both nodes of the pair, as HOST:PORT HOST:PORT, with the same value on both. It replaces "
     "replication.listen and replication.peer. A node finds its own entry by node.id or its host "
     "name, which must be HOST or the first label of HOST, or else by its IP addresses. It listens "
     "on all addresses if HOST is a name. Unless failover.policy is manual, the pair then starts "
     "without 'tandemqctl promote' or 'witness init' as soon as both nodes run: the node with the "
     "newest data becomes the primary, or else the first one. A follower ignores this key."},
    {"replication.listen", FIELD(replication.listen), any(), kAfterRestart,
     "The address on which this node accepts the other node of the pair, as HOST:PORT with an IPv6 "
     "address in brackets. Requires replication.secret_file. Leave this key and replication.peer "
     "empty to run a single node."},
    {"replication.peer", FIELD(replication.peer), any(), kAfterRestart,
     "The address of the other node, as HOST:PORT: the value of its replication.listen. Set both "
     "keys on both nodes, because either node can become the primary."},
    {"replication.fallback_listen", FIELD(replication.fallback_listen), any(), kAfterRestart,
     "An additional HOST:PORT on which this node accepts the other node. Repeat the key for more "
     "addresses. The node starts even if the machine no longer has the address. 'tandemqctl pair "
     "set' keeps the previous address here."},
    {"replication.fallback_peer", FIELD(replication.fallback_peer), any(), kAfterRestart,
     "An additional HOST:PORT of the other node, which is tried if replication.peer does not "
     "respond. Repeat the key for more addresses."},
    {"replication.mode", FIELD(replication.mode), words(kModes), kAfterRestart,
     "How far a message must get before it is acknowledged, while the standby is in sync. async "
     "waits for the primary only; if its machine is lost, so are the messages that the standby has "
     "not yet received. received waits until the standby has the message in memory, which survives "
     "the loss of the primary's machine. written waits until the standby has written it to its "
     "WAL, which survives the loss of either machine or a crash of both processes. flushed waits "
     "until it is on both disks, which survives a power failure on both machines at once. "
     "'tandemqctl pair create' sets flushed unless a disk is slow."},
    {"ack", FIELD(acks), any(), kLive,
     "Overrides replication.mode for some messages: 'LEVEL topic FILTER' or 'LEVEL user NAME'. "
     "Repeat the key for more rules. There are four levels. memory does not wait, so a crash of "
     "the process can lose the message. local waits for this node's disk or for replication.mode, "
     "whichever comes first. written waits until both nodes have written the message, and "
     "flushed until it is on both disks. Without a standby in sync, all levels except "
     "memory wait for this node's disk. The first matching topic rule applies, otherwise a user "
     "rule, otherwise the listener's ?ack=LEVEL. A client gets its acknowledgements in order, so a "
     "slow one delays those after it. Write 'immediate' in place of LEVEL to keep the level but "
     "exempt the messages from store.commit_window_ms."},
    {"diverged.auto_replay", FIELD(auto_replay), any(), kLive,
     "A topic filter whose messages this node replays by itself if it has to set them aside, for "
     "example after a network partition. Repeat the key for more filters, and set it on both "
     "nodes. The messages arrive after newer ones, so list readings, but never commands."},
    {"replication.secret_file", FIELD(replication.secret_file), any(), kAfterRestart,
     "A file whose first line is the shared secret with which the two nodes authenticate each "
     "other, at least 16 bytes long. Create it with 'openssl rand -hex 32 > FILE' and copy it to "
     "both nodes. The secret itself is never sent over the replication link."},
    {"replication.encrypt", FIELD(replication.encrypt), any(), kAfterRestart,
     "Whether the link between the nodes is encrypted with TLS 1.3. It uses the certificates in "
     "replication.tls.* if they are set, and otherwise a key derived from the shared secret."},
    {"replication.tls.cert", FIELD(replication.tls_cert), any(), kAfterRestart,
     "A PEM file with this node's certificate for the link between the nodes. Set either all three "
     "replication.tls.* keys or none."},
    {"replication.tls.key", FIELD(replication.tls_key), any(), kAfterRestart,
     "A PEM file with the private key for replication.tls.cert."},
    {"replication.tls.ca", FIELD(replication.tls_ca), any(), kAfterRestart,
     "A PEM file with the CA certificate that verifies the other node. Use a CA that signs "
     "certificates for these two nodes only."},
    {"replication.timeout_ms", FIELD(replication.timeout), number(100, 60'000), kAfterRestart,
     "How long the other node may fail to respond before it counts as lost, in milliseconds. "
     "Acknowledgements can be delayed for this long, or five times as long by a standby that "
     "responds but is busy. A node also considers its own disk stalled when a write takes this "
     "long (but at least 1000 ms); a primary then hands over to its standby."},
    {"replication.max_lag_bytes", FIELD(replication.max_lag_bytes), size(64 * kKilo, kKilo* kGiga),
     kAfterRestart,
     "The amount of WAL by which the standby may lag behind with replication.mode = async. Beyond "
     "that, publishers are slowed down."},
    {"replication.log_keep_bytes", FIELD(replication.log_keep_bytes), size(kMega, kKilo* kGiga),
     kAfterRestart,
     "The amount of WAL that is kept for a disconnected standby. A standby that falls further "
     "behind gets a full sync. Unless you set it, it is at most 1/8 of the disk."},
    {"replication.full_sync_bytes_per_s", FIELD(replication.full_sync_bytes_per_s),
     size(0, kKilo* kGiga), kAfterRestart,
     "The maximum speed of a full sync, in bytes per second. 0 means no limit."},

    {"follower.listen", FIELD(follower.listen), any(), kLive,
     "The address on which this node accepts followers from other sites while it is the primary, "
     "such as 0.0.0.0:7402. Followers receive everything that is committed, and acknowledgements "
     "never wait for them. They need the same cluster.id and a follower.key_file. A wildcard "
     "address applies to both nodes of a pair. If empty, no followers are accepted."},
    {"follower.of", FIELD(follower.of), any(), kAfterRestart,
     "Makes this node a follower of a pair at another site. The value is the HOST:PORT of that "
     "pair's follower.listen; give the key once for each of its nodes. A follower becomes a "
     "primary only through 'tandemqctl promote'. Leave replication.peer empty."},
    {"follower.key_file", FIELD(follower.key_file), any(), kAfterRestart,
     "On a follower, the file with the key that 'tandemqctl pair key follower' prints. The key "
     "authenticates only the link between the sites, so the follower does not need the pair's "
     "secret. If empty, the key is derived from replication.secret_file."},

    {"failover.policy", FIELD(failover.policy), words(kPolicies), kAfterRestart,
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
    {"failover.gateway", FIELD(failover.gateways), any(), kAfterRestart,
     "An IPv4 or IPv6 address, such as a router's, that responds to ping whenever this machine's "
     "network works. Repeat the key for more addresses; a response from any one of them is "
     "enough."},
    {"failover.fence_command", FIELD(failover.fence_command), any(), kAfterRestart,
     "A command that powers the other node off, or cuts it off from its clients and disks, and "
     "then exits with status 0 within 30 seconds. Give the absolute path and the arguments, "
     "separated by spaces. No shell is used."},
    {"failover.start_alone_after_s", FIELD(failover.start_alone_after), number(0, 86'400),
     kAfterRestart,
     "How long a node without a witness waits for a silent peer before it becomes the primary "
     "anyway, in seconds; 0 means for ever. The messages that the peer has acknowledged alone are "
     "then missing. A node that knows that it is outdated or damaged never starts alone. A witness "
     "gives the same availability without that risk."},
    {"failover.relay", FIELD(failover.relay), any(), kAfterRestart,
     "Whether the standby accepts clients too, and passes their connections on to the primary. A "
     "load balancer can then check /health/ready on both nodes, and a switchover does not wait for "
     "its checks. Use the same value on both nodes."},
    {"failover.probe_ports", FIELD(failover.probe_ports), any(), kLive,
     "Whether the nodes probe each other's client ports, and report a port that a firewall blocks. "
     "The probes need CAP_NET_RAW, and never cause or prevent a failover. If the firewalls must "
     "admit only clients, set this to false on either node."},
    {"heartbeat.interval_ms", FIELD(replication.heartbeat_interval), number(10, 10'000),
     kAfterRestart, "The interval between the primary's heartbeats, in milliseconds."},
    {"heartbeat.timeout_ms", FIELD(failover.heartbeat_timeout), number(50, 60'000), kAfterRestart,
     "How long the standby waits for a heartbeat before the primary counts as lost, in "
     "milliseconds. It must be less than replication.timeout_ms, after which a primary may "
     "continue without its standby. If only the primary's process dies, the standby notices at "
     "once."},
    {"heartbeat.listen", FIELD(failover.heartbeat_listen), any(), kAfterRestart,
     "This node's UDP address for a second heartbeat path, as HOST:PORT, preferably on a different "
     "network from replication.listen. A node then counts as lost only if both paths are silent. "
     "On the same network, it still prevents failovers that packet loss would cause. If empty, "
     "there is no second path."},
    {"heartbeat.peer", FIELD(failover.heartbeat_peer), any(), kAfterRestart,
     "The other node's UDP address for the second path: the value of its heartbeat.listen. With "
     "replication.nodes, the default is the other node's entry in that list, if heartbeat.listen "
     "has the port of replication."},
    {"witness.address", FIELD(witness.address), any(), kAfterRestart,
     "The built-in witness of this pair, which makes failover safe in any network partition, as "
     "HOST:PORT/NAME. NAME identifies the pair at the witness. 'tandemqctl pair add witness' sets "
     "it on both nodes. With a witness, failover.policy = fence still runs its command before a "
     "takeover, and manual still waits for the operator."},
    {"witness.listen", FIELD(witness.listen), any(), kAfterRestart,
     "Makes this machine a witness for any number of pairs, which connect to this HOST:PORT, such "
     "as 0.0.0.0:7404. It then runs no broker, and keeps one small file for each pair in "
     "data.dir."},
    {"witness.keys_dir", FIELD(witness.keys_dir), any(), kAfterRestart,
     "On a witness, the directory with a file NAME.key for each pair that may use it. "
     "'tandemqctl pair join' writes the file, and 'tandemqctl pair key witness' prints its "
     "content."},
    {"witness.etcd", FIELD(witness.etcd), any(), kAfterRestart,
     "The URL of etcd, which is the witness in place of witness.address: http://HOST:PORT "
     "or https://HOST:PORT of etcd 3.4 or later, which must not run on either node. Repeat the key "
     "for each member of the etcd cluster. 'tandemqctl witness add' adds it to a running pair."},
    {"witness.etcd_user", FIELD(witness.etcd_user), any(), kAfterRestart,
     "The user name for etcd. If empty, the node does not log in."},
    {"witness.etcd_password_file", FIELD(witness.etcd_password_file), any(), kAfterRestart,
     "A file whose first line is the password of witness.etcd_user."},
    {"witness.etcd_ca", FIELD(witness.etcd_ca), any(), kAfterRestart,
     "A PEM file with the CA certificates that verify etcd. If empty, the system's trusted CAs are "
     "used."},
    {"witness.etcd_cert", FIELD(witness.etcd_cert), any(), kAfterRestart,
     "A PEM file with this node's client certificate for etcd, if etcd requires one."},
    {"witness.etcd_key", FIELD(witness.etcd_key), any(), kAfterRestart,
     "A PEM file with the private key for witness.etcd_cert."},
    {"witness.kubernetes_lease", FIELD(witness.kubernetes_lease), any(), kAfterRestart,
     "The name of a Kubernetes Lease in the pod's namespace, which is the witness in place of "
     "witness.etcd. The service account needs the verbs get, update and create on that Lease. The "
     "Kubernetes API must survive the loss of either node's machine."},
    {"kubernetes.api", FIELD(kubernetes.api), any(), kAfterRestart,
     "The URL of the Kubernetes API, as https://HOST:PORT. If empty, the node uses the variables "
     "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which every pod has."},
    {"kubernetes.credentials_dir", FIELD(kubernetes.credentials_dir), any(), kAfterRestart,
     "The directory with the service account's files token, ca.crt and namespace. The node detects "
     "automatically when they are renewed."},
    {"kubernetes.pod", FIELD(kubernetes.pod), any(), kAfterRestart,
     "The name of this node's pod, for vip.kubernetes_service. If empty, the host name is used, "
     "which is wrong in a pod with hostNetwork."},
    {"vip.kubernetes_service", FIELD(failover.vip_kubernetes_service), any(), kAfterRestart,
     "The name of the Kubernetes Service to which clients connect. The primary sets its selector "
     "to its own pod, which must belong to a StatefulSet. The service account needs the verbs get "
     "and patch on that Service. Requires a witness."},
    {"vip.role_file", FIELD(failover.vip_role_file), any(), kAfterRestart,
     "The file that tells keepalived whether this node may hold the virtual IP address. The node "
     "writes 1 to it while it is the primary, and 0 otherwise. Its directory must be under /run. "
     "docs/reference/keepalived.md explains the matching keepalived.conf. Leave empty without "
     "keepalived."},
    {"vip.claim_file", FIELD(failover.vip_claim_file), any(), kAfterRestart,
     "A second file that keepalived reads. After a takeover, the new primary uses it to claim the "
     "virtual IP address from an unresponsive node."},
    {"vip.address", FIELD(failover.vip_address), any(), kAfterRestart,
     "The virtual IP address of the pair, such as 192.0.2.10/24. Separate several IPv4 or IPv6 "
     "addresses with spaces. The node checks whether they are assigned to its machine."},
    {"vip.command", FIELD(failover.vip_command), any(), kAfterRestart,
     "A command that moves the virtual IP address where keepalived cannot, such as in a cloud. The "
     "node runs it with 'take ADDRESS' when it becomes the primary, and with 'release ADDRESS' "
     "when it steps down. Give the absolute path and the arguments, separated by spaces. No shell "
     "is used."},
    {"vip.check_interval_s", FIELD(failover.vip_check_interval), number(0, 3'600), kAfterRestart,
     "How often both nodes run vip.command with 'check ADDRESS', in seconds; 30 is a good value. "
     "The command must exit with status 0 if the address is routed to this machine, with 110 if it "
     "is routed elsewhere, and with any other status if it cannot tell. With 0 there are no "
     "checks, because a command that supports only 'take' and 'release' might move the address."},

    // ---- memory.*, limits.* and mqtt.*
    {"memory.message_cache_bytes", FIELD(memory.message_cache_bytes), size(kMega, kKilo* kGiga),
     kLive,
     "The memory for cached messages. Beyond this, messages queued for offline clients are kept on "
     "disk only, and are read back when the client reconnects. The cache never takes more than a "
     "quarter of memory.max_bytes."},

    {"memory.login_cache_dir", FIELD(memory.login_cache_dir), any(), kAfterRestart,
     "A tmpfs directory that keeps digests of verified logins across a restart, so that clients "
     "can reconnect without a slow password hash. The digests allow fast password guessing, so "
     "they must be readable only by the broker's user. auto means $TANDEMQ_LOGIN_CACHE_DIR, which "
     "the systemd unit sets, or else /dev/shm. If empty, the digests do not survive a restart."},

    {"memory.max_bytes", FIELD(memory.max_bytes), size(0, kKilo* kGiga), kLive,
     "The memory that the broker may use. Above 80% it stops reading from the busiest publishers, "
     "and above 90% it closes new connections, until memory is free again. It never drops "
     "acknowledged messages to free memory. Buffers and caches are sized to fit this limit, some "
     "of them only after a restart. 0 means the limit of the cgroup, or else the memory of the "
     "machine."},

    {"limits.max_connections", FIELD(limits.max_connections), number(0, 10 * kMillion), kLive,
     "The maximum number of connected clients. Further clients are refused (0x97; MQTT 3: code 3), "
     "but a client that is already connected may reconnect. 0 means as many as the open-file limit "
     "and the memory allow; 'tandemqctl status' shows that number. The open-file limit also caps "
     "any other value."},
    {"limits.accept_rate", FIELD(limits.accept_rate), number(0, kMillion), kLive,
     "The maximum number of new connections per second; the others wait in the kernel. 0 means no "
     "limit, so that after a failover clients reconnect as fast as the machine can serve them."},
    {"limits.connections_per_address", FIELD(limits.connections_per_address),
     number(0, 10 * kMillion), kLive,
     "The maximum number of connections from one IPv4 address or one IPv6 /64 network. Further "
     "ones are refused before the password is checked (0x97; MQTT 3: code 3). While eight refusals "
     "are pending, new connections are closed without a response. 0 means no limit."},
    {"limits.connections_per_user", FIELD(limits.connections_per_user), number(0, 10 * kMillion),
     kLive,
     "The maximum number of connections with the same user name. Further ones are refused (0x97; "
     "MQTT 3: code 3). Anonymous clients are not counted. 0 means no limit."},
    {"limits.connect_rate_per_address", FIELD(limits.connect_rate_per_address), number(0, kMillion),
     kLive,
     "The maximum number of new connections per second from one IPv4 address or one IPv6 /64 "
     "network. Further ones are closed without CONNACK, so that the clients retry. 0 means no "
     "limit."},
    {"limits.message_rate", FIELD(limits.message_rate), number(0, 10 * kMillion), kLive,
     "The maximum number of PUBLISH packets per second from one client. The broker reads more "
     "slowly from a client that exceeds it; it drops neither messages nor the connection. 0 means "
     "no limit."},
    {"limits.byte_rate", FIELD(limits.byte_rate), size(0, kKilo* kGiga), kLive,
     "The maximum number of bytes of PUBLISH packets per second from one client. The broker reads "
     "more slowly from a client that exceeds it. 0 means no limit."},
    {"limits.connect_timeout_ms", FIELD(limits.connect_timeout), number(100, 600'000), kLive,
     "The time that a new connection has to send its CONNECT, in milliseconds. A TLS handshake "
     "before that may take six times as long, because a microcontroller can need many seconds."},
    {"limits.max_packet_size", FIELD(limits.max_packet_size), size(128, kPacketSizeMax), kLive,
     "The largest packet that a client may send, including its headers. An MQTT 5 client that "
     "exceeds it is disconnected (0x95). An oversized message from an MQTT 3 client is dropped and "
     "logged (see mqtt.refused_publish). Mosquitto 2.1 has the same default; earlier versions had "
     "no limit."},
    {"limits.max_payload_size", FIELD(limits.max_payload_size), size(0, kPacketSizeMax), kLive,
     "The largest payload of a message or will, like Mosquitto's message_size_limit. A larger "
     "message is refused (0x99; for MQTT 3, see mqtt.refused_publish), and its client stays "
     "connected. 0 means that only limits.max_packet_size applies."},
    {"limits.receive_maximum", FIELD(limits.receive_maximum), number(1, 65'535), kLive,
     "The number of unacknowledged QoS 1 and 2 messages that a client may have in flight to the "
     "broker (Receive Maximum). An MQTT 5 client that exceeds it with QoS 2 messages is "
     "disconnected (0x93). MQTT.js ignores a lower value."},
    {"limits.max_inflight", FIELD(limits.max_inflight), number(1, 65'535), kLive,
     "The number of unacknowledged QoS 1 and 2 messages that the broker may have in flight to a "
     "client; values above 32,768 count as 32,768. A client may ask for fewer. Beyond the first "
     "100, the messages of a backlog must also fit in limits.outbox_bytes. A sink may ask for "
     "more."},
    {"limits.max_queued_messages", FIELD(limits.max_queued_messages), number(1, 0xFFFF'FFFF), kLive,
     "The maximum number of messages queued for one offline or slow client."},
    {"limits.max_queued_bytes", FIELD(limits.max_queued_bytes), size(kKilo, kKilo* kGiga), kLive,
     "The maximum total size of the messages queued for one client."},
    {"limits.bridge_queued_messages", FIELD(limits.bridge_queued_messages),
     number(1, 1'000'000'000), kLive,
     "The maximum number of messages queued for one bridge (see bridge.file) or database sink "
     "(docs/guides/postgresql.md). Beyond that, the oldest messages are dropped."},
    {"limits.bridge_queued_bytes", FIELD(limits.bridge_queued_bytes), size(kKilo, kKilo* kGiga),
     kLive,
     "The maximum total size of the messages queued for one bridge or database sink. Beyond that, "
     "the oldest messages are dropped."},
    {"queue_full", FIELD(queue_full), any(), kLive,
     "The policy for a message whose subscriber has a full queue. Expired messages are always "
     "removed first. drop_oldest drops the oldest messages in that queue, and drop_newest drops "
     "the new message for that subscriber. With either, the publisher gets its acknowledgement, "
     "all other subscribers get the message, and 'tandemqctl drops' shows the loss. reject "
     "delivers the message to nobody and sends reason code 0x97 to the publisher; an MQTT 3 "
     "publisher waits, as with block. block withholds the acknowledgement until the queue has "
     "room. With reject or block, one full queue stops everyone who publishes to its topics. "
     "To choose another policy for some topics, repeat the key with a rule such as 'block topic "
     "orders/#'. The first matching filter applies."},
    {"limits.block_timeout_ms", FIELD(limits.block_timeout), number(1, 3'600'000), kLive,
     "How long a publisher may wait for a full queue before it is disconnected, in milliseconds."},
    {"limits.outbox_bytes", FIELD(limits.outbox_bytes), size(4 * kKilo, kGiga), kLive,
     "The maximum amount of unsent output for one connection. A client that reads too slowly first "
     "loses QoS 0 messages, and is then disconnected. A sink may have four times as much."},
    {"limits.max_topic_alias", FIELD(limits.max_topic_alias), number(0, 65'535), kLive,
     "The maximum number of topic aliases that a client may assign. 0 disables them. A client with "
     "a persistent session is told this number only on a listener with offer_topic_aliases=true."},
    {"limits.max_topic_levels", FIELD(limits.max_topic_levels), number(1, 65'535), kLive,
     "The maximum number of levels in a topic name or topic filter."},
    {"limits.max_subscriptions", FIELD(limits.max_subscriptions), number(1, 100 * kMillion), kLive,
     "The maximum number of subscriptions per session. Two limits apply to all sessions together: "
     "25,000 shared subscription groups, and 100,000 levels beyond the 16th in wildcard filters. A "
     "value above 100,000 raises both in proportion."},
    {"limits.max_retained_messages", FIELD(limits.max_retained_messages),
     with_none(number(0, 1'000 * kMillion)), kLive,
     "The maximum number of retained messages. A message that would exceed it is refused (0x97); a "
     "will is published but not retained."},
    {"limits.max_retained_bytes", FIELD(limits.max_retained_bytes),
     with_none(size(0, kKilo* kGiga)), kLive,
     "The maximum total size of retained messages, counting payloads, topics and properties. A "
     "message that would exceed it is refused (0x97)."},
    {"limits.max_sessions", FIELD(limits.max_sessions), number(0, 100'000'000), kLive,
     "The maximum number of persistent sessions. At the limit, clients that ask for a new one are "
     "refused (0x97), while other clients can still connect. 0 means no limit."},
    {"limits.sessions_per_user", FIELD(limits.sessions_per_user), number(0, 100'000'000), kLive,
     "The maximum number of persistent sessions per user. At the limit, that user's clients are "
     "refused if they ask for a new one (0x97). Anonymous clients are not counted. 0 means no "
     "limit."},
    {"limits.max_will_bytes", FIELD(limits.max_will_bytes), with_none(size(0, kKilo* kGiga)), kLive,
     "The maximum total size of all will messages, capped at an eighth of memory.max_bytes. Beyond "
     "that, clients that connect with a will are refused (0x97)."},
    {"limits.max_keepalive_s", FIELD(limits.max_keepalive_s), number(1, 65'535), kLive,
     "The longest Keep Alive, in seconds. An MQTT 5 client that asks for a longer one, or for "
     "none, is given this value (Server Keep Alive). Paho Python 1.6 ignores it, and is therefore "
     "disconnected when idle. 65535 means no limit."},
    {"limits.max_session_expiry_s", FIELD(limits.max_session_expiry_s),
     with_none(number(0, 0xFFFF'FFFF)), kLive,
     "The longest time for which a session is kept after its client disconnects, in seconds. "
     "4294967295 is the same as unlimited. With none, every session ends with its connection."},
    {"limits.session_expiry_v3_s", FIELD(limits.session_expiry_v3_s), number(0, 0xFFFF'FFFF), kLive,
     "How long the persistent session of an MQTT 3 client (Clean Session 0) and its queued "
     "messages are kept after it disconnects, in seconds; 2592000 is 30 days. MQTT 5 clients "
     "choose this time themselves. 0 keeps sessions forever, so clients that use a new client id "
     "each time will fill the disk. 'tandemqctl clients list --sessions --idle=7d' finds such "
     "sessions."},

    {"mqtt.max_qos", FIELD(limits.max_qos), number(0, 2), kLive,
     "The highest QoS that the broker supports. A message with a higher QoS is refused (0x9B), and "
     "a subscription is downgraded to this one."},
    {"mqtt.retain_available", FIELD(mqtt.retain_available), any(), kLive,
     "Whether clients may publish retained messages. If false, such messages are refused (0x9A)."},
    {"mqtt.queue_qos0", FIELD(mqtt.queue_qos0), any(), kLive,
     "Whether QoS 0 messages are queued for offline clients with a persistent session."},
    {"mqtt.message_expiry", FIELD(expiry_rules), any(), kLive,
     "Deletes queued, unacknowledged and retained messages at this age, including those that are "
     "already stored. A publisher's shorter Message Expiry Interval still applies. Repeat the key "
     "for more rules; the first matching filter applies. Example: '60 topic valves/+/set'."},
    {"mqtt.share_strategy", FIELD(mqtt.share_strategy), words(kStrategies), kLive,
     "How shared subscriptions choose a member. work_queue takes any that has room. by_publisher "
     "and by_topic keep each client id or topic with one member, in order, even if it is offline."},
    {"mqtt.allow_empty_client_id", FIELD(mqtt.allow_empty_client_id), any(), kLive,
     "Whether clients may connect without a client id, and have the broker assign one."},
    {"mqtt.allow_control_characters", FIELD(mqtt.allow_control_characters), any(), kLive,
     "Whether topic names and filters may contain control characters such as a line feed (U+0001 "
     "to U+001F and U+007F to U+009F). If false, they are refused (0x90, 0x8F)."},
    {"mqtt.refused_publish", FIELD(mqtt.refused_publish), words(kRefusedPublish), kLive,
     "The response when an MQTT 3 client publishes a message that can never be accepted, for "
     "example because access to its topic is denied or it exceeds limits.max_packet_size. MQTT 3 "
     "has no way to refuse a message. With acknowledge, the broker acknowledges the message, drops "
     "it, and logs the client and the topic. With close, it closes the connection; most clients "
     "then reconnect and resend the message endlessly."},
    {"mqtt.check_payload_format", FIELD(mqtt.check_payload_format), any(), kLive,
     "Whether to refuse a message (0x99) whose payload is declared as UTF-8 but is not valid "
     "UTF-8."},
    {"mqtt.will_grace_s", FIELD(mqtt.will_grace), number(0, 86'400), kLive,
     "How long clients have to reconnect after a takeover or restart before their wills are "
     "published, in seconds. If a client's Will Delay Interval is longer, that applies instead. "
     "With 0, these wills are published at once."},
    {"mqtt.sparkplug_certificates", FIELD(mqtt.sparkplug_certificates), any(), kLive,
     "Whether the latest birth certificate of each Sparkplug node and device is kept as a retained "
     "message under $sparkplug/certificates."},
    {"mqtt.client_events", FIELD(mqtt.client_events), any(), kLive,
     "Whether a JSON message is published under $SYS/brokers whenever a client connects or "
     "disconnects. Every connection is then recorded in the log, even with a clean session."},
    {"mqtt.sys_interval_s", FIELD(mqtt.sys_interval), number(0, 86'400), kLive,
     "The interval between updates of the $SYS topics, in seconds. 0 disables them."},
    {"mqtt.dead_letter_topic", FIELD(mqtt.dead_letter_topic), any(), kLive,
     "A topic prefix for dropped messages, which are republished as PREFIX/REASON/TOPIC. Messages "
     "that are on disk only (see memory.message_cache_bytes) are counted but not republished. "
     "That includes most of the backlog of a broker that was started without this setting. If "
     "empty, dropped messages are only counted."},
    {"mqtt.server_reference", FIELD(mqtt.server_reference), any(), kLive,
     "The Server Reference that clients are sent when this node stops (0x9C), such as the address "
     "of the pair. Clients based on libmosquitto do not reconnect after receiving it. If empty, "
     "connections are closed without DISCONNECT."},
    {"mqtt.response_information", FIELD(mqtt.response_information), any(), kLive,
     "The Response Information for clients that request it. If empty, none is sent."},

    // ---- alert.*
    {"alert.webhook", FIELD(alert.webhook), secret_text(), kLive,
     "An http:// or https:// URL to which alerts are posted: that of Slack, Mattermost, Teams, "
     "Discord, Google Chat, Telegram, Gotify, ntfy or your own service. The URL determines the "
     "format. It is a secret, and is never shown. See docs/guides/alerts.md."},
    {"alert.heartbeat_url", FIELD(alert.heartbeat_url), secret_text(), kLive,
     "A URL that the primary requests every minute while it serves clients. The service behind it "
     "raises the alarm when the requests stop, as they do when both machines fail. The URL is a "
     "secret, and is never shown."},
    {"alert.smtp", FIELD(alert.smtp), any(), kLive,
     "The mail server that relays alerts: smtp://HOST:PORT, or smtps://HOST:PORT if the connection "
     "begins with TLS. The default ports are 587 and 465. It needs alert.from and alert.to. If "
     "empty, no mail is sent."},
    {"alert.smtp_tls", FIELD(alert.smtp_tls), words(kMailTlsModes), kLive,
     "Whether an smtp:// server must offer STARTTLS, with a valid certificate. With auto, STARTTLS "
     "is required unless the server is on a loopback address."},
    {"alert.smtp_user", FIELD(alert.smtp_user), any(), kLive,
     "The user name for the mail server. If empty, the broker does not log in."},
    {"alert.smtp_password", FIELD(alert.smtp_password), secret_text(), kLive,
     "The password of alert.smtp_user. It is never shown."},
    {"alert.from", FIELD(alert.from), any(), kLive, "The mail address from which alerts are sent."},
    {"alert.to", FIELD(alert.to), any(), kLive,
     "The mail addresses that receive alerts: at most 20, separated by commas or spaces."},
    {"alert.ca", FIELD(alert.ca), any(), kLive,
     "A PEM file with additional CA certificates for the servers of alert.webhook, "
     "alert.heartbeat_url and alert.smtp. On RHEL they replace the CAs that the machine trusts. "
     "Each node needs this setting and the file."},
    {"alert.delay_s", FIELD(alert.delay), number(0, 86'400), kLive,
     "How long a problem must last before it raises an alert, in seconds. The default allows for "
     "the reboot of a standby. A problem that stops the service or endangers the data waits at "
     "most 15 seconds, and a failover does not wait."},
    {"alert.min_clients", FIELD(alert.min_clients), number(0, 100), kLive,
     "The number of clients that must have the same problem, such as a wrong password or frequent "
     "reconnects, before it becomes an alert. With 0, such problems never raise an alert."},
};

#undef FIELD

}  // namespace option_table

std::span<const ConfigOption> config_options() {
  return option_table::kRows;
}

}  // namespace tandemq
