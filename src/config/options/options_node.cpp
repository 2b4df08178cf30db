#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::array<std::string_view, 5> kLogLevels = {"trace", "debug", "info", "warn", "error"};
constexpr std::array<std::string_view, 3> kAnonymous = {"loopback", "true", "false"};
constexpr std::array<std::string_view, 2> kOnDamage = {"stop", "quarantine"};
constexpr std::array<std::string_view, 2> kFormats = {"json", "text"};

constexpr ConfigOption kNodeOptions[] = {
    {"listener", [](Config& c) -> ConfigField { return &c.listeners; }, any(), kAfterRestart,
     "An address on which clients connect: mqtt://HOST:PORT. HOST is a name, an IPv4 address "
     "or an IPv6 address in brackets. mqtt://0.0.0.0:1883 accepts connections on all IPv4 "
     "addresses of the machine, mqtt://[::]:1883 on all IPv6 addresses. Repeat the key for "
     "more listeners. mqtts://HOST:PORT?cert=FILE&key=FILE uses TLS, ws://HOST:PORT/PATH is "
     "MQTT over WebSocket, wss:// the same with TLS, and unix:///PATH?mode=0660 a unix socket. "
     "The default ports are 1883, 8883, 9001 and 9443. With port 0 the broker chooses a free "
     "port and logs it. docs/LISTENERS.md lists all parameters, such as client certificates, "
     "proxies, users, rules and limits of one listener."},
    {"data.dir", [](Config& c) -> ConfigField { return &c.data_dir; }, any(), kAfterRestart,
     "The directory with the log and the tables of this node. Two running nodes cannot share it."},
    {"node.id", [](Config& c) -> ConfigField { return &c.node_id; }, any(), kAfterRestart,
     "The name of this node: 1 to 32 letters, digits, '-' or '_'. The two nodes of a pair need "
     "different names. Empty: the name stored in data.dir, or the host name."},
    {"cluster.id", [](Config& c) -> ConfigField { return &c.cluster_id; }, any(), kAfterRestart,
     "The name of the pair, 1 to 255 bytes, the same on both nodes. Another pair needs another "
     "name. A node refuses to connect to a node of another cluster, and to start with its "
     "data."},
    {"admin.socket", [](Config& c) -> ConfigField { return &c.admin_socket; }, any(), kAfterRestart,
     "The unix socket for tandemqctl. Every user with the right to write to it can administer "
     "the broker."},
    {"admin.http", [](Config& c) -> ConfigField { return &c.admin_http; }, any(), kAfterRestart,
     "The address of the web console ('tandemqctl console' prints a link) and of the HTTP "
     "interface for monitoring: /metrics for Prometheus, /health/live, /health/ready and "
     "/health/primary for load balancers, /status as JSON. HOST:PORT, or with TLS "
     "https://HOST:PORT?cert=FILE&key=FILE, with the parameters of listeners; that port also "
     "answers monitoring without TLS. If HOST is not a loopback address, the console needs "
     "TLS, and admin.http_token_file must be set. With port 0 the broker chooses a free port "
     "and logs it. Empty: off."},
    {"admin.http_token_file", [](Config& c) -> ConfigField { return &c.admin_http_token_file; },
     any(), kAfterRestart,
     "A file whose first line, 16 bytes or more, is the token for monitoring, sent as "
     "'Authorization: Bearer TOKEN'. /health/live, /health/ready and /health/primary need no "
     "token. Required if the HOST of admin.http is not a loopback address. Empty: no token."},
    {"admin.group", [](Config& c) -> ConfigField { return &c.admin_group; }, any(), kAfterRestart,
     "The group whose members may use admin.socket, besides its owner. The user of the broker "
     "must be a member. Empty: the group of the process."},
    {"threads.net", [](Config& c) -> ConfigField { return &c.threads_net; }, any(), kAfterRestart,
     "Threads for the connections of clients, 0 to 128. They do the TLS handshakes, and serve the "
     "connections while the core thread would be more than half busy. 0: the core thread does "
     "all this work. auto: 0 on a machine with one or two processors, otherwise the number of "
     "processors minus 2, at most 6."},
    {"threads.net_always", [](Config& c) -> ConfigField { return &c.threads_net_always; }, any(),
     kAfterRestart,
     "Whether the threads of threads.net serve the connections at any load. A quiet broker then "
     "takes more CPU time."},
    {"log.level", [](Config& c) -> ConfigField { return &c.log_level; }, words(kLogLevels), kLive,
     "The lowest severity that is logged."},

    {"auth.anonymous", [](Config& c) -> ConfigField { return &c.auth.anonymous; },
     words(kAnonymous), kLive,
     "Whether clients may connect without a user name: true: on every listener; false: on "
     "none; loopback: only on listeners at a loopback address."},
    {"auth.password_file", [](Config& c) -> ConfigField { return &c.auth.password_file; }, any(),
     kLive,
     "The file of users and password hashes, with a line USER:HASH each. 'tandemqctl passwd "
     "set USER' writes it. Files of mosquitto_passwd work unchanged. Empty: no user has a "
     "password. SIGHUP reads the file again."},
    {"auth.acl_file", [](Config& c) -> ConfigField { return &c.auth.acl_file; }, any(), kLive,
     "The file of access rules, in the syntax of Mosquitto's ACL files. Empty: every client "
     "may publish and subscribe to everything. SIGHUP reads the file again."},
    {"auth.sessions_by_user", [](Config& c) -> ConfigField { return &c.auth.sessions_by_user; },
     any(), kLive,
     "Whether only the user that opened a session may resume or end it. false: any user that "
     "connects with its client id gets its messages, for accounts that share devices. The "
     "session of an anonymous client is open to all."},
    {"auth.trust", [](Config& c) -> ConfigField { return &c.trust_rules; }, any(), kLive,
     "Clients that are trusted in a role: 'ROLE user NAME', or 'ROLE address NETWORK' where "
     "clients have no login. Repeat the key for more. The role bridge is for bridges that other "
     "sites connect to this broker: the identity and time of their messages are believed; see "
     "docs/BRIDGES.md. The role sink allows client ids that begin with $sink/, which have the "
     "queue limits of a bridge; the Unix user tandemq-sink on this machine always has it. Example: "
     "'bridge user plant7'."},
    {"auth.jwt_keys", [](Config& c) -> ConfigField { return &c.auth.jwt_keys; }, any(), kLive,
     "The file of keys that verify JSON Web Tokens: a JWK Set, public keys in PEM, or a secret "
     "of 32 bytes or more on one line. Clients send the token as their password; see "
     "docs/JWT.md. Empty: tokens are not accepted. SIGHUP reads the file again."},
    {"auth.jwt_issuer", [](Config& c) -> ConfigField { return &c.auth.jwt_issuer; }, any(), kLive,
     "The required value of the claim iss. Empty: not checked."},
    {"auth.jwt_audience", [](Config& c) -> ConfigField { return &c.auth.jwt_audience; }, any(),
     kLive,
     "The name that the claim aud must contain. Empty: tokens with an aud are refused, because "
     "they are meant for another service."},
    {"auth.jwt_user_claim", [](Config& c) -> ConfigField { return &c.auth.jwt_user_claim; }, any(),
     kLive,
     "The claim with the user name. If the client also sends a user name, it must be the same."},
    {"auth.jwt_roles_claim", [](Config& c) -> ConfigField { return &c.auth.jwt_roles_claim; },
     any(), kLive,
     "The claim with a list of roles of auth.acl_file. The client has these roles while it is "
     "connected. Empty: tokens give no roles."},

    {"auth.max_failures", [](Config& c) -> ConfigField { return &c.auth.max_failures; },
     number(0, 1'000), kLive,
     "Wrong passwords that are free for each address (of IPv6 the first 64 bits). After that, "
     "the answer to each further wrong one is delayed by one second, doubled each time, and at "
     "most this many are checked at the same time; others are refused (0x9F, MQTT 3: code 3). "
     "Clients with the right password are not delayed. The same wrong password again does not "
     "count. An address is forgotten an hour after its last wrong password. 0: off."},
    {"auth.max_failure_delay_s", [](Config& c) -> ConfigField { return &c.auth.max_failure_delay; },
     number(1, 3'600), kLive, "The longest delay after a wrong password, in seconds."},
    {"auth.http_url", [](Config& c) -> ConfigField { return &c.auth.http_url; }, any(),
     kAfterRestart,
     "A service that checks users that are not in auth.password_file: http://HOST:PORT/PATH or "
     "https://. docs/SECURITY.md describes the request and the answer. If the service does not "
     "answer, a login is tried again for up to 20 s, and then its connection is closed. Empty: "
     "off."},
    {"auth.http_ca", [](Config& c) -> ConfigField { return &c.auth.http_ca; }, any(), kAfterRestart,
     "The file of authorities, in PEM, that may sign the certificate of auth.http_url. Empty: "
     "the authorities that this machine trusts."},
    {"auth.http_timeout_ms", [](Config& c) -> ConfigField { return &c.auth.http_timeout; },
     number(100, 60'000), kAfterRestart,
     "Milliseconds after which a request to auth.http_url fails."},

    {"bridge.file", [](Config& c) -> ConfigField { return &c.bridge_file; }, any(), kLive,
     "A file of bridges to other sites. If it has changed, a start or a reload of the primary "
     "applies it as 'tandemqctl bridge apply' does; see docs/BRIDGES.md."},

    {"audit.destination", [](Config& c) -> ConfigField { return &c.audit.destination; }, any(),
     kAfterRestart,
     "Where the audit trail is written: none, stderr, journal, or the path of a file. It has a "
     "line for each client that connects, disconnects, is refused or lacks a right, and for "
     "each command of tandemqctl. SIGHUP reopens the file. docs/AUDIT.md describes the fields."},
    {"audit.format", [](Config& c) -> ConfigField { return &c.audit.format; }, words(kFormats),
     kAfterRestart, "The format of the audit trail: json or text. The journal always gets fields."},

    {"store.sync", [](Config& c) -> ConfigField { return &c.store.sync; }, any(), kAfterRestart,
     "When a node without a standby in sync forces the log to the disk. commit: before a message "
     "is acknowledged, so a power loss does not lose acknowledged messages. interval:MS: every MS "
     "milliseconds, 1 to 60000; a crash of the broker loses nothing, a power loss what was "
     "acknowledged in that time. never: the operating system decides; a crash of the broker loses "
     "nothing, a power loss up to half a minute. With a standby in sync replication.mode decides."},
    {"store.commit_window_ms", [](Config& c) -> ConfigField { return &c.store.commit_window_ms; },
     any(), kLive,
     "For how long after a commit further messages are gathered for the next one, 0 to 1000 "
     "milliseconds. It saves syncs and CPU time, and delays acknowledgements and deliveries by "
     "about "
     "this time at most. The first message after a pause does not wait, nor does a publisher that "
     "waits for each acknowledgement, or a message with an 'immediate' rule (see ack). 0: no "
     "gathering. auto: 10 while each commit syncs the disk, otherwise 2."},
    {"store.on_damage", [](Config& c) -> ConfigField { return &c.store.on_damage; },
     words(kOnDamage), kAfterRestart,
     "What happens if data on the disk are damaged. stop: the node does not start and says "
     "what is damaged; 'tandemqd --repair' starts it without these data. quarantine: the node "
     "starts without these data. Both move them to data.dir/quarantine. A node of a pair always "
     "starts, and gets a full sync from the other node."},
    {"store.log_keep_bytes", [](Config& c) -> ConfigField { return &c.store.log_keep_bytes; },
     size(kMega, kKilo* kGiga), kAfterRestart,
     "Bytes of the log that are kept for 'tandemqctl explain' when they are no longer needed "
     "otherwise. The log consists of files of this size, at most 64M, and takes up to two "
     "more."},
    {"store.low_bytes", [](Config& c) -> ConfigField { return &c.store.low_bytes; },
     size(0, kKilo* kGiga), kAfterRestart,
     "Free bytes on the disk below which the broker refuses messages that it would have to "
     "store (0x97; MQTT 3 clients wait), new persistent sessions and their subscriptions. It "
     "accepts them again when there is space."},
    {"store.min_free_bytes", [](Config& c) -> ConfigField { return &c.store.min_free_bytes; },
     size(0, kKilo* kGiga), kAfterRestart,
     "Free bytes on the disk below which a node does not start."},
    {"store.scrub_bytes_per_day",
     [](Config& c) -> ConfigField { return &c.store.scrub_bytes_per_day; }, size(0, kMega* kGiga),
     kAfterRestart,
     "How fast the node reads its stored data in the background and verifies their checksums, so "
     "that damage is found before the data are needed. A small store is read at most once in the "
     "time that 16M take. 0: off."},
    {"store.archive_dir", [](Config& c) -> ConfigField { return &c.store.archive_dir; }, any(),
     kAfterRestart,
     "A directory for a copy of the whole log, for 'tandemqctl backup restore --until'. You may "
     "delete old files there at any time. Empty: the log is not archived."},
};

}  // namespace

std::span<const ConfigOption> node_options() {
  return kNodeOptions;
}

}  // namespace tandemq
