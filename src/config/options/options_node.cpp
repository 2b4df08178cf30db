#include "base/log_level.hpp"
#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::array<std::string_view, 3> kAnonymous = {"loopback", "true", "false"};
constexpr std::array<std::string_view, 2> kOnDamage = {"stop", "quarantine"};
constexpr std::array<std::string_view, 2> kFormats = {"json", "text"};

constexpr ConfigOption kNodeOptions[] = {
    {"listener", [](Config& c) -> ConfigField { return &c.listeners; }, any(), kAfterRestart,
     "An address on which the broker accepts clients. Repeat the key for more listeners. The forms "
     "are mqtt://HOST:PORT for TCP, mqtts://HOST:PORT?cert=FILE&key=FILE for TLS, "
     "ws://HOST:PORT/PATH for WebSocket, wss:// for WebSocket over TLS, and unix:///PATH?mode=0660 "
     "for a Unix socket. HOST is a name, an IPv4 address, or an IPv6 address in brackets; 0.0.0.0 "
     "means all IPv4 addresses of the machine, and [::] all IPv6 addresses. The default ports are "
     "1883 (mqtt), 8883 (mqtts), 9001 (ws) and 9443 (wss). With port 0, the broker picks a free "
     "port and logs it. docs/reference/listeners.md lists the other parameters, which give a "
     "listener its own client certificates, proxies, users, access rules and limits. An empty "
     "value removes the listeners of earlier lines and files."},
    {"data.dir", [](Config& c) -> ConfigField { return &c.data_dir; }, any(), kAfterRestart,
     "The directory in which this node stores its write-ahead log (WAL) and its tables. Each "
     "running node needs a directory of its own."},
    {"node.id", [](Config& c) -> ConfigField { return &c.node_id; }, any(), kAfterRestart,
     "The name of this node: 1 to 32 letters, digits, '-' or '_'. The two nodes of a pair need "
     "different names. If empty, the node uses the name stored in data.dir, or else the host name "
     "up to its first dot. A longer host name is shortened in the middle."},
    {"cluster.id", [](Config& c) -> ConfigField { return &c.cluster_id; }, any(), kAfterRestart,
     "The name of the pair, 1 to 255 bytes. It must be the same on both nodes, and different for "
     "each pair. A node refuses to connect to a node of another cluster, or to start with data "
     "from one."},
    {"admin.socket", [](Config& c) -> ConfigField { return &c.admin_socket; }, any(), kAfterRestart,
     "The Unix socket to which tandemqctl connects. Anyone who can write to it can administer the "
     "broker."},
    {"admin.http", [](Config& c) -> ConfigField { return &c.admin_http; }, any(), kAfterRestart,
     "The address of the web console and the monitoring endpoints: HOST:PORT, or "
     "https://HOST:PORT?cert=FILE&key=FILE with the TLS parameters of a listener. 'tandemqctl "
     "console' prints a link to the console. The endpoints are /metrics for Prometheus, /status "
     "for JSON, and /health/live, /health/ready and /health/primary for load balancers; an https "
     "port also serves them over plain HTTP. Unless HOST is a loopback address, the console "
     "requires TLS, and /metrics and /status require admin.http_token_file. With port 0, the "
     "broker picks a free "
     "port and logs it. If empty, HTTP is disabled."},
    {"admin.http_token_file", [](Config& c) -> ConfigField { return &c.admin_http_token_file; },
     any(), kAfterRestart,
     "A file whose first line is the token for monitoring, at least 16 bytes long. Clients send it "
     "as 'Authorization: Bearer TOKEN'; /health/live, /health/ready and /health/primary work "
     "without it. If empty, /metrics and /status need no token if admin.http is on a loopback "
     "address, and are refused otherwise."},
    {"admin.sso_proxy", [](Config& c) -> ConfigField { return &c.admin_sso_proxies; }, any(),
     kAfterRestart,
     "The address or network of a proxy that signs people in to the web console with the headers "
     "X-Forwarded-User and X-Forwarded-Groups. If empty, single sign-on is disabled."},
    {"admin.sso_secret_file", [](Config& c) -> ConfigField { return &c.admin_sso_secret_file; },
     any(), kAfterRestart,
     "A file whose first line is the proxy's HTTP Basic password, at least 16 bytes long."},
    {"admin.sso_group", [](Config& c) -> ConfigField { return &c.admin_sso_groups; }, any(), kLive,
     "ROLE GROUP gives the members of a single sign-on group the role viewer, operator or admin."},
    {"admin.group", [](Config& c) -> ConfigField { return &c.admin_group; }, any(), kAfterRestart,
     "The Unix group whose members may use admin.socket, in addition to its owner. The user that "
     "runs the broker must be a member. If empty, the group of the broker process is used."},
    {"shutdown.delay_ms", [](Config& c) -> ConfigField { return &c.shutdown_delay; },
     number(0, 600'000), kLive,
     "If not 0, SIGTERM makes a primary hand over to its standby, and exit this many milliseconds "
     "later. Clients that still connect to it meanwhile get a response instead of a timeout. A "
     "standby, and a primary that cannot hand over, stop at once, and so does a node that gets a "
     "second signal. Keep the delay below the time after which the process is killed."},
    {"threads.net", [](Config& c) -> ConfigField { return &c.threads_net; }, any(), kAfterRestart,
     "The number of network threads: 0 to 128, or auto. They perform the TLS handshakes, and take "
     "over client connections whenever the core thread would be more than half busy. With 0, the "
     "core thread does all this work. auto means 0 on a machine with one or two processors, and "
     "otherwise the number of processors minus 2, up to 6. A CPU quota of the cgroup counts as "
     "that "
     "many processors, rounded up."},
    {"threads.net_always", [](Config& c) -> ConfigField { return &c.threads_net_always; }, any(),
     kAfterRestart,
     "Whether the network threads serve client connections even when the load is low. This costs "
     "more CPU time on a quiet broker.",
     kUnlisted},
    {"log.level", [](Config& c) -> ConfigField { return &c.log_level; }, words(kLogLevels), kLive,
     "The lowest severity that is logged."},

    {"auth.anonymous", [](Config& c) -> ConfigField { return &c.auth.anonymous; },
     words(kAnonymous), kLive,
     "Whether clients may connect without a user name: on every listener (true), on no listener "
     "(false), or only on listeners with a loopback address (loopback)."},
    {"auth.password_file", [](Config& c) -> ConfigField { return &c.auth.password_file; }, any(),
     kLive,
     "The file of users and password hashes, with one USER:HASH per line. Add users with "
     "'tandemqctl passwd set USER'; files from mosquitto_passwd work unchanged. SIGHUP rereads the "
     "file. If empty, the users are stored only in the broker's data; see users.file."},
    {"auth.acl_file", [](Config& c) -> ConfigField { return &c.auth.acl_file; }, any(), kLive,
     "The file of access rules, in the syntax of Mosquitto's ACL files. SIGHUP rereads the file. "
     "If empty, every client may publish and subscribe to every topic."},
    {"auth.sessions_by_user", [](Config& c) -> ConfigField { return &c.auth.sessions_by_user; },
     any(), kLive,
     "Whether only the user who created a session may resume or end it. If false, any user who "
     "connects with the same client id gets the session's messages, which suits accounts that "
     "share devices. The session of an anonymous client is always open to everyone."},
    {"auth.keep_connections", [](Config& c) -> ConfigField { return &c.auth.keep_connections; },
     any(), kLive,
     "Whether clients stay connected when their password or pre-shared key is replaced, their "
     "token's key is removed, their certificate is revoked, or anonymous access ends. Set it "
     "during a planned rotation; setting it back to false disconnects them. Deleting a user still "
     "disconnects its clients, but keeps their sessions."},
    {"auth.trust", [](Config& c) -> ConfigField { return &c.trust_rules; }, any(), kLive,
     "Grants a trusted role to clients: 'ROLE user NAME', or 'ROLE address NETWORK' for clients "
     "that do not log in. Repeat the key for more rules. The role bridge is for bridges that "
     "connect from other sites: the broker accepts the identities and timestamps of their messages "
     "(docs/reference/bridges.md). The role sink allows client ids that begin with $sink/, which "
     "get the queue limits of a bridge; the local Unix user tandemq-sink always has this role. "
     "Example: 'bridge user plant7'."},
    {"auth.jwt_keys", [](Config& c) -> ConfigField { return &c.auth.jwt_keys; }, any(), kLive,
     "The file of keys that verify JSON Web Tokens: a JWK Set, PEM public keys, or one line with a "
     "secret of at least 32 bytes. Clients send the token as their password (docs/guides/jwt.md). "
     "SIGHUP rereads the file. If empty, the keys come from auth.jwt_keys_url or auth.jwt_issuer."},
    {"auth.jwt_keys_url", [](Config& c) -> ConfigField { return &c.auth.jwt_keys_url; }, any(),
     kLive,
     "The URL of the JWK Set of an identity provider that has no OpenID discovery. It requires "
     "auth.jwt_audience, and is not used if auth.jwt_keys is set."},
    {"auth.jwt_issuer", [](Config& c) -> ConfigField { return &c.auth.jwt_issuer; }, any(), kLive,
     "The value that a token's 'iss' claim must have. If empty, the claim is not checked. If the "
     "value is a URL, and auth.jwt_keys and auth.jwt_keys_url are empty, the broker finds the keys "
     "by OpenID discovery. That requires auth.jwt_audience."},
    {"auth.jwt_audience", [](Config& c) -> ConfigField { return &c.auth.jwt_audience; }, any(),
     kLive,
     "The name that a token's 'aud' claim must contain. If empty, tokens with an 'aud' claim are "
     "refused, because they are meant for another service."},
    {"auth.jwt_user_claim", [](Config& c) -> ConfigField { return &c.auth.jwt_user_claim; }, any(),
     kLive,
     "The claim that holds the user name. If the client also sends a user name, the two must "
     "match."},
    {"auth.jwt_roles_claim", [](Config& c) -> ConfigField { return &c.auth.jwt_roles_claim; },
     any(), kLive,
     "The claim that lists the client's roles, as defined in auth.acl_file. The client has these "
     "roles for as long as it is connected. Dots name a nested claim, as in realm_access.roles. If "
     "empty, tokens grant no roles."},

    {"auth.max_failures", [](Config& c) -> ConfigField { return &c.auth.max_failures; },
     number(0, 1'000), kLive,
     "The number of wrong passwords that one address (for IPv6, one /64 network) may send without "
     "penalty. After that, the response to each wrong password is delayed, first by one second and "
     "then twice as long each time. At most this many logins from the address are then checked at "
     "once, and the others are refused (0x9F; MQTT 3: code 3). Correct passwords are not delayed, "
     "and repeating the same wrong password does not count. The count resets an hour after the "
     "last wrong password. The web console also counts by account name. 0 disables this "
     "protection."},
    {"auth.max_failure_delay_s", [](Config& c) -> ConfigField { return &c.auth.max_failure_delay; },
     number(1, 3'600), kLive, "The longest delay after a wrong password, in seconds."},
    {"auth.console_idle_timeout_s",
     [](Config& c) -> ConfigField { return &c.auth.console_idle_timeout; }, number(0, 43'200),
     kLive,
     "A session of the web console ends after this many seconds without a click, a key press or "
     "scrolling. A new value applies from a session's next use. API tokens, and sessions from "
     "'tandemqctl console --days', are exempt. 0 disables the timeout."},
    {"auth.http_url", [](Config& c) -> ConfigField { return &c.auth.http_url; }, any(),
     kAfterRestart,
     "The URL of a service that authenticates users who are not in auth.password_file: "
     "http://HOST:PORT/PATH, or https://. docs/guides/http-login.md describes the request and the "
     "response. "
     "If the service does not respond, the broker retries for up to 20 seconds and then closes the "
     "client's connection. If empty, no service is used."},
    {"auth.http_ca", [](Config& c) -> ConfigField { return &c.auth.http_ca; }, any(), kAfterRestart,
     "A PEM file with the CA certificates that verify the server at auth.http_url, and the "
     "provider of token keys. If empty, the system's trusted CAs are used."},
    {"auth.http_timeout_ms", [](Config& c) -> ConfigField { return &c.auth.http_timeout; },
     number(100, 60'000), kAfterRestart,
     "The timeout for one request to auth.http_url, in milliseconds."},
    {"auth.http_status_only", [](Config& c) -> ConfigField { return &c.auth.http_status_only; },
     any(), kAfterRestart,
     "Whether auth.http_url may respond with only a status, as services for mosquitto-go-auth and "
     "EMQX do. Status 2xx then allows the login unless the body denies it, and 4xx denies it, "
     "except for 408 and 429. If false, every status but 200 is a failure of the service."},

    {"users.file", [](Config& c) -> ConfigField { return &c.users_file; }, any(), kAfterRestart,
     "A file with one NAME:PASSWORD on each line, for a broker without auth.password_file. The "
     "passwords are hashed, and these users go into the first version of the configuration, as do "
     "those in the environment variable TANDEMQ_USERS. After that the file is ignored, unless "
     "config.managed lists passwd. A PASSWORD may also be a hash as in auth.password_file."},
    {"config.managed", [](Config& c) -> ConfigField { return &c.managed; }, any(), kAfterRestart,
     "The shared files that a tool such as Kubernetes or Ansible owns, separated by spaces: passwd "
     "(auth.password_file, or else users.file), acl, jwt-keys, bridges, and the files of a "
     "listener, such as 8883.cert and 8883.key. The broker reads them every 2 seconds and applies "
     "a change without a reload, and commands do not change them. Give both nodes the same list. "
     "See docs/guides/configuration.md."},

    {"bridge.file", [](Config& c) -> ConfigField { return &c.bridge_file; }, any(), kLive,
     "The file that defines bridges to other sites (docs/reference/bridges.md). An edit takes "
     "effect on both nodes at the next reload or start. Changes made by commands are written back "
     "to the file."},

    {"audit.destination", [](Config& c) -> ConfigField { return &c.audit.destination; }, any(),
     kAfterRestart,
     "Where the audit trail goes: none, stderr, journal, or the absolute path of a file. The trail "
     "records each client that connects, disconnects, is refused or is denied access, and each "
     "tandemqctl command. With none, changes and console logins are still audited, in the normal "
     "log. SIGHUP reopens the file. docs/reference/audit.md describes the fields."},
    {"audit.format", [](Config& c) -> ConfigField { return &c.audit.format; }, words(kFormats),
     kAfterRestart,
     "The format of the audit trail. The journal gets structured fields in either case."},

    {"timeline.keep_days", [](Config& c) -> ConfigField { return &c.timeline.keep_days; },
     number(1, 366), kLive,
     "How long this node keeps the timeline, which has the events, past problems, connections, "
     "drops and charts of the pair."},
    {"timeline.max_bytes", [](Config& c) -> ConfigField { return &c.timeline.max_bytes; },
     size(kMega, 16 * kGiga), kLive,
     "The maximum size of data.dir/timeline. A full timeline deletes the oldest of its most "
     "frequent events, so a flood does not displace rare ones. Unless you set it, it is at most "
     "1/32 of the disk."},

    {"store.sync", [](Config& c) -> ConfigField { return &c.store.sync; }, any(), kAfterRestart,
     "When the WAL is flushed to disk while the node has no standby in sync; with one, "
     "replication.mode decides. commit flushes before each acknowledgement, so no acknowledged "
     "message is lost in a power failure. interval:MS flushes every MS milliseconds (1 to 60000), "
     "so a power failure can lose the messages of one interval. never leaves flushing to the "
     "operating system, so a power failure can lose up to half a minute. A crash of the broker "
     "alone loses nothing with any of these."},
    {"store.commit_window_ms", [](Config& c) -> ConfigField { return &c.store.commit_window_ms; },
     any(), kLive,
     "How long the broker collects messages after one commit before it starts the next: 0 to 1000 "
     "milliseconds, or auto. This saves disk flushes and CPU time, but delays acknowledgements and "
     "deliveries by up to about this long. It does not delay the first message after a pause, a "
     "publisher that waits for each acknowledgement, or messages with an 'immediate' rule (see "
     "ack). 0 disables the window. auto means 10 while each commit flushes the disk, and 2 "
     "otherwise."},
    {"store.on_damage", [](Config& c) -> ConfigField { return &c.store.on_damage; },
     words(kOnDamage), kAfterRestart,
     "The action to take when a node finds damaged data at startup. With stop, it reports the "
     "damage and exits; adding --repair to its command line then starts it without the damaged "
     "data. With quarantine, it starts without that data right away. Either way the data is moved "
     "to data.dir/quarantine. A node of a pair always starts, and gets a full sync from the other "
     "node."},
    {"store.log_keep_bytes", [](Config& c) -> ConfigField { return &c.store.log_keep_bytes; },
     size(kMega, kKilo* kGiga), kAfterRestart,
     "The amount of old WAL that is kept for 'tandemqctl explain' after nothing else needs it. "
     "This is also the size of a WAL segment, up to 64M. The WAL can exceed this amount by three "
     "segments. Unless you set it, it is at most 1/64 of the disk."},
    {"store.low_bytes", [](Config& c) -> ConfigField { return &c.store.low_bytes; },
     size(0, kKilo* kGiga), kAfterRestart,
     "The free disk space below which the broker refuses messages that it would have to store "
     "(0x97; MQTT 3 clients wait), new persistent sessions, and their subscriptions. It accepts "
     "them again as soon as there is space. Unless you set it, it is at most 1/4 of the disk."},
    {"store.min_free_bytes", [](Config& c) -> ConfigField { return &c.store.min_free_bytes; },
     size(0, kKilo* kGiga), kAfterRestart,
     "The free disk space that a node needs in order to start. Unless you set it, it is at most "
     "1/16 of the disk, and at most store.low_bytes."},
    {"store.scrub_bytes_per_day",
     [](Config& c) -> ConfigField { return &c.store.scrub_bytes_per_day; }, size(0, kMega* kGiga),
     kAfterRestart,
     "The rate at which the node rereads its stored data in the background and verifies the "
     "checksums, so that it finds damage before the data is needed. A store smaller than 16M is "
     "read only as often as one of 16M. 0 disables scrubbing."},
    {"store.archive_dir", [](Config& c) -> ConfigField { return &c.store.archive_dir; }, any(),
     kAfterRestart,
     "A directory that receives a copy of the whole WAL, for point-in-time recovery with "
     "'tandemqctl backup restore --until'. You may delete old files from it at any time. If empty, "
     "the WAL is not archived."},
};

}  // namespace

std::span<const ConfigOption> node_options() {
  return kNodeOptions;
}

}  // namespace tandemq
