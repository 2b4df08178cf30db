// The commands about clients, sessions, queues and messages.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kClientOrders[] = {"queued",   "published",     "delivered",
                                              "inflight", "subscriptions", "queued_bytes",
                                              "received", "sent"};
constexpr std::string_view kQueueOrders[] = {"queued",       "bytes",   "full",    "grows",
                                             "queued_bytes", "percent", "per_hour"};
constexpr std::string_view kSubjects[] = {"client", "topic", "address"};

constexpr CommandArgument kUserFilter = text("user", "Only clients of this user.");
constexpr CommandArgument kAddressFilter =
    text("address", "Only clients at this IP address, or in a network such as 192.0.2.0/24.");
constexpr CommandArgument kTopicFilter =
    text("topic", "Only clients with a subscription that matches this topic.");
constexpr CommandArgument kIdleFilter =
    text("idle", "Only clients that have sent nothing for this long, such as 90s or 2h.");
constexpr CommandArgument kClient = word("client", "The client id.");

constexpr Command kClientCommands[] = {
    {.name = "find",
     .group = Group::connections,
     .description =
         "Lists clients and topics with a text in their names: clients that are connected or "
         "away, topics with a retained message, and those that 'topics list' counts.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {word("text", "A part of the name; capitals make no difference."), kLimit},
     .columns = {{"client", "CLIENT"},
                 {"connected", "CONNECTED"},
                 {"queued", "QUEUED", Show::count},
                 {"topic", "TOPIC"}}},

    {.name = "clients list",
     .group = Group::connections,
     .description = "Lists the connected clients.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments =
         {kUserFilter, kAddressFilter, kTopicFilter, kIdleFilter,
          one_of(kClientOrders, text("sort",
                                     "The largest first: queued, published, delivered, inflight, "
                                     "subscriptions or queued_bytes.")),
          number("top", UINT32_MAX,
                 "How many of the largest clients to list; by queued, unless --sort is given."),
          flag("without_will",
               "Only clients without a will: no other client is notified when one fails."),
          kLimit},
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
     .description = "Shows one connected client.",
     .effect = Effect::reads,
     .arguments = {kClient},
     .columns = {{"client", "client"},
                 {"user", "user"},
                 {"address", "address"},
                 {"listener", "listener"},
                 {"protocol", "MQTT version"},
                 {"connected_at", "connected since", Show::time},
                 {"received_at", "last packet", Show::age},
                 {"keep_alive_s", "keep-alive", Show::seconds},
                 {"session_expiry_s", "session expiry", Show::seconds},
                 {"blocked", "blocked"},
                 {"paused", "paused for memory"},
                 {"throttled.count", "slowed down, times", Show::count},
                 {"throttled.ms", "- for together, ms", Show::count},
                 {"inflight", "in flight", Show::count},
                 {"queued", "queued", Show::count},
                 {"queued_bytes", "queued bytes", Show::bytes},
                 {"subscriptions", "subscriptions", Show::count},
                 {"will", "will"},
                 {"ack.level", "acknowledgement level"},
                 {"ack.by", "- set by its"},
                 {"received", "messages received", Show::count},
                 {"sent", "messages sent", Show::count}}},

    {.name = "clients top",
     .group = Group::connections,
     .description =
         "Lists the busiest clients or topics, measured for one second: messages published "
         "and delivered, bytes of payload, and the share of all messages.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {flag("topics", "By topic and not by client."),
                   flag("follow", "Measure again each second, until it is interrupted."),
                   number("limit", UINT32_MAX, "The largest number of rows; 10 by default.")},
     .columns = {{"share_percent", "SHARE %", Show::count},
                 {"in_per_s", "PUBLISHED/S", Show::count},
                 {"out_per_s", "DELIVERED/S", Show::count},
                 {"bytes_per_s", "BYTES/S", Show::bytes},
                 {"qos2_per_s", "QOS 2/S", Show::count},
                 {"name", "NAME"}}},

    {.name = "topics list",
     .group = Group::messages,
     .description =
         "Lists the topics directly below a branch, with the messages a second that are published "
         "there and below. Topics without a retained message appear with their next message.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {optional(word("branch",
                                 "The topic below which to look; without it the first level.")),
                   number("limit", UINT32_MAX,
                          "The largest number of rows, at most 1,000; 100 by default.")},
     .columns = {{"topic", "TOPIC"},
                 {"has_more", "MORE BELOW"},
                 {"retained", "RETAINED", Show::text, 1},
                 {"in_per_s", "MESSAGES/S", Show::count},
                 {"bytes_per_s", "BYTES/S", Show::bytes, 2},
                 {"last_at", "LAST", Show::age, 3}}},

    {.name = "sparkplug",
     .group = Group::connections,
     .description =
         "Lists the hosts, edge nodes and devices of Sparkplug B: their state, the last birth "
         "and the host that received it, the last data, gaps in seq and rebirth requests. "
         "After a takeover or a restart it also says which nodes are still missing.",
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
     .description =
         "Disconnects a client with reason code 0x98 (Administrative action). Its will is "
         "published, and its session stays if it outlives the connection.",
     .effect = Effect::changes,
     .arguments = {kClient},
     .columns = {{"kicked", "disconnected"}}},

    {.name = "sessions list",
     .group = Group::connections,
     .description = "Lists the sessions of clients that are connected or away.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments =
         {text("idle",
               "Only those whose client has been away for so long, such as 12h or 7d: perhaps it "
               "never returns, because it connects with another client id each time."),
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

    {.name = "sessions show",
     .group = Group::connections,
     .description = "Shows one session.",
     .effect = Effect::reads,
     .arguments = {kClient},
     .columns = {{"client", "client"},
                 {"user", "user"},
                 {"connected", "connected"},
                 {"persistent", "persistent"},
                 {"opened_at", "opened", Show::time},
                 {"suspended_at", "offline since", Show::time},
                 {"expires_at", "expires", Show::time},
                 {"expiry_s", "session expiry", Show::seconds},
                 {"inflight", "in flight", Show::count},
                 {"queued", "queued", Show::count},
                 {"queued_bytes", "queued bytes", Show::bytes},
                 {"subscriptions", "subscriptions", Show::count},
                 {"incoming", "QoS 2 not released", Show::count}}},

    {.name = "sessions delete",
     .group = Group::connections,
     .description = "Deletes a session with its subscriptions and its queue. A connected client is "
                    "disconnected first. Waiting messages count as dropped.",
     .effect = Effect::changes,
     .arguments = {kClient},
     .columns = {{"deleted", "deleted"}}},

    {.name = "subscriptions list",
     .group = Group::connections,
     .description =
         "Lists the subscriptions of all sessions, or of one client. A subscription that is "
         "not GRANTED gets no messages until the access rules allow it.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("client", "Only those of this client."), kLimit},
     .columns = {{"client", "CLIENT"},
                 {"filter", "FILTER"},
                 {"qos", "QOS"},
                 {"identifier", "IDENTIFIER", Show::text, 1},
                 {"no_local", "NO LOCAL", Show::text, 2},
                 {"retain_as_published", "RETAIN AS PUBLISHED", Show::text, 3},
                 {"granted", "GRANTED"}}},

    {.name = "retained list",
     .group = Group::messages,
     .description = "Lists the retained messages with topics that match the filter.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {optional(
                       word("filter",
                            "A topic filter; without it '#', which leaves out topics with a '$'.")),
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
     .description =
         "Deletes the retained messages with topics that match the filter, and shows how many "
         "there were.",
     .effect = Effect::changes,
     .arguments = {word("filter", "A topic filter.")},
     .columns = {{"deleted", "deleted", Show::count}}},

    {.name = "queue list",
     .group = Group::connections,
     .description =
         "Lists the clients with waiting messages, the longest queue first: how full it is, "
         "and how long the client has been away.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments =
         {kUserFilter, kAddressFilter, kTopicFilter, kIdleFilter,
          one_of(kQueueOrders,
                 text("sort", "The largest first: queued (the default), bytes, full or grows.")),
          number("top", UINT32_MAX, "How many of the largest queues to list; 20 by default.")},
     .columns = {{"client", "CLIENT"},
                 {"queued", "QUEUED", Show::count},
                 {"queued_bytes", "BYTES", Show::bytes},
                 {"percent", "FULL %"},
                 {"per_hour", "GROWS/H", Show::count},
                 {"offline_since", "AWAY FOR", Show::age}}},

    {.name = "queue show",
     .group = Group::connections,
     .description = "Shows how many messages wait for a client.",
     .effect = Effect::reads,
     .arguments = {kClient},
     .columns = {{"client", "client"},
                 {"connected", "connected"},
                 {"inflight", "in flight", Show::count},
                 {"queued", "queued", Show::count},
                 {"queued_bytes", "queued bytes", Show::bytes},
                 {"max_messages", "limit of messages", Show::count},
                 {"max_bytes", "limit of bytes", Show::bytes},
                 {"oldest_at", "oldest message", Show::age}}},

    {.name = "queue peek",
     .group = Group::connections,
     .description =
         "Shows the messages that are in flight to a client and those that wait, the oldest "
         "first, with the first 1,024 bytes of each payload. They stay in the queue.",
     .effect = Effect::reads_sensitive,
     .response = Response::rows,
     .arguments = {kClient,
                   number("limit", UINT32_MAX, "The largest number of messages; 10 by default."),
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
         "Deletes the messages that wait for a client. They count as dropped. Messages in "
         "flight stay.",
     .effect = Effect::changes,
     .arguments = {kClient},
     .columns = {{"purged", "purged", Show::count}}},

    {.name = "publish",
     .group = Group::messages,
     .description = "Publishes a message. The command ends when the message is as durable as an "
                    "acknowledged message of a client.",
     .effect = Effect::changes,
     .arguments =
         {word("topic", "The topic."),
          optional(word("payload", "The payload; without it an empty one.")),
          text("payload_base64", "The payload in base64, for bytes that are not text."),
          number("qos", 2, "The QoS; 0 if it is not given."),
          flag("retain",
               "Keep it as the retained message of its topic; with an empty payload remove it."),
          number("expiry", UINT32_MAX, "The Message Expiry Interval in seconds."),
          local(text("file", "Take the payload from this file.")),
          local(flag("stdin", "Take the payload from the standard input."))},
     .columns = {{"result", "published"}}},

    {.name = "subscribe",
     .group = Group::messages,
     .description =
         "Shows messages as they arrive, until you interrupt it. If the terminal is too slow, "
         "QoS 0 messages may be skipped; a line then shows how many.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {words("filter", "The topic filters."),
                   number("qos", 2, "The highest QoS; 0 if it is not given.")},
     .columns = {{"at", "TIME", Show::time},
                 {"qos", "QOS"},
                 {"retain", "RETAIN"},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "drops",
     .group = Group::diagnosis,
     .description = "Shows the last messages that were not delivered, with the reason.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {text("client",
                        "Only messages that this client did not get, or that were refused to it."),
                   flag("follow", "Go on with those that are dropped from now on."), kLimit},
     .columns = {{"sequence", "SEQUENCE", Show::text, 1},
                 {"at", "TIME", Show::time},
                 {"reason", "REASON"},
                 {"count", "MESSAGES", Show::count},
                 {"client", "CLIENT"},
                 {"topic", "TOPIC"}}},

    {.name = "explain",
     .group = Group::diagnosis,
     .description =
         "Shows why a client got its messages or not, or where the messages of a topic go: what "
         "was sent, when and with which packet id, what the client acknowledged, and then in "
         "sentences what is in flight, what waits and why, and what was dropped. It uses the log, "
         "the sessions and the last protocol events, so you need not switch anything on before.",
     .effect = Effect::reads_sensitive,
     .response = Response::rows,
     .arguments =
         {optional(word("client", "The client id; it may be left out with --topic.")),
          text("topic",
               "Only what is about this topic, and whether the client gets it at all. Without a "
               "client: which clients publish the topic, receive it, or nearly receive it."),
          text("since",
               "Only what happened from then on: an age such as 1h, a time such as "
               "2026-11-21T10:00:00Z, or milliseconds since 1970."),
          number("limit", UINT32_MAX,
                 "The largest number of rows, the newest ones; 20 by default.")},
     .columns = {{"at", "TIME", Show::time},
                 {"lsn", "RECORD", Show::text, 5},
                 {"event", "EVENT"},
                 {"packet_id", "PACKET ID", Show::text, 3},
                 {"qos", "QOS", Show::text, 2},
                 {"message", "MESSAGE", Show::text, 6},
                 {"topic", "TOPIC"},
                 {"detail", "DETAIL"}}},

    {.name = "trace start",
     .group = Group::diagnosis,
     .description =
         "Shows the protocol events of a client, a topic or an address as they happen, until "
         "you interrupt or stop it.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {one_of(kSubjects, word("subject", "What to watch: client, topic or address.")),
                   word("value",
                        "The client id, the topic filter, or the beginning of the address.")},
     .columns = {{"at", "TIME", Show::time},
                 {"client", "CLIENT"},
                 {"address", "ADDRESS"},
                 {"text", "EVENT"},
                 {"topic", "TOPIC"}}},

    {.name = "trace stop",
     .group = Group::diagnosis,
     .description = "Stops traces in other terminals: all of them, or those of one subject.",
     .effect = Effect::changes,
     .arguments = {one_of(
                       kSubjects,
                       optional(word("subject", "What was watched; without it every trace ends."))),
                   optional(word("value", "As it was given to trace start."))},
     .columns = {{"stopped", "stopped", Show::count}}},
};

}  // namespace

std::span<const Command> client_commands() {
  return kClientCommands;
}

}  // namespace tandemq::command_table
