// The commands about clients, sessions, queues and messages.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kClientOrders[] = {"queued",   "published",     "delivered",
                                              "inflight", "subscriptions", "queued_bytes",
                                              "received", "sent"};
constexpr std::string_view kQueueOrders[] = {"queued",       "bytes",   "full",    "grows",
                                             "queued_bytes", "percent", "per_hour"};
constexpr std::string_view kDeviceStates[] = {"connected", "offline"};
constexpr std::string_view kDeviceOrders[] = {"client",   "user",   "last_seen_at",
                                              "since_at", "queued", "subscriptions"};
constexpr std::string_view kSubjects[] = {"client", "topic", "address"};

constexpr CommandArgument kUserFilter = text("user", "Only clients of this user.");
constexpr CommandArgument kAddressFilter =
    text("address", "Only clients at this IP address, or in a network such as 192.0.2.0/24.");
constexpr CommandArgument kTopicFilter =
    text("topic", "Only clients with a subscription that matches this topic.");
constexpr CommandArgument kIdleFilter =
    text("idle", "Only clients that have been idle this long, such as 90s or 2h.");
constexpr CommandArgument kClient = word("client", "The client id.");

constexpr CommandColumn kWouldDelete = {"would_delete", "messages to delete", Show::count};

constexpr Command kClientCommands[] = {
    {.name = "find",
     .api_only = true,
     .group = Group::connections,
     .description =
         "Searches for clients and topics by name. It covers online and offline "
         "clients, retained messages, and the topics that the 'topics' commands have seen.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {word("text", "Part of the name, in any case."), flag("topics", "Only topics."),
                   kLimit},
     .columns = {{"client", "CLIENT"},
                 {"connected", "CONNECTED"},
                 {"queued", "QUEUED", Show::count},
                 {"topic", "TOPIC"}}},

    {.name = "devices list",
     .typed_as = "clients list --all",
     .group = Group::connections,
     .description = "Lists connected and offline clients, with the reason why each one left. "
                    "Offline ones have a persistent session, or are among the last 10,000 clients.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("search", "Only clients whose id, user or address contains this text."),
                   one_of(kDeviceStates, text("state", "Only connected or offline clients.")),
                   one_of(kDeviceOrders,
                          text("sort",
                               "Sort by client or user, or by last_seen_at, since_at, queued or "
                               "subscriptions, largest first. This lists 20 clients unless "
                               "--limit is given, and at most 10,000.")),
                   flag("reverse", "Reverse the order of --sort."), kLimit},
     .columns = {{"client", "CLIENT"},
                 {"state", "STATE"},
                 {"user", "USER", Show::text, 1},
                 {"address", "ADDRESS", Show::text, 2},
                 {"since_at", "SINCE", Show::age, 3},
                 {"last_seen_at", "LAST SEEN", Show::age},
                 {"persistent", "PERSISTENT", Show::text, 5},
                 {"queued", "QUEUED", Show::count},
                 {"subscriptions", "SUBSCRIPTIONS", Show::count, 4},
                 {"reason", "REASON"}}},

    {.name = "clients list",
     .group = Group::connections,
     .description = "Lists the connected clients, or also the offline ones.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {kUserFilter, kAddressFilter, kTopicFilter, kIdleFilter,
                   one_of(kClientOrders, text("sort",
                                              "Sort by queued, published, delivered, inflight, "
                                              "subscriptions or queued_bytes, largest first. This "
                                              "lists 20 clients unless --limit is given.")),
                   flag("without_will", "Only clients without a will."), kLimit},
     .columns = {{"client", "CLIENT"},
                 {"user", "USER", Show::text, 1},
                 {"address", "ADDRESS"},
                 {"protocol", "MQTT", Show::text, 5},
                 {"connected_at", "CONNECTED", Show::age, 2},
                 {"keep_alive_s", "KEEP ALIVE", Show::seconds, 6},
                 {"inflight", "IN FLIGHT", Show::count, 3},
                 {"queued", "QUEUED", Show::count},
                 {"subscriptions", "SUBSCRIPTIONS", Show::count, 4},
                 {"received", "PUBLISHED", Show::count},
                 {"sent", "DELIVERED", Show::count}}},

    {.name = "clients show",
     .group = Group::connections,
     .description = "Shows a client's session, queue and connection. The client may be offline.",
     .effect = Effect::reads,
     .arguments = {kClient},
     .columns = {{"client", "client"},
                 {"user", "user"},
                 {"connected", "connected"},
                 {"address", "address"},
                 {"listener", "listener"},
                 {"relayed", "through the standby"},
                 {"protocol", "MQTT version"},
                 {"connected_at", "connected since", Show::time},
                 {"received_at", "last packet", Show::age},
                 {"certificate_expires_at", "certificate expires", Show::time},
                 {"keep_alive_s", "keep-alive", Show::seconds},
                 {"persistent", "persistent"},
                 {"opened_at", "session opened", Show::time},
                 {"suspended_at", "offline since", Show::time},
                 {"expiry_s", "session expiry", Show::seconds},
                 {"expires_at", "session expires", Show::time},
                 {"blocked", "blocked"},
                 {"paused", "paused (low memory)"},
                 {"throttled.count", "times throttled", Show::count},
                 {"throttled.ms", "- total, ms", Show::count},
                 {"inflight", "in flight", Show::count},
                 {"queued", "queued", Show::count},
                 {"max_messages", "- limit", Show::count},
                 {"queued_bytes", "queued bytes", Show::bytes},
                 {"max_bytes", "- limit", Show::bytes},
                 {"oldest_at", "oldest message", Show::age},
                 {"incoming", "QoS 2 not released", Show::count},
                 {"subscriptions", "subscriptions", Show::count},
                 {"will", "will"},
                 {"ack.level", "acknowledgement level"},
                 {"ack.by", "- set by"},
                 {"received", "messages received", Show::count},
                 {"sent", "messages sent", Show::count}}},

    {.name = "clients top",
     .group = Group::connections,
     .description = "Lists the busiest clients or topics. It measures for one second and shows "
                    "messages in and out, payload bytes, and the share of all messages.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {flag("topics", "List topics instead of clients."),
                   flag("follow", "Repeat every second until interrupted."),
                   number("limit", UINT32_MAX, "The maximum number of rows (default: 10).")},
     .columns = {{"share_percent", "SHARE %", Show::count},
                 {"in_per_s", "PUBLISHED/S", Show::count},
                 {"out_per_s", "DELIVERED/S", Show::count},
                 {"bytes_per_s", "BYTES/S", Show::bytes},
                 {"qos2_per_s", "QOS 2/S", Show::count},
                 {"name", "NAME"}}},

    {.name = "sparkplug",
     .group = Group::connections,
     .description =
         "Lists Sparkplug B hosts, edge nodes and devices. It shows their state, the last birth "
         "and the host that received it, the last data, gaps in seq, and rebirth requests. After a "
         "failover or restart it also shows which nodes have not returned.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {kLimit},
     .columns = {{"kind", "KIND"},
                 {"name", "NAME"},
                 {"state", "STATE"},
                 {"since_at", "FOR", Show::age},
                 {"birth_at", "BIRTH", Show::age, 2},
                 {"birth_seen_by", "SEEN BY"},
                 {"data_at", "DATA", Show::age, 1},
                 {"gaps", "GAPS", Show::count, 3},
                 {"rebirths", "REBIRTHS", Show::count, 4},
                 {"client", "CLIENT"}}},

    {.name = "clients kick",
     .group = Group::connections,
     .description = "Disconnects a client. The reason code is 0x98 (Administrative action). The "
                    "will is published, and a persistent session is kept. A client that is "
                    "missing since an outage is no longer expected back.",
     .effect = Effect::changes,
     .arguments = {kClient},
     .columns = {{"kicked", "disconnected"}}},

    {.name = "sessions list",
     .typed_as = "clients list --sessions",
     .group = Group::connections,
     .description = "Lists the sessions of online and offline clients.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("idle",
                        "Only sessions that have been offline this long, such as 12h or 7d. This "
                        "finds those left by clients that use a new client id each time."),
                   kLimit},
     .columns = {{"client", "CLIENT"},
                 {"user", "USER", Show::text, 1},
                 {"connected", "CONNECTED"},
                 {"suspended_at", "AWAY FOR", Show::age},
                 {"expiry_s", "EXPIRY", Show::seconds, 2},
                 {"inflight", "IN FLIGHT", Show::count, 3},
                 {"queued", "QUEUED", Show::count},
                 {"queued_bytes", "QUEUED BYTES", Show::bytes, 5},
                 {"subscriptions", "SUBSCRIPTIONS", Show::count, 4}}},

    {.name = "sessions delete",
     .group = Group::connections,
     .description = "Deletes a session with its subscriptions and queue. A connected client is "
                    "disconnected first. Queued messages count as dropped.",
     .effect = Effect::changes,
     .arguments = {kClient, kDryRun, kAcceptHarm},
     .columns = {{"deleted", "deleted"}, kWouldDelete}},

    {.name = "subscriptions list",
     .group = Group::connections,
     .description = "Lists subscriptions. One that is not GRANTED receives nothing until the "
                    "access rules allow it.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("client", "Only this client's subscriptions."), kLimit},
     .columns = {{"client", "CLIENT"},
                 {"filter", "FILTER"},
                 {"qos", "QOS"},
                 {"identifier", "IDENTIFIER", Show::text, 1},
                 {"no_local", "NO LOCAL", Show::text, 2},
                 {"retain_as_published", "RETAIN AS PUBLISHED", Show::text, 3},
                 {"granted", "GRANTED"}}},

    {.name = "retained list",
     .group = Group::messages,
     .description = "Lists the retained messages that match a topic filter.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {optional(word("filter", "A topic filter (default: '#', which omits $ topics).")),
                   kLimit},
     .columns = {{"topic", "TOPIC"},
                 {"qos", "QOS"},
                 {"payload_bytes", "SIZE", Show::bytes},
                 {"published_at", "PUBLISHED", Show::age},
                 {"publisher", "PUBLISHER"}}},

    {.name = "retained get",
     .group = Group::messages,
     .description = "Shows the retained message of a topic.",
     .effect = Effect::reads_sensitive,
     .arguments = {word("topic", "The topic.")},
     .columns = {{"topic", "topic"},
                 {"qos", "QoS"},
                 {"payload_bytes", "size", Show::bytes},
                 {"published_at", "published", Show::time},
                 {"expires_at", "expires", Show::time},
                 {"publisher", "publisher"},
                 {"payload", "payload", Show::payload}}},

    {.name = "retained delete",
     .group = Group::messages,
     .description = "Deletes the retained messages that match a topic filter.",
     .effect = Effect::changes,
     .arguments = {word("filter", "A topic filter."), kDryRun, kAcceptHarm},
     .columns = {{"deleted", "deleted", Show::count}, kWouldDelete},
     .deleted_key = "deleted"},

    {.name = "queue list",
     .typed_as = "clients list --queues",
     .group = Group::connections,
     .description = "Lists the clients with messages that are queued or in flight, most messages "
                    "first. It shows how full each queue is and how long its client has been "
                    "offline.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {kUserFilter, kAddressFilter, kTopicFilter, kIdleFilter,
                   one_of(kQueueOrders,
                          text("sort", "Sort by queued, bytes, full or grows instead.")),
                   number("limit", UINT32_MAX, "The number of queues to list (default: 20).")},
     .columns = {{"client", "CLIENT"},
                 {"inflight", "IN FLIGHT", Show::count},
                 {"queued", "QUEUED", Show::count},
                 {"queued_bytes", "BYTES", Show::bytes},
                 {"percent", "FULL %"},
                 {"per_hour", "GROWS/H", Show::count},
                 {"offline_since", "AWAY FOR", Show::age}}},

    {.name = "queue peek",
     .group = Group::connections,
     .description = "Shows a client's in-flight and queued messages without removing them. The "
                    "oldest comes first, and payloads are cut off after 1,024 bytes.",
     .effect = Effect::reads_sensitive,
     .response = Response::rows,
     .arguments = {kClient,
                   number("limit", UINT32_MAX, "The maximum number of messages (default: 10)."),
                   number("skip", UINT32_MAX, "Skip this many messages first.")},
     .columns = {{"sequence", "SEQUENCE"},
                 {"phase", "PHASE"},
                 {"packet_id", "PACKET ID"},
                 {"qos", "QOS"},
                 {"published_at", "PUBLISHED", Show::age},
                 {"payload_bytes", "SIZE", Show::bytes},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "queue purge",
     .group = Group::connections,
     .description =
         "Deletes a client's queued messages. They count as dropped. In-flight messages are kept.",
     .effect = Effect::changes,
     .arguments = {kClient, kDryRun, kAcceptHarm},
     .columns = {{"purged", "purged", Show::count}, kWouldDelete},
     .deleted_key = "purged"},

    {.name = "publish",
     .group = Group::messages,
     .description = "Publishes a message. It returns once the message is as durable as one that "
                    "the broker has acknowledged to a client.",
     .effect = Effect::changes,
     .arguments = {word("topic", "The topic."),
                   optional(word("payload", "The payload (default: empty).")),
                   text("payload_base64", "A binary payload, in base64."),
                   number("qos", 2, "The QoS (default: 0)."),
                   flag("retain",
                        "Retain the message. An empty payload deletes the retained message."),
                   number("expiry", UINT32_MAX, "The Message Expiry Interval in seconds."),
                   local(text("file", "Read the payload from this file.")),
                   local(flag("stdin", "Read the payload from standard input."))},
     .columns = {{"result", "published"}}},

    {.name = "subscribe",
     .group = Group::messages,
     .description = "Shows messages as they arrive, until interrupted. If the terminal cannot keep "
                    "up, QoS 0 messages are skipped and counted.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {words("filter", "The topic filters."),
                   number("qos", 2, "The maximum QoS (default: 0).")},
     .columns = {{"at", "TIME", Show::time},
                 {"qos", "QOS"},
                 {"retain", "RETAIN"},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "drops",
     .group = Group::diagnosis,
     .description = "Lists dropped messages, with the reason. It reads the timeline, so it also "
                    "covers the time before a restart or a failover. Similar drops share a row.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("client", "Only drops that concern this client."),
                   text("topic", "Only drops whose topic matches this filter."), kSince, kUntil,
                   flag("follow", "Keep running, and show new drops."),
                   number("limit", UINT32_MAX,
                          "Show this many of the newest rows (default: 1000).")},
     .columns = {{"at", "TIME", Show::time},
                 {"last_at", "UNTIL", Show::time, 1},
                 {"reason", "REASON"},
                 {"count", "MESSAGES", Show::count},
                 {"client", "CLIENT"},
                 {"topic", "TOPIC"}}},

    {.name = "explain",
     .group = Group::diagnosis,
     .description = "Explains why a client did or did not receive messages, or where a topic goes. "
                    "It lists what was sent and acknowledged, then describes what is in flight, "
                    "queued or dropped, and why. It reads the write-ahead log, the timeline, the "
                    "sessions and recent protocol events, so nothing has to be enabled in advance.",
     .effect = Effect::reads_sensitive,
     .response = Response::rows,
     .arguments =
         {optional(word("client", "The client id; optional with --topic.")),
          text("topic",
               "Only this topic, and whether the client receives it at all. Without a client: who "
               "publishes it, who receives it, and whose filters almost match."),
          kSince, kUntil,
          number("limit", UINT32_MAX, "Show this many of the newest rows (default: 20).")},
     .columns = {{"at", "TIME", Show::time},
                 {"lsn", "RECORD", Show::text, 5},
                 {"event", "EVENT"},
                 {"packet_id", "PACKET ID", Show::text, 3},
                 {"qos", "QOS", Show::text, 2},
                 {"message", "MESSAGE", Show::text, 6},
                 {"topic", "TOPIC"},
                 {"detail", "DETAIL"}}},

    {.name = "trace",
     .group = Group::diagnosis,
     .description = "Shows the protocol events of a client, topic or address as they happen. It "
                    "runs until interrupted, or until 'trace --stop'.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {one_of(kSubjects, word("subject", "What to trace: client, topic or address.")),
                   word("value", "A client id, topic filter or address prefix.")},
     .columns = {{"at", "TIME", Show::time},
                 {"client", "CLIENT"},
                 {"address", "ADDRESS"},
                 {"text", "EVENT"},
                 {"topic", "TOPIC"}}},

    {.name = "trace stop",
     .typed_as = "trace --stop",
     .group = Group::diagnosis,
     .description = "Stops traces that run in other terminals.",
     .effect = Effect::changes,
     .arguments = {one_of(kSubjects, optional(word("subject", "Only traces of this kind."))),
                   optional(word("value", "Only traces of this value."))},
     .columns = {{"stopped", "stopped", Show::count}}},
};

}  // namespace

std::span<const Command> client_commands() {
  return kClientCommands;
}

}  // namespace tandemq::command_table
