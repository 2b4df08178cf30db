// What the commands of the table take and show that are about clients, sessions, messages and the
// settings in force.
#pragma once

#include "admin/commands/arguments.hpp"
#include "admin/commands/command.hpp"

#include <array>

namespace tandemq::client_commands {

using namespace arguments;
using Show = CommandColumn::Show;

inline constexpr std::uint32_t kAny = 0xFFFFFFFF;

inline constexpr std::array<std::string_view, 3> kSubjects = {"client", "topic", "address"};
inline constexpr std::array<std::string_view, 5> kLevels = {"trace", "debug", "info", "warn",
                                                            "error"};

inline constexpr auto kClient = word("client", "The client id.");
inline constexpr auto kLimit = number("limit", kAny, "The largest number of rows.");

inline constexpr std::span<const CommandArgument> kNone;
inline constexpr CommandArgument kListArguments[] = {kLimit};
inline constexpr CommandArgument kSessionsArguments[] = {
    text("idle",
         "Only those whose client has been away for so long, such as 12h or 7d: perhaps it never "
         "returns, because it connects with another client id each time."),
    kLimit};
inline constexpr std::array<std::string_view, 8> kClientOrders = {
    "queued",        "published",    "delivered", "inflight",
    "subscriptions", "queued_bytes", "received",  "sent"};
inline constexpr auto kOfUser = text("user", "Only clients of this user.");
inline constexpr auto kOfAddress =
    text("address", "Only clients at this IP address, or in a network such as 192.0.2.0/24.");
inline constexpr auto kOfTopic =
    text("topic", "Only clients with a subscription that matches this topic.");
inline constexpr auto kIdleFor =
    text("idle", "Only clients that have sent nothing for this long, such as 90s or 2h.");
inline constexpr CommandArgument kClientListArguments[] = {
    kOfUser,
    kOfAddress,
    kOfTopic,
    kIdleFor,
    {"sort", CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, kClientOrders,
     "The largest first: queued, published, delivered, inflight, subscriptions or queued_bytes."},
    number("top", kAny,
           "How many of the largest clients to list; by queued, unless --sort is given."),
    flag("without_will",
         "Only clients without a will: no other client is notified when one fails."),
    kLimit};
inline constexpr std::array<std::string_view, 7> kQueueOrders = {
    "queued", "bytes", "full", "grows", "queued_bytes", "percent", "per_hour"};
inline constexpr CommandArgument kQueueListArguments[] = {
    kOfUser,
    kOfAddress,
    kOfTopic,
    kIdleFor,
    {"sort", CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, kQueueOrders,
     "The largest first: queued (the default), bytes, full or grows."},
    number("top", kAny, "How many of the largest queues to list; 20 by default.")};
inline constexpr CommandArgument kClientArguments[] = {kClient};
inline constexpr CommandArgument kFindArguments[] = {
    word("text", "A part of the name; capitals make no difference."), kLimit};
inline constexpr CommandColumn kFindColumns[] = {{"client", "CLIENT"},
                                                 {"connected", "CONNECTED"},
                                                 {"queued", "QUEUED", CommandColumn::Show::count},
                                                 {"topic", "TOPIC"}};
inline constexpr CommandArgument kSubscriptionArguments[] = {
    text("client", "Only those of this client."), kLimit};
inline constexpr CommandArgument kRetainedArguments[] = {
    maybe_word("filter", "A topic filter; without it '#', which leaves out topics with a '$'."),
    kLimit};
inline constexpr CommandArgument kTopicArguments[] = {word("topic", "The topic.")};
inline constexpr CommandArgument kFilterArguments[] = {word("filter", "A topic filter.")};
inline constexpr CommandArgument kPeekArguments[] = {
    kClient, number("limit", kAny, "The largest number of messages; 10 by default."),
    number("skip", kAny, "Skip this many messages first.")};
inline constexpr CommandArgument kPublishArguments[] = {
    word("topic", "The topic."),
    maybe_word("payload", "The payload; without it an empty one."),
    text("payload_base64", "The payload in base64, for bytes that are not text."),
    number("qos", 2, "The QoS; 0 if it is not given."),
    flag("retain",
         "Keep it as the retained message of its topic; with an empty payload remove it."),
    number("expiry", kAny, "The Message Expiry Interval in seconds."),
    {"file",
     CommandArgument::Kind::option,
     CommandArgument::Type::text,
     false,
     0,
     {},
     "Take the payload from this file.",
     true},
    {"stdin",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Take the payload from the standard input.",
     true}};
inline constexpr CommandArgument kSubscribeArguments[] = {
    {"filter",
     CommandArgument::Kind::words,
     CommandArgument::Type::text,
     true,
     0,
     {},
     "The topic filters."},
    number("qos", 2, "The highest QoS; 0 if it is not given.")};
inline constexpr CommandArgument kDropArguments[] = {
    text("client", "Only messages that this client did not get, or that were refused to it."),
    flag("follow", "Go on with those that are dropped from now on."), kLimit};
inline constexpr CommandArgument kProblemArguments[] = {
    maybe_word("subject", "Only problems of this client or address."),
    text("topic", "Only problems with this topic."),
    flag("all", "Every problem, also when many clients have the same kind."),
    flag("follow", "Go on, and show each problem again when it begins or ends."), kLimit};
inline constexpr CommandArgument kTopArguments[] = {
    flag("topics", "By topic and not by client."),
    flag("follow", "Measure again each second, until it is interrupted."),
    number("limit", kAny, "The largest number of rows; 10 by default.")};
inline constexpr CommandArgument kBranchArguments[] = {
    maybe_word("branch", "The topic below which to look; without it the first level."),
    number("limit", kAny, "The largest number of rows, at most 1,000; 100 by default.")};
inline constexpr CommandArgument kTraceArguments[] = {
    choice("subject", true, kSubjects, "What to watch: client, topic or address."),
    word("value", "The client id, the topic filter, or the beginning of the address.")};
inline constexpr CommandArgument kTraceStopArguments[] = {
    choice("subject", false, kSubjects, "What was watched; without it every trace ends."),
    maybe_word("value", "As it was given to trace start.")};
inline constexpr CommandArgument kExplainArguments[] = {
    maybe_word("client", "The client id; it may be left out with --topic."),
    text("topic",
         "Only what is about this topic, and whether the client gets it at all. Without a "
         "client: which clients publish the topic, receive it, or nearly receive it."),
    text("since",
         "Only what happened from then on: an age such as 1h, a time such as 2026-11-21T10:00:00Z, "
         "or milliseconds since 1970."),
    number("limit", kAny, "The largest number of rows, the newest ones; 20 by default.")};
inline constexpr CommandArgument kConfigArguments[] = {
    flag("changed", "Only what differs from its default.")};
inline constexpr CommandArgument kLevelArguments[] = {
    choice("level", false, kLevels, "The new level; without it the level is only shown.")};
inline constexpr CommandColumn kClientColumns[] = {
    {"client", "CLIENT"},
    {"user", "USER", Show::text, 1},
    {"address", "ADDRESS"},
    {"protocol", "MQTT", Show::text, 5},
    {"connected_at", "CONNECTED", Show::age, 2},
    {"keep_alive_s", "KEEP ALIVE", Show::seconds, 6},
    {"inflight", "IN FLIGHT", Show::count, 3},
    {"queued", "QUEUED", Show::count},
    {"subscriptions", "SUBSCRIPTIONS", Show::count, 4},
    {"received", "PUBLISHED", Show::count},
    {"sent", "DELIVERED", Show::count},
};
inline constexpr CommandColumn kClientDetails[] = {
    {"client", "client"},
    {"user", "user"},
    {"address", "address"},
    {"listener", "listener"},
    {"protocol", "MQTT version"},
    {"connected_at", "connected since", Show::time},
    {"received_at", "last packet", Show::age},
    {"keep_alive_s", "keep-alive", Show::seconds},
    {"session_expiry_s", "session expiry", Show::seconds},
    {"blocked", "blocked"},
    {"held", "paused for memory"},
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
    {"sent", "messages sent", Show::count},
};
inline constexpr CommandColumn kSessionColumns[] = {
    {"client", "CLIENT"},
    {"user", "USER", Show::text, 1},
    {"connected", "CONNECTED"},
    {"suspended_at", "AWAY FOR", Show::age},
    {"expiry_s", "EXPIRY", Show::seconds, 2},
    {"inflight", "IN FLIGHT", Show::count, 3},
    {"queued", "QUEUED", Show::count},
    {"queued_bytes", "QUEUED BYTES", Show::bytes, 5},
    {"subscriptions", "SUBSCRIPTIONS", Show::count, 4},
};
inline constexpr CommandColumn kSessionDetails[] = {
    {"client", "client"},
    {"user", "user"},
    {"connected", "connected"},
    {"durable", "durable"},
    {"opened_at", "opened", Show::time},
    {"suspended_at", "offline since", Show::time},
    {"expires_at", "expires", Show::time},
    {"expiry_s", "session expiry", Show::seconds},
    {"inflight", "in flight", Show::count},
    {"queued", "queued", Show::count},
    {"queued_bytes", "queued bytes", Show::bytes},
    {"subscriptions", "subscriptions", Show::count},
    {"incoming", "QoS 2 not released", Show::count},
};
inline constexpr CommandColumn kSubscriptionColumns[] = {
    {"client", "CLIENT"},
    {"filter", "FILTER"},
    {"qos", "QOS"},
    {"identifier", "IDENTIFIER", Show::text, 1},
    {"no_local", "NO LOCAL", Show::text, 2},
    {"retain_as_published", "RETAIN AS PUBLISHED", Show::text, 3},
    {"granted", "GRANTED"},
};
inline constexpr CommandColumn kRetainedColumns[] = {
    {"topic", "TOPIC"},
    {"qos", "QOS"},
    {"payload_bytes", "SIZE", Show::bytes},
    {"published_at", "PUBLISHED", Show::age},
    {"publisher", "PUBLISHER"},
};
inline constexpr CommandColumn kMessageDetails[] = {
    {"topic", "topic"},
    {"qos", "QoS"},
    {"payload_bytes", "size", Show::bytes},
    {"published_at", "published", Show::time},
    {"expires_at", "expires", Show::time},
    {"publisher", "publisher"},
    {"payload", "payload", Show::payload},
};
inline constexpr CommandColumn kQueueColumns[] = {
    {"client", "CLIENT"},
    {"queued", "QUEUED", Show::count},
    {"queued_bytes", "BYTES", Show::bytes},
    {"percent", "FULL %"},
    {"per_hour", "GROWS/H", Show::count},
    {"away_since", "AWAY FOR", Show::age},
};
inline constexpr CommandColumn kQueueDetails[] = {
    {"client", "client"},
    {"connected", "connected"},
    {"inflight", "in flight", Show::count},
    {"queued", "queued", Show::count},
    {"queued_bytes", "queued bytes", Show::bytes},
    {"messages_max", "limit of messages", Show::count},
    {"bytes_max", "limit of bytes", Show::bytes},
    {"oldest_at", "oldest message", Show::age},
};
inline constexpr CommandColumn kPeekColumns[] = {
    {"sequence", "SEQUENCE"},
    {"phase", "PHASE"},
    {"packet_id", "PACKET ID"},
    {"qos", "QOS"},
    {"published_at", "PUBLISHED", Show::age},
    {"payload_bytes", "SIZE", Show::bytes},
    {"topic", "TOPIC"},
    {"payload", "PAYLOAD", Show::payload},
};
inline constexpr CommandColumn kSubscribeColumns[] = {
    {"at", "TIME", Show::time},
    {"qos", "QOS"},
    {"retain", "RETAIN"},
    {"topic", "TOPIC"},
    {"payload", "PAYLOAD", Show::payload},
};
inline constexpr CommandColumn kDropColumns[] = {
    {"sequence", "SEQUENCE", Show::text, 1}, {"at", "TIME", Show::time}, {"reason", "REASON"},
    {"count", "MESSAGES", Show::count},      {"client", "CLIENT"},       {"topic", "TOPIC"},
};
inline constexpr CommandColumn kProblemColumns[] = {
    {"since_at", "SINCE", Show::age, 1}, {"last_at", "LAST", Show::age},
    {"count", "TIMES", Show::count},     {"who", "WHO"},
    {"text", "WHAT, AND WHAT TO DO"},
};
inline constexpr CommandColumn kSparkplugColumns[] = {
    {"kind", "KIND"},
    {"name", "NAME"},
    {"state", "STATE"},
    {"since_at", "FOR", Show::age},
    {"birth_at", "BIRTH", Show::age, 2},
    {"birth_seen_by", "SEEN BY"},
    {"data_at", "DATA", Show::age, 1},
    {"gaps", "GAPS", Show::count, 3},
    {"rebirths", "REBIRTHS", Show::count, 4},
    {"client", "CLIENT"},
};
inline constexpr CommandColumn kTopColumns[] = {
    {"share_percent", "SHARE %", Show::count}, {"in_s", "PUBLISHED/S", Show::count},
    {"out_s", "DELIVERED/S", Show::count},     {"bytes_s", "BYTES/S", Show::bytes},
    {"qos2_s", "QOS 2/S", Show::count},        {"name", "NAME"},
};
inline constexpr CommandColumn kBranchColumns[] = {
    {"topic", "TOPIC"},
    {"has_more", "MORE BELOW"},
    {"retained", "RETAINED", Show::text, 1},
    {"in_s", "MESSAGES/S", Show::count},
    {"bytes_s", "BYTES/S", Show::bytes, 2},
    {"last_at", "LAST", Show::age, 3},
};
inline constexpr CommandColumn kTraceColumns[] = {
    {"at", "TIME", Show::time}, {"client", "CLIENT"}, {"address", "ADDRESS"},
    {"text", "EVENT"},          {"topic", "TOPIC"},
};
inline constexpr CommandColumn kExplainColumns[] = {
    {"at", "TIME", Show::time},
    {"lsn", "RECORD", Show::text, 5},
    {"event", "EVENT"},
    {"packet_id", "PACKET ID", Show::text, 3},
    {"qos", "QOS", Show::text, 2},
    {"message", "MESSAGE", Show::text, 6},
    {"topic", "TOPIC"},
    {"detail", "DETAIL"},
};
inline constexpr CommandColumn kConfigColumns[] = {
    {"key", "KEY"},
    {"value", "VALUE"},
    {"default", "DEFAULT"},
    {"changed", "CHANGED"},
};
inline constexpr CommandColumn kReloadColumns[] = {{"change", "CHANGE"}};
inline constexpr CommandColumn kCertificateColumns[] = {
    {"listener", "LISTENER"},
    {"certificate", "CERTIFICATE"},
    {"expires_at", "EXPIRES", Show::time},
    {"valid", "VALID"},
};
inline constexpr CommandColumn kKicked[] = {{"kicked", "disconnected"}};
inline constexpr CommandColumn kDeletedSession[] = {{"deleted", "deleted"}};
inline constexpr CommandColumn kDeletedCount[] = {{"deleted", "deleted", Show::count}};
inline constexpr CommandColumn kPurged[] = {{"purged", "purged", Show::count}};
inline constexpr CommandColumn kPublished[] = {{"result", "published"}};
inline constexpr CommandColumn kStopped[] = {{"stopped", "stopped", Show::count}};
inline constexpr CommandColumn kLevel[] = {{"level", "level"}};

}  // namespace tandemq::client_commands
