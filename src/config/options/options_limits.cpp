#include "config/options/options_rows.hpp"

#include <array>

namespace tandemq {
namespace {

using namespace options_rows;

constexpr std::uint64_t kMillion = 1'000'000;
// The largest Remaining Length, 268,435,455, plus the five bytes of the fixed header.
constexpr std::uint64_t kPacketSizeMax = 268'435'460;

constexpr std::array<std::string_view, 2> kRefusedPublish = {"acknowledge", "close"};
constexpr std::array<std::string_view, 3> kStrategies = {"work_queue", "by_publisher", "by_topic"};

constexpr ConfigOption kLimitOptions[] = {
    {"memory.message_cache_bytes",
     [](Config& c) -> ConfigField { return &c.memory.message_cache_bytes; },
     size(kMega, kKilo* kGiga), kLive,
     "The memory for cached messages. Beyond this, messages queued for offline clients are kept on "
     "disk only, and are read back when the client reconnects. The cache never takes more than a "
     "quarter of memory.max_bytes."},

    {"memory.login_cache_dir", [](Config& c) -> ConfigField { return &c.memory.login_cache_dir; },
     any(), kAfterRestart,
     "A tmpfs directory that keeps digests of verified logins across a restart, so that clients "
     "can reconnect without a slow password hash. The digests allow fast password guessing, so "
     "they must be readable only by the broker's user. auto means $TANDEMQ_LOGIN_CACHE_DIR, which "
     "the systemd unit sets, or else /dev/shm. If empty, the digests do not survive a restart."},

    {"memory.max_bytes", [](Config& c) -> ConfigField { return &c.memory.max_bytes; },
     size(0, kKilo* kGiga), kLive,
     "The memory that the broker may use. Above 80% it stops reading from the busiest publishers, "
     "and above 90% it closes new connections, until memory is free again. It never drops "
     "acknowledged messages to free memory. Buffers and caches are sized to fit this limit, some "
     "of them only after a restart. 0 means the limit of the cgroup, or else the memory of the "
     "machine."},

    {"limits.max_connections", [](Config& c) -> ConfigField { return &c.limits.max_connections; },
     number(0, 10 * kMillion), kLive,
     "The maximum number of connected clients. Further clients are refused (0x97; MQTT 3: code 3), "
     "but a client that is already connected may reconnect. 0 means as many as the open-file limit "
     "and the memory allow; 'tandemqctl status' shows that number. The open-file limit also caps "
     "any other value."},
    {"limits.accept_rate", [](Config& c) -> ConfigField { return &c.limits.accept_rate; },
     number(0, kMillion), kLive,
     "The maximum number of new connections per second; the others wait in the kernel. 0 means no "
     "limit, so that after a failover clients reconnect as fast as the machine can serve them."},
    {"limits.connections_per_address",
     [](Config& c) -> ConfigField { return &c.limits.connections_per_address; },
     number(0, 10 * kMillion), kLive,
     "The maximum number of connections from one IPv4 address or one IPv6 /64 network. Further "
     "ones are refused before the password is checked (0x97; MQTT 3: code 3). While eight refusals "
     "are pending, new connections are closed without a response. 0 means no limit."},
    {"limits.connections_per_user",
     [](Config& c) -> ConfigField { return &c.limits.connections_per_user; },
     number(0, 10 * kMillion), kLive,
     "The maximum number of connections with the same user name. Further ones are refused (0x97; "
     "MQTT 3: code 3). Anonymous clients are not counted. 0 means no limit."},
    {"limits.connect_rate_per_address",
     [](Config& c) -> ConfigField { return &c.limits.connect_rate_per_address; },
     number(0, kMillion), kLive,
     "The maximum number of new connections per second from one IPv4 address or one IPv6 /64 "
     "network. Further ones are closed without CONNACK, so that the clients retry. 0 means no "
     "limit."},
    {"limits.message_rate", [](Config& c) -> ConfigField { return &c.limits.message_rate; },
     number(0, 10 * kMillion), kLive,
     "The maximum number of PUBLISH packets per second from one client. The broker reads more "
     "slowly from a client that exceeds it; it drops neither messages nor the connection. 0 means "
     "no limit."},
    {"limits.byte_rate", [](Config& c) -> ConfigField { return &c.limits.byte_rate; },
     size(0, kKilo* kGiga), kLive,
     "The maximum number of bytes of PUBLISH packets per second from one client. The broker reads "
     "more slowly from a client that exceeds it. 0 means no limit."},
    {"limits.connect_timeout_ms",
     [](Config& c) -> ConfigField { return &c.limits.connect_timeout; }, number(100, 600'000),
     kLive,
     "The time that a new connection has to send its CONNECT, in milliseconds. A TLS handshake "
     "before that may take six times as long, because a microcontroller can need many seconds."},
    {"limits.max_packet_size", [](Config& c) -> ConfigField { return &c.limits.max_packet_size; },
     size(128, kPacketSizeMax), kLive,
     "The largest packet that a client may send, including its headers. An MQTT 5 client that "
     "exceeds it is disconnected (0x95). An oversized message from an MQTT 3 client is dropped and "
     "logged (see mqtt.refused_publish). Mosquitto 2.1 has the same default; earlier versions had "
     "no limit."},
    {"limits.max_payload_size", [](Config& c) -> ConfigField { return &c.limits.max_payload_size; },
     size(0, kPacketSizeMax), kLive,
     "The largest payload of a message or will, like Mosquitto's message_size_limit. A larger "
     "message is refused (0x99; for MQTT 3, see mqtt.refused_publish), and its client stays "
     "connected. 0 means that only limits.max_packet_size applies."},
    {"limits.receive_maximum", [](Config& c) -> ConfigField { return &c.limits.receive_maximum; },
     number(1, 65'535), kLive,
     "The number of unacknowledged QoS 1 and 2 messages that a client may have in flight to the "
     "broker (Receive Maximum). An MQTT 5 client that exceeds it with QoS 2 messages is "
     "disconnected (0x93). MQTT.js ignores a lower value."},
    {"limits.max_inflight", [](Config& c) -> ConfigField { return &c.limits.max_inflight; },
     number(1, 65'535), kLive,
     "The number of unacknowledged QoS 1 and 2 messages that the broker may have in flight to a "
     "client; values above 32,768 count as 32,768. A client may ask for fewer. Beyond the first "
     "100, the messages of a backlog must also fit in limits.outbox_bytes. A sink may ask for "
     "more."},
    {"limits.max_queued_messages",
     [](Config& c) -> ConfigField { return &c.limits.max_queued_messages; }, number(1, 0xFFFF'FFFF),
     kLive, "The maximum number of messages queued for one offline or slow client."},
    {"limits.max_queued_bytes", [](Config& c) -> ConfigField { return &c.limits.max_queued_bytes; },
     size(kKilo, kKilo* kGiga), kLive,
     "The maximum total size of the messages queued for one client."},
    {"limits.bridge_queued_messages",
     [](Config& c) -> ConfigField { return &c.limits.bridge_queued_messages; },
     number(1, 1'000'000'000), kLive,
     "The maximum number of messages queued for one bridge (see bridge.file) or database sink "
     "(docs/guides/postgresql.md). Beyond that, the oldest messages are dropped."},
    {"limits.bridge_queued_bytes",
     [](Config& c) -> ConfigField { return &c.limits.bridge_queued_bytes; },
     size(kKilo, kKilo* kGiga), kLive,
     "The maximum total size of the messages queued for one bridge or database sink. Beyond that, "
     "the oldest messages are dropped."},
    {"queue_full", [](Config& c) -> ConfigField { return &c.queue_full; }, any(), kLive,
     "The policy for a message whose subscriber has a full queue. Expired messages are always "
     "removed first. drop_oldest drops the oldest messages in that queue, and drop_newest drops "
     "the new message for that subscriber. With either, the publisher gets its acknowledgement, "
     "all other subscribers get the message, and 'tandemqctl drops' shows the loss. reject "
     "delivers the message to nobody and sends reason code 0x97 to the publisher; an MQTT 3 "
     "publisher waits, as with block. block withholds the acknowledgement until the queue has "
     "room. With reject or block, one full queue stops everyone who publishes to its topics. "
     "To choose another policy for some topics, repeat the key with a rule such as 'block topic "
     "orders/#'. The first matching filter applies."},
    {"limits.block_timeout_ms", [](Config& c) -> ConfigField { return &c.limits.block_timeout; },
     number(1, 3'600'000), kLive,
     "How long a publisher may wait for a full queue before it is disconnected, in milliseconds."},
    {"limits.outbox_bytes", [](Config& c) -> ConfigField { return &c.limits.outbox_bytes; },
     size(4 * kKilo, kGiga), kLive,
     "The maximum amount of unsent output for one connection. A client that reads too slowly first "
     "loses QoS 0 messages, and is then disconnected. A sink may have four times as much."},
    {"limits.max_topic_alias", [](Config& c) -> ConfigField { return &c.limits.max_topic_alias; },
     number(0, 65'535), kLive,
     "The maximum number of topic aliases that a client may assign. 0 disables them. A client with "
     "a persistent session is told this number only on a listener with offer_topic_aliases=true."},
    {"limits.max_topic_levels", [](Config& c) -> ConfigField { return &c.limits.max_topic_levels; },
     number(1, 65'535), kLive, "The maximum number of levels in a topic name or topic filter."},
    {"limits.max_subscriptions",
     [](Config& c) -> ConfigField { return &c.limits.max_subscriptions; },
     number(1, 100 * kMillion), kLive,
     "The maximum number of subscriptions per session. Two limits apply to all sessions together: "
     "25,000 shared subscription groups, and 100,000 levels beyond the 16th in wildcard filters. A "
     "value above 100,000 raises both in proportion."},
    {"limits.max_retained_messages",
     [](Config& c) -> ConfigField { return &c.limits.max_retained_messages; },
     with_none(number(0, 1'000 * kMillion)), kLive,
     "The maximum number of retained messages. A message that would exceed it is refused (0x97); a "
     "will is published but not retained."},
    {"limits.max_retained_bytes",
     [](Config& c) -> ConfigField { return &c.limits.max_retained_bytes; },
     with_none(size(0, kKilo* kGiga)), kLive,
     "The maximum total size of retained messages, counting payloads, topics and properties. A "
     "message that would exceed it is refused (0x97)."},
    {"limits.max_sessions", [](Config& c) -> ConfigField { return &c.limits.max_sessions; },
     number(0, 100'000'000), kLive,
     "The maximum number of persistent sessions. At the limit, clients that ask for a new one are "
     "refused (0x97), while other clients can still connect. 0 means no limit."},
    {"limits.sessions_per_user",
     [](Config& c) -> ConfigField { return &c.limits.sessions_per_user; }, number(0, 100'000'000),
     kLive,
     "The maximum number of persistent sessions per user. At the limit, that user's clients are "
     "refused if they ask for a new one (0x97). Anonymous clients are not counted. 0 means no "
     "limit."},
    {"limits.max_will_bytes", [](Config& c) -> ConfigField { return &c.limits.max_will_bytes; },
     with_none(size(0, kKilo* kGiga)), kLive,
     "The maximum total size of all will messages, capped at an eighth of memory.max_bytes. Beyond "
     "that, clients that connect with a will are refused (0x97)."},
    {"limits.max_keepalive_s", [](Config& c) -> ConfigField { return &c.limits.max_keepalive_s; },
     number(1, 65'535), kLive,
     "The longest Keep Alive, in seconds. An MQTT 5 client that asks for a longer one, or for "
     "none, is given this value (Server Keep Alive). Paho Python 1.6 ignores it, and is therefore "
     "disconnected when idle. 65535 means no limit."},
    {"limits.max_session_expiry_s",
     [](Config& c) -> ConfigField { return &c.limits.max_session_expiry_s; },
     with_none(number(0, 0xFFFF'FFFF)), kLive,
     "The longest time for which a session is kept after its client disconnects, in seconds. "
     "4294967295 is the same as unlimited. With none, every session ends with its connection."},
    {"limits.session_expiry_v3_s",
     [](Config& c) -> ConfigField { return &c.limits.session_expiry_v3_s; }, number(0, 0xFFFF'FFFF),
     kLive,
     "How long the persistent session of an MQTT 3 client (Clean Session 0) and its queued "
     "messages are kept after it disconnects, in seconds; 2592000 is 30 days. MQTT 5 clients "
     "choose this time themselves. 0 keeps sessions forever, so clients that use a new client id "
     "each time will fill the disk. 'tandemqctl clients list --sessions --idle=7d' finds such "
     "sessions."},

    {"mqtt.max_qos", [](Config& c) -> ConfigField { return &c.limits.max_qos; }, number(0, 2),
     kLive,
     "The highest QoS that the broker supports. A message with a higher QoS is refused (0x9B), and "
     "a subscription is downgraded to this one."},
    {"mqtt.retain_available", [](Config& c) -> ConfigField { return &c.mqtt.retain_available; },
     any(), kLive,
     "Whether clients may publish retained messages. If false, such messages are refused (0x9A)."},
    {"mqtt.queue_qos0", [](Config& c) -> ConfigField { return &c.mqtt.queue_qos0; }, any(), kLive,
     "Whether QoS 0 messages are queued for offline clients with a persistent session."},
    {"mqtt.message_expiry", [](Config& c) -> ConfigField { return &c.expiry_rules; }, any(), kLive,
     "Deletes queued, unacknowledged and retained messages at this age, including those that are "
     "already stored. A publisher's shorter Message Expiry Interval still applies. Repeat the key "
     "for more rules; the first matching filter applies. Example: '60 topic valves/+/set'."},
    {"mqtt.share_strategy", [](Config& c) -> ConfigField { return &c.mqtt.share_strategy; },
     words(kStrategies), kLive,
     "How shared subscriptions choose a member. work_queue takes any that has room. by_publisher "
     "and by_topic keep each client id or topic with one member, in order, even if it is offline."},
    {"mqtt.allow_empty_client_id",
     [](Config& c) -> ConfigField { return &c.mqtt.allow_empty_client_id; }, any(), kLive,
     "Whether clients may connect without a client id, and have the broker assign one."},
    {"mqtt.allow_control_characters",
     [](Config& c) -> ConfigField { return &c.mqtt.allow_control_characters; }, any(), kLive,
     "Whether topic names and filters may contain control characters such as a line feed (U+0001 "
     "to U+001F and U+007F to U+009F). If false, they are refused (0x90, 0x8F)."},
    {"mqtt.refused_publish", [](Config& c) -> ConfigField { return &c.mqtt.refused_publish; },
     words(kRefusedPublish), kLive,
     "The response when an MQTT 3 client publishes a message that can never be accepted, for "
     "example because access to its topic is denied or it exceeds limits.max_packet_size. MQTT 3 "
     "has no way to refuse a message. With acknowledge, the broker acknowledges the message, drops "
     "it, and logs the client and the topic. With close, it closes the connection; most clients "
     "then reconnect and resend the message endlessly."},
    {"mqtt.check_payload_format",
     [](Config& c) -> ConfigField { return &c.mqtt.check_payload_format; }, any(), kLive,
     "Whether to refuse a message (0x99) whose payload is declared as UTF-8 but is not valid "
     "UTF-8."},
    {"mqtt.will_grace_s", [](Config& c) -> ConfigField { return &c.mqtt.will_grace; },
     number(0, 86'400), kLive,
     "How long clients have to reconnect after a takeover or restart before their wills are "
     "published, in seconds. If a client's Will Delay Interval is longer, that applies instead. "
     "With 0, these wills are published at once."},
    {"mqtt.sparkplug_certificates",
     [](Config& c) -> ConfigField { return &c.mqtt.sparkplug_certificates; }, any(), kLive,
     "Whether the latest birth certificate of each Sparkplug node and device is kept as a retained "
     "message under $sparkplug/certificates."},
    {"mqtt.client_events", [](Config& c) -> ConfigField { return &c.mqtt.client_events; }, any(),
     kLive,
     "Whether a JSON message is published under $SYS/brokers whenever a client connects or "
     "disconnects. Every connection is then recorded in the log, even with a clean session."},
    {"mqtt.sys_interval_s", [](Config& c) -> ConfigField { return &c.mqtt.sys_interval; },
     number(0, 86'400), kLive,
     "The interval between updates of the $SYS topics, in seconds. 0 disables them."},
    {"mqtt.dead_letter_topic", [](Config& c) -> ConfigField { return &c.mqtt.dead_letter_topic; },
     any(), kLive,
     "A topic prefix for dropped messages, which are republished as PREFIX/REASON/TOPIC. Messages "
     "that are on disk only (see memory.message_cache_bytes) are counted but not republished. "
     "That includes most of the backlog of a broker that was started without this setting. If "
     "empty, dropped messages are only counted."},
    {"mqtt.server_reference", [](Config& c) -> ConfigField { return &c.mqtt.server_reference; },
     any(), kLive,
     "The Server Reference that clients are sent when this node stops (0x9C), such as the address "
     "of the pair. Clients based on libmosquitto do not reconnect after receiving it. If empty, "
     "connections are closed without DISCONNECT."},
    {"mqtt.response_information",
     [](Config& c) -> ConfigField { return &c.mqtt.response_information; }, any(), kLive,
     "The Response Information for clients that request it. If empty, none is sent."},
};

}  // namespace

std::span<const ConfigOption> limit_options() {
  return kLimitOptions;
}

}  // namespace tandemq
