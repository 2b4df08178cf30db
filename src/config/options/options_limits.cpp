#include "config/options/options_rows.hpp"
#include "config/queue_full_rule.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::uint64_t kMillion = 1'000'000;
// A Remaining Length of four bytes says at most 268,435,455, and five bytes go before the rest.
constexpr std::uint64_t kPacketSizeMax = 268'435'460;

constexpr std::array<std::string_view, 2> kRefusedPublish = {"acknowledge", "close"};

constexpr ConfigOption kLimitOptions[] = {
    {"memory.message_cache_bytes",
     [](Config& c) -> ConfigField { return &c.memory.message_cache_bytes; },
     size(kMega, kKilo* kGiga), kLive,
     "Memory for messages, in bytes. Beyond that, messages that wait for clients that are away "
     "stay only on the disk, and are read when the client returns. The broker uses at most a "
     "quarter of memory.max_bytes for this."},

    {"memory.login_cache_dir", [](Config& c) -> ConfigField { return &c.memory.login_cache_dir; },
     any(), kAfterRestart,
     "A directory on a tmpfs, where the digests of verified logins survive a restart of the "
     "broker, so that clients return without a slow hash. A reader of the file can guess passwords "
     "quickly, so only the broker's user may read it. auto: the directory in the environment "
     "variable TANDEMQ_LOGIN_CACHE_DIR, which the systemd unit sets, or else /dev/shm. Empty: the "
     "digests end with the process."},

    {"memory.max_bytes", [](Config& c) -> ConfigField { return &c.memory.max_bytes; },
     size(0, kKilo* kGiga), kLive,
     "Memory that this process may use, in bytes. Above 80 % the broker stops reading from the "
     "clients that publish most, above 90 % it closes new connections. Both end when "
     "memory is free again. Acknowledged messages are never dropped for this. Buffers and caches "
     "are sized to fit this limit; some of them follow a new value only after a restart. 0: the "
     "limit of the cgroup, or the memory of the machine."},

    {"limits.max_connections", [](Config& c) -> ConfigField { return &c.limits.max_connections; },
     number(0, 10 * kMillion), kLive,
     "Clients that may be connected at the same time. More are refused (0x97, MQTT 3: code 3). "
     "A client that is connected already may reconnect. 0: as many as the open files and the "
     "memory of the process allow; 'tandemqctl status' shows the number. A larger value than "
     "the open files allow has no effect."},
    {"limits.accept_rate", [](Config& c) -> ConfigField { return &c.limits.accept_rate; },
     number(0, kMillion), kLive,
     "New connections a second; further ones wait in the kernel. 0: no limit, so after a "
     "failover all clients reconnect as fast as the machine can serve them."},
    {"limits.connections_per_address",
     [](Config& c) -> ConfigField { return &c.limits.connections_per_address; },
     number(0, 10 * kMillion), kLive,
     "Connections from one IPv4 address, or one IPv6 network of 64 bits, at the same time. "
     "More are refused before a password is checked (0x97, MQTT 3: code 3). While eight of "
     "them are being refused, further ones are closed without an answer. 0: no limit."},
    {"limits.connections_per_user",
     [](Config& c) -> ConfigField { return &c.limits.connections_per_user; },
     number(0, 10 * kMillion), kLive,
     "Clients that may be connected with the same user name. More are refused (0x97, MQTT 3: "
     "code 3). Clients without a user name do not count. 0: no limit."},
    {"limits.connect_rate_per_address",
     [](Config& c) -> ConfigField { return &c.limits.connect_rate_per_address; },
     number(0, kMillion), kLive,
     "New connections a second from one address, as limits.connections_per_address defines it. "
     "More are closed without CONNACK, so that their clients try again. 0: no limit."},
    {"limits.message_rate", [](Config& c) -> ConfigField { return &c.limits.message_rate; },
     number(0, 10 * kMillion), kLive,
     "PUBLISH packets a second from one client. If a client sends more, the broker reads from "
     "it more slowly. No message is lost, and the client stays connected. 0: no limit."},
    {"limits.byte_rate", [](Config& c) -> ConfigField { return &c.limits.byte_rate; },
     size(0, kKilo* kGiga), kLive,
     "Bytes of PUBLISH packets a second from one client. If a client sends more, the broker reads "
     "from it more slowly. 0: no limit."},
    {"limits.connect_timeout_ms",
     [](Config& c) -> ConfigField { return &c.limits.connect_timeout; }, number(100, 600'000),
     kLive, "Milliseconds in which a new connection must send its CONNECT."},
    {"limits.max_packet_size", [](Config& c) -> ConfigField { return &c.limits.max_packet_size; },
     size(128, kPacketSizeMax), kLive,
     "The largest packet that a client may send, in bytes, with its headers. An MQTT 5 client "
     "that sends a larger one is disconnected (0x95). A larger message of an MQTT 3 client is "
     "dropped and logged, see mqtt.refused_publish. Mosquitto 2.1 has the same default; before "
     "2.1 it had no limit."},
    {"limits.receive_maximum", [](Config& c) -> ConfigField { return &c.limits.receive_maximum; },
     number(1, 65'535), kLive,
     "QoS 1 and 2 messages that a client may send before the first is acknowledged (Receive "
     "Maximum). An MQTT 5 client that sends more QoS 2 messages is disconnected (0x93). "
     "MQTT.js ignores a lower value."},
    {"limits.max_inflight", [](Config& c) -> ConfigField { return &c.limits.max_inflight; },
     number(1, 65'535), kLive,
     "QoS 1 and 2 messages that are sent to a client before it acknowledges the first, at most "
     "32,768. A client may ask for fewer. Beyond 100, a backlog is also limited by "
     "limits.outbox_bytes."},
    {"limits.max_queued_messages",
     [](Config& c) -> ConfigField { return &c.limits.max_queued_messages; }, number(1, 0xFFFF'FFFF),
     kLive, "Messages that may wait for one session while its client is away or slow."},
    {"limits.max_queued_bytes", [](Config& c) -> ConfigField { return &c.limits.max_queued_bytes; },
     size(kKilo, kKilo* kGiga), kLive, "Bytes of the messages that may wait for one session."},
    {"limits.bridge_queued_messages",
     [](Config& c) -> ConfigField { return &c.limits.bridge_queued_messages; },
     number(1, 1'000'000'000), kLive,
     "Messages that may wait for the other site of a bridge (bridge.file), or for a database "
     "(docs/SINKS.md). Beyond that, the oldest ones are dropped."},
    {"limits.bridge_queued_bytes",
     [](Config& c) -> ConfigField { return &c.limits.bridge_queued_bytes; },
     size(kKilo, kKilo* kGiga), kLive,
     "Bytes of the messages that may wait for the other site of a bridge, or for a database. "
     "Beyond that, the oldest ones are dropped."},
    {"limits.queue_full", [](Config& c) -> ConfigField { return &c.limits.queue_full; },
     words(kQueueFullNames), kLive,
     "What happens to a message for a session whose queue is full. drop_oldest: the oldest "
     "messages of that queue are dropped. drop_newest: this session does not get the message. "
     "With both, the publisher gets its acknowledgement, all other subscribers get the "
     "message, and 'tandemqctl drops' shows the loss. reject: no subscriber gets the message, "
     "and the publisher gets reason code 0x97; an MQTT 3 publisher waits, as with block. "
     "block: the publisher waits for its acknowledgement until there is room. With reject and "
     "block, one full queue stops all publishers of its topics. Expired messages are always "
     "removed first."},
    {"queue_full", [](Config& c) -> ConfigField { return &c.queue_full_rules; }, any(), kLive,
     "What happens to messages of some topics when a queue is full: 'POLICY topic FILTER', with a "
     "policy of limits.queue_full. Repeat the key for more; "
     "the first filter that matches counts. Example: 'block topic orders/#'."},
    {"limits.block_timeout_ms", [](Config& c) -> ConfigField { return &c.limits.block_timeout; },
     number(1, 3'600'000), kLive,
     "Milliseconds after which a publisher that waits for a full queue is disconnected."},
    {"limits.outbox_bytes", [](Config& c) -> ConfigField { return &c.limits.outbox_bytes; },
     size(4 * kKilo, kGiga), kLive,
     "Bytes that may wait to be sent on one connection. A client that reads too slowly first "
     "loses QoS 0 messages, and is then disconnected."},
    {"limits.max_topic_alias", [](Config& c) -> ConfigField { return &c.limits.max_topic_alias; },
     number(0, 65'535), kLive, "Topic aliases of one connection, in each direction. 0: none."},
    {"limits.max_topic_levels", [](Config& c) -> ConfigField { return &c.limits.max_topic_levels; },
     number(1, 65'535), kLive, "Levels that a topic or a topic filter may have."},
    {"limits.max_subscriptions",
     [](Config& c) -> ConfigField { return &c.limits.max_subscriptions; },
     number(1, 100 * kMillion), kLive,
     "Subscriptions that one session may have. All clients together may have 25,000 shared groups, "
     "and 100,000 levels beyond the 16th in filters with wildcards; a value above 100,000 raises "
     "both in proportion."},
    {"limits.max_retained_messages",
     [](Config& c) -> ConfigField { return &c.limits.max_retained_messages; },
     number(0, 1'000 * kMillion), kLive,
     "Retained messages that the broker may have. A message that would add another one is "
     "refused (0x97); a will is published, but not retained."},
    {"limits.max_retained_bytes",
     [](Config& c) -> ConfigField { return &c.limits.max_retained_bytes; }, size(0, kKilo* kGiga),
     kLive,
     "Bytes of all retained messages: their payloads, topics and properties. A message beyond that "
     "is refused "
     "(0x97)."},
    {"limits.max_sessions", [](Config& c) -> ConfigField { return &c.limits.max_sessions; },
     number(0, 100'000'000), kLive,
     "Sessions that outlive their connection. At this number, clients that ask for a new one "
     "are refused (0x97); others are served. 0: no limit."},
    {"limits.sessions_per_user",
     [](Config& c) -> ConfigField { return &c.limits.sessions_per_user; }, number(0, 100'000'000),
     kLive,
     "Sessions of one user that outlive their connection. At this number, clients of that user "
     "that ask for a new one are refused (0x97). Anonymous clients do not count. 0: no limit."},
    {"limits.max_will_bytes", [](Config& c) -> ConfigField { return &c.limits.max_will_bytes; },
     size(0, kKilo* kGiga), kLive,
     "Bytes of all wills together, at most an eighth of memory.max_bytes. Beyond that, clients "
     "with a will are refused (0x97)."},
    {"limits.max_keepalive_s", [](Config& c) -> ConfigField { return &c.limits.max_keepalive_s; },
     number(1, 65'535), kLive,
     "The longest Keep Alive in seconds. An MQTT 5 client that asks for more, or for none, "
     "gets this value (Server Keep Alive). Paho Python 1.6 ignores it, and is disconnected "
     "when it is idle. 65535: no limit."},
    {"limits.max_session_expiry_s",
     [](Config& c) -> ConfigField { return &c.limits.max_session_expiry_s; },
     number(0, 0xFFFF'FFFF), kLive,
     "The longest time in seconds that a session outlives its connection. 4294967295: no "
     "limit."},
    {"limits.session_expiry_v3_s",
     [](Config& c) -> ConfigField { return &c.limits.session_expiry_v3_s; }, number(0, 0xFFFF'FFFF),
     kLive,
     "Seconds after which the session of an MQTT 3 client (Clean Session 0) that has not "
     "reconnected is deleted, with its waiting messages. MQTT 5 clients choose this time "
     "themselves. 2592000 is 30 days. 0: never; sessions of clients that use a new client id "
     "each time then fill the disk. 'tandemqctl sessions list --idle=7d' finds them."},

    {"mqtt.max_qos", [](Config& c) -> ConfigField { return &c.limits.max_qos; }, number(0, 2),
     kLive,
     "The highest QoS. A message with a higher one is refused (0x9B), and a subscription gets "
     "this one."},
    {"mqtt.retain_available", [](Config& c) -> ConfigField { return &c.mqtt.retain_available; },
     any(), kLive,
     "Whether clients may publish retained messages. false: they are refused (0x9A)."},
    {"mqtt.queue_qos0", [](Config& c) -> ConfigField { return &c.mqtt.queue_qos0; }, any(), kLive,
     "Whether QoS 0 messages are queued for persistent sessions whose client is away."},
    {"mqtt.allow_empty_client_id",
     [](Config& c) -> ConfigField { return &c.mqtt.allow_empty_client_id; }, any(), kLive,
     "Whether clients may connect without a client id and get one from the broker."},
    {"mqtt.allow_control_characters",
     [](Config& c) -> ConfigField { return &c.mqtt.allow_control_characters; }, any(), kLive,
     "Whether topics and topic filters may contain control characters (U+0001 to U+001F, "
     "U+007F to U+009F), such as a line feed. false: they are refused (0x90, 0x8F)."},
    {"mqtt.refused_publish", [](Config& c) -> ConfigField { return &c.mqtt.refused_publish; },
     words(kRefusedPublish), kLive,
     "What happens if an MQTT 3 client publishes a message that is always refused, for example "
     "without the right to its topic, or larger than limits.max_packet_size. MQTT 3 cannot "
     "refuse a message. acknowledge: the message is acknowledged and dropped, and the log "
     "names client and topic. close: the connection is closed; most clients then reconnect and "
     "send the message again, without end."},
    {"mqtt.check_payload_format",
     [](Config& c) -> ConfigField { return &c.mqtt.check_payload_format; }, any(), kLive,
     "Whether a message is refused (0x99) if it declares its payload as UTF-8 and it is not."},
    {"mqtt.will_grace_s", [](Config& c) -> ConfigField { return &c.mqtt.will_grace; },
     number(0, 86'400), kLive,
     "Seconds after a takeover or a restart in which wills are not published. If a client that "
     "lost its connection with the node has reconnected by then, its will is not published. A "
     "longer Will Delay Interval of a client counts. 0: such wills are published at once."},
    {"mqtt.sparkplug_certificates",
     [](Config& c) -> ConfigField { return &c.mqtt.sparkplug_certificates; }, any(), kLive,
     "Whether the latest birth of each Sparkplug node and device is kept as a retained message "
     "under $sparkplug/certificates."},
    {"mqtt.sys_interval_s", [](Config& c) -> ConfigField { return &c.mqtt.sys_interval; },
     number(0, 86'400), kLive, "Seconds between two updates of the $SYS topics. 0: off."},
    {"mqtt.dead_letter_topic", [](Config& c) -> ConfigField { return &c.mqtt.dead_letter_topic; },
     any(), kLive,
     "A topic prefix for dropped messages: they are published again as PREFIX/REASON/TOPIC. "
     "A message whose payload is on the disk only (see memory.message_cache_bytes) is only "
     "counted. "
     "Empty: dropped messages are only counted."},
    {"mqtt.server_reference", [](Config& c) -> ConfigField { return &c.mqtt.server_reference; },
     any(), kLive,
     "The Server Reference that clients get when this node stops (0x9C), such as the address "
     "of the pair. Clients on libmosquitto do not reconnect after it. Empty: connections are "
     "closed without DISCONNECT."},
    {"mqtt.response_information",
     [](Config& c) -> ConfigField { return &c.mqtt.response_information; }, any(), kLive,
     "The Response Information for clients that ask for it. Empty: none."},
};

}  // namespace

std::span<const ConfigOption> limit_options() {
  return kLimitOptions;
}

}  // namespace tandemq
