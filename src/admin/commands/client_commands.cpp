// The commands about clients, sessions, queues, messages and the tree of topics.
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

constexpr CommandArgument kTopicStarts = optional(
    words("start",
          "Up to 64 branches, each with a final '/' (default: the root, which is ''). A name after "
          "the '/' begins the list there: 'hall/m'."));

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

    {.name = "topics list",
     .group = Group::messages,
     .description = "Lists one level of the topic tree, with message rates. Each rate includes all "
                    "subtopics. A topic without a retained message appears only when a message is "
                    "published to it. $SYS is listed only if you give it as BRANCH.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {optional(word("branch", "The parent topic (default: the root).")),
                   number("limit", UINT32_MAX,
                          "The maximum number of rows, up to 1,000 (default: 100).")},
     .columns = {{"topic", "TOPIC"},
                 {"has_more", "MORE BELOW"},
                 {"retained", "RETAINED", Show::text, 1},
                 {"in_per_s", "MESSAGES/S", Show::count},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"last_at", "LAST", Show::age, 3}}},

    {.name = "topics watch",
     .api_only = true,
     .group = Group::messages,
     .description = "Shows branches of the topic tree and their changes, until interrupted. It "
                    "lists 100 children of each branch, and repeats a row within a second if it "
                    "changes.",
     .effect = Effect::reads,
     .response = Response::live,
     .arguments = {kTopicStarts},
     .columns = {{"last_at", "LAST", Show::time},
                 {"in_per_s", "MESSAGES/S", Show::count},
                 {"topics_below", "TOPICS BELOW", Show::count, 1},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"topic", "TOPIC"}}},

    {.name = "topics values",
     .api_only = true,
     .group = Group::messages,
     .description =
         "Shows the last values in branches of the topic tree, until interrupted. It works like "
         "'topics watch', but adds the first 256 bytes of each topic's last payload.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {kTopicStarts},
     .columns = {{"last_at", "LAST", Show::time},
                 {"in_per_s", "MESSAGES/S", Show::count, 1},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "topics follow",
     .api_only = true,
     .group = Group::messages,
     .description =
         "Shows a sample of the messages to a topic and below it, until interrupted. It begins "
         "with the topic's last value. After a burst of 50, it shows 20 messages per second from "
         "the topic, truncated to 256 KB, and 5 from its subtopics, truncated to 256 bytes. Unlike "
         "'subscribe', it is not a client, and is cheap on a busy branch.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {word("topic", "The topic or branch, without wildcards.")},
     .columns = {{"at", "TIME", Show::time},
                 {"qos", "QOS", Show::text, 2},
                 {"publisher", "PUBLISHER", Show::text, 1},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},
};

constexpr char kClientResponses[] = R"schemas(
Client:
  client, user, address
  listener: text The listener that the client is connected to.
  relayed: boolean Whether the client is connected through the standby.
  protocol: (3.1|3.1.1|5.0) The MQTT version.
  connected_at: time When the client connected.
  received_at: time When the client's last packet arrived.
  certificate_expires_at?: time When the client's certificate, or a CA that it sends, expires.
  keep_alive_s: seconds The Keep Alive.
  session_expiry_s: seconds The Session Expiry Interval; 4294967295 means never.
  blocked: boolean Whether the client waits for room in a receiver's queue.
  inflight, queued, queued_bytes, subscriptions
  ack: object When the client's messages are acknowledged.
    level: text The acknowledgement level.
    by: (node|listener|user) The setting that decides the level.
  received: integer The number of messages from the client.
  sent: integer The number of messages to the client.
  paused: boolean Whether the client is paused because memory is short.
  throttled: object The effect of rate limits.
    count: integer How often the client was throttled.
    ms: ms The total time.
  will: text "to TOPIC", or "none".

Session:
  client, user, connected
  persistent: boolean Whether the session outlives its connection.
  opened_at: time When the session began.
  suspended_at?: time When the client went offline.
  expires_at?: time When the session expires.
  expiry_s, inflight, queued, queued_bytes, subscriptions
  incoming: integer The number of QoS 2 messages that the client has not released.
SessionDetails:
  ...Session
  max_messages: integer The limit on queued messages.
  max_bytes: bytes The limit on their size.
  oldest_at?: time When the oldest message was published.
ConnectedSession:
  ...SessionDetails
  ...Client

RetainedMessage:
  topic, qos, published_at, expires_at?, publisher, payload_bytes
FoundClient:
  client
FoundTopic:
  topic

find: Session | RetainedMessage | FoundClient | FoundTopic
clients list: Client
clients show: ConnectedSession | SessionDetails
sessions list: Session
retained list: RetainedMessage

devices list:
  client, user?, address?, queued, subscriptions
  state: (connected|offline) Whether the client is connected.
  persistent: boolean Whether its session outlives its connection.
  since_at?: time When it connected or left.
  last_seen_at?: time When it last sent a packet or tried to connect.
  reason?: text Why it is offline, for people.

clients top: object | Note
  name: text The client id or the topic.
  client?, topic?, address?, in_per_s, bytes_per_s
  out_per_s: integer Messages delivered per second.
  qos2_per_s: integer QoS 2 messages per second.
  share_percent: integer The share of all messages.
  at: time The end of the measurement.

TopicChild:
  topic: text The path from the root. One of more than 512 bytes is cut off, and ends with "...".
  has_more: boolean Whether the topic has subtopics.
  retained: boolean Whether the topic has a retained message.
  in_per_s: number The recent rate of messages to the topic and its subtopics.
  last_at?: time The last message to the topic or a subtopic.
  busy?: boolean Whether subtopics keep getting messages. Meanwhile 'last_at' is not updated.
  topics_below?: integer The subtopics that have had a message since counting began.
  retained_below?: integer The retained messages below it, up to 10,000, once they are counted.
  value_at?: time The last message to exactly this topic.
  payload_bytes?
TopicValue:
  ...TopicChild
  payload: payload The first 256 bytes of the last payload, if the broker still has them.
  sparkplug?: {any} The decoded Sparkplug B payload; see docs/guides/sparkplug.md.
TopicListing:
  ...Note
  start: text The branch, as it was requested.
  names: [text] The last levels of all listed children, in order. Their rows come first.
  next?: text The last level of the first child that is not listed.
TopicCoverage:
  ...Note
  left_out: boolean Whether the broker had no room for some topics.
  since_at?: time When counting began.
FollowedTopic:
  ...Note
  retained?: boolean Whether the topic has a retained message now.
  sampled?: boolean True once messages have been skipped.

topics list: TopicChild | TopicCoverage | Note
topics watch: TopicChild | TopicListing | TopicCoverage
topics values: TopicValue | TopicListing | TopicCoverage
topics follow: object | FollowedTopic
  at, topic, qos?, retain?, publisher?, expires_at?, payload_bytes
  payload: payload The first 256 KB of the payload; 256 bytes for a subtopic.
  sparkplug?: {any} The decoded Sparkplug B payload; see docs/guides/sparkplug.md.
  properties?: {any} The MQTT 5 properties; see docs/reference/export-format.md.
  properties_base64?: text The encoded properties, if 'properties' cannot express them.
  earlier?: boolean True for the last message before this stream, which may be cut at 256 bytes.

sparkplug: object | Note
  kind: (host|node|device) The kind of participant.
  name: text Its Sparkplug name.
  state: text Its state.
  client?
  since_at?: time When that state began.
  birth_at?: time The last birth message.
  data_at?: time The last data message.
  birth_seen_by?: text The host that received the last birth message.
  gaps?: integer The number of gaps in an edge node's seq.
  rebirths?: integer The number of rebirth requests to an edge node.
  unreadable?: integer The number of an edge node's payloads that could not be decoded.

clients kick:
  kicked: text The client id.
sessions delete:
  deleted?: text The client id.
  deleted_messages?: integer The number of messages that were queued or in flight.
  would_delete?: integer The number of messages that a dry run has found.

subscriptions list:
  client, filter, qos, no_local, retain_as_published, retain_handling
  identifier?: integer The Subscription Identifier.
  granted: boolean Whether the access rules allow the subscription.

retained get:
  ...RetainedMessage
  payload: payload The payload.
retained delete:
  deleted?: integer The number of deleted messages.
  would_delete?: integer The number of messages that a dry run has found.

queue list:
  client, inflight, queued, queued_bytes
  total: integer The messages that are queued or in flight.
  percent: integer How full the queue is.
  per_hour: integer The growth of the queue, in messages per hour.
  offline_since?: time When the client went offline.

queue peek:
  sequence: integer The position in the session's deliveries.
  phase: (queued|sent|released) The progress of the delivery.
  packet_id?, qos, topic?, published_at?, expires_at?, payload_bytes?
  payload: payload The first 1,024 bytes of the payload.

queue purge:
  purged?: integer The number of deleted messages.
  would_delete?: integer The number of messages that a dry run has found.
publish:
  result: (to no subscriber|to the matching subscribers) Where the message went.

subscribe: object | Omitted
  at, topic, qos, retain
  payload: payload The payload.

drops: object | Note
  sequence: integer The number of this row in the response.
  at, client, topic
  last_at?: time The time of the last drop, if the row sums several.
  detail: text The reason, for people.
  reason: text Why the messages were dropped, such as queue_full or expired.
  count: integer The number of messages.

explain: object | Note
  at
  event: text The kind of event.
  lsn?, packet_id?, qos?, message?, topic?, client?
  detail?: text Further details, for people.

trace: object | Omitted
  at, client, address, topic?
  text: text The event, for people.
trace stop:
  stopped: integer The number of traces that were stopped.
)schemas";

}  // namespace

TablePart client_commands() {
  return {kClientCommands, kClientResponses};
}

}  // namespace tandemq::command_table
