// What the commands take and show with which an operator, or a script of his, learns how a node and
// its pair are.
#pragma once

#include "admin/commands/arguments.hpp"
#include "admin/commands/command.hpp"

#include <array>

namespace tandemq {

inline constexpr CommandArgument kStatusArguments[] = {
    {"all",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Show every value and counter, also zeros."}};
inline constexpr CommandColumn kStatusColumns[] = {
    {"version", "version"},
    {"node", "node"},
    {"role", "role"},
    {"uptime_ms", "uptime", CommandColumn::Show::duration},
    {"term", "term", CommandColumn::Show::count},
    {"lsn", "log position", CommandColumn::Show::count},
    {"failover.role", "failover"},
    {"failover.policy", "- policy"},
    {"failover.second_path.heard", "- second path"},
    {"failover.second_path.heard_ms_ago", "- - last seen", CommandColumn::Show::duration},
    {"failover.gateway.answers", "- gateway answers"},
    {"failover.since", "- since", CommandColumn::Show::time},
    {"failover.event", "- because of"},
    {"failover.why", "- why"},
    {"failover.last_takeover.at", "- last takeover", CommandColumn::Show::time},
    {"failover.last_takeover.unserved_ms", "- - unserved, ms", CommandColumn::Show::count},
    {"failover.waits", "- waits"},
    {"failover.verdict.serves", "- standby would serve"},
    {"failover.verdict.reason", "- - why not"},
    {"failover.verdict.remedy", "- - what to do"},
    {"failover.if_peer_dies", "- if the peer died"},
    {"witness.answers", "witness answers"},
    {"witness.age_ms", "- last answer", CommandColumn::Show::duration},
    {"witness.trouble", "- trouble"},
    {"witness.primary", "- primary"},
    {"witness.insync", "- in sync"},
    {"peer.address", "peer"},
    {"peer.connected", "- connected"},
    {"peer.role", "- role"},
    {"peer.lsn", "- log position", CommandColumn::Show::count},
    {"peer.in_sync", "- in sync"},
    {"peer.heard_ms_ago", "- last seen", CommandColumn::Show::duration},
    {"peer.version", "- version"},
    {"peer.clock_offset_ms", "- clock ahead, ms"},
    {"peer.problem", "- problem"},
    {"vip.address", "virtual address"},
    {"vip.here", "- here"},
    {"replication.mode", "replication"},
    {"replication.acknowledges", "- acknowledges"},
    {"replication.phase", "- phase"},
    {"replication.lag_records", "- lag, records", CommandColumn::Show::count},
    {"replication.lag_bytes", "- lag", CommandColumn::Show::bytes},
    {"replication.lag_ms", "- lag, ms", CommandColumn::Show::count},
    {"replication.outdated", "- outdated"},
    {"replication.image.rows", "- rows synced", CommandColumn::Show::count},
    {"replication.image.rows_about", "- of about", CommandColumn::Show::count},
    {"replication.image.rows_per_s", "- rows per second", CommandColumn::Show::count},
    {"replication.image.left_s", "- left", CommandColumn::Show::seconds},
    {"listeners", "listens for"},
    {"connections", "connections", CommandColumn::Show::count},
    {"sessions", "sessions", CommandColumn::Show::count},
    {"durable_sessions", "- durable", CommandColumn::Show::count},
    {"subscriptions", "subscriptions", CommandColumn::Show::count},
    {"filters", "filters", CommandColumn::Show::count},
    {"retained.count", "retained messages", CommandColumn::Show::count},
    {"retained.bytes", "retained bytes", CommandColumn::Show::bytes},
    {"queued", "queued messages", CommandColumn::Show::count},
    {"inflight", "- in flight", CommandColumn::Show::count},
    {"stored", "messages in the log", CommandColumn::Show::count},
    {"wills", "wills", CommandColumn::Show::count},
    {"publishers_blocked", "publishers blocked", CommandColumn::Show::count},
    {"queues.when_full", "full queues"},
    {"queues.rules", "- for some topics"},
    {"queues.at_50", "- half full", CommandColumn::Show::count},
    {"queues.at_80", "- 80 % full", CommandColumn::Show::count},
    {"queues.at_95", "- 95 % full", CommandColumn::Show::count},
    {"ack.level", "acknowledges at"},
    {"ack.rules", "- for some topics"},
    {"acknowledged.memory", "- at memory", CommandColumn::Show::count},
    {"acknowledged.async", "- at async", CommandColumn::Show::count},
    {"acknowledged.local", "- at local", CommandColumn::Show::count},
    {"acknowledged.received", "- at received", CommandColumn::Show::count},
    {"acknowledged.standby", "- at standby", CommandColumn::Show::count},
    {"acknowledged.standby_flushed", "- at standby_flushed", CommandColumn::Show::count},
    {"received.qos0", "received QoS 0", CommandColumn::Show::count},
    {"received.qos1", "received QoS 1", CommandColumn::Show::count},
    {"received.qos2", "received QoS 2", CommandColumn::Show::count},
    {"received.bytes", "received payload", CommandColumn::Show::bytes},
    {"sent.qos0", "sent QoS 0", CommandColumn::Show::count},
    {"sent.qos1", "sent QoS 1", CommandColumn::Show::count},
    {"sent.qos2", "sent QoS 2", CommandColumn::Show::count},
    {"sent.bytes", "sent payload", CommandColumn::Show::bytes},
    {"dropped.total", "dropped", CommandColumn::Show::count},
    {"dropped.queue_full", "- queue full", CommandColumn::Show::count},
    {"dropped.expired", "- expired", CommandColumn::Show::count},
    {"dropped.packet_too_large", "- packet too large", CommandColumn::Show::count},
    {"dropped.outbox_full", "- outbox full", CommandColumn::Show::count},
    {"dropped.not_authorized", "- not authorized", CommandColumn::Show::count},
    {"dropped.refused", "- refused", CommandColumn::Show::count},
    {"dropped.session_ended", "- session ended", CommandColumn::Show::count},
    {"dropped.purged", "- purged", CommandColumn::Show::count},
    {"dropped.damaged", "- damaged", CommandColumn::Show::count},
    {"dropped.disk_full", "- disk full", CommandColumn::Show::count},
    {"store_damage", "damage in the store"},
    {"scrubbed_ms_ago", "since the last scrub", CommandColumn::Show::duration},
    {"table_rows", "table rows written", CommandColumn::Show::count},
    {"accepted", "connections accepted", CommandColumn::Show::count},
    {"refused", "connections refused", CommandColumn::Show::count},
    {"memory.pressure", "pressure on memory"},
    {"disk_stalled_ms", "disk stalled for", CommandColumn::Show::duration},
    {"memory.publishers_held", "publishers held for it", CommandColumn::Show::count},
    {"takeovers", "take-overs", CommandColumn::Show::count},
    {"sessions_expired", "sessions expired", CommandColumn::Show::count},
    {"protocol_errors", "protocol errors", CommandColumn::Show::count},
    {"memory_bytes", "memory", CommandColumn::Show::bytes},
};

inline constexpr CommandArgument kEventArguments[] = {
    {"limit",
     CommandArgument::Kind::option,
     CommandArgument::Type::number,
     false,
     0xFFFFFFFF,
     {},
     "The largest number of rows, the newest ones; 20 by default. -n N is short for it."}};
inline constexpr CommandColumn kEventColumns[] = {
    {"at", "TIME", CommandColumn::Show::time},
    {"term", "TERM", CommandColumn::Show::text, 3},
    {"from", "FROM", CommandColumn::Show::text, 2},
    {"to", "TO"},
    {"event", "EVENT"},
    {"unserved_ms", "UNSERVED MS", CommandColumn::Show::count, 1},
    {"why", "WHY"},
};

inline constexpr CommandArgument kHistoryArguments[] = {
    arguments::number("minutes", 1'440, "How far back; 60 by default."),
    arguments::number(
        "rows", 8'640,
        "The largest number of rows; 30 by default. A row is the average of its time, and "
        "the highest value of times and of the deepest queue.")};
inline constexpr CommandColumn kHistoryColumns[] = {
    {"at", "TIME", CommandColumn::Show::time},
    {"connections", "CLIENTS", CommandColumn::Show::count},
    {"connects_s", "NEW/S", CommandColumn::Show::count, 7},
    {"received_s", "IN/S", CommandColumn::Show::count},
    {"sent_s", "OUT/S", CommandColumn::Show::count},
    {"queued", "QUEUED", CommandColumn::Show::count},
    {"deepest_queue", "LONGEST", CommandColumn::Show::count, 6},
    {"dropped_s", "DROPPED/S", CommandColumn::Show::count, 1},
    {"commit_p99_ms", "COMMIT MS", CommandColumn::Show::text, 2},
    {"fsync_p99_ms", "FSYNC MS", CommandColumn::Show::text, 8},
    {"memory_bytes", "MEMORY", CommandColumn::Show::bytes, 3},
    {"disk_free_bytes", "DISK FREE", CommandColumn::Show::bytes, 4},
    {"lag_records", "STANDBY LAG", CommandColumn::Show::count, 5},
};

inline constexpr std::array<std::string_view, 10> kRolesToWaitFor = {
    "primary",  "standby",   "reconciling", "syncing", "insync",
    "claiming", "promoting", "solo",        "paired",  "stalled"};
inline constexpr CommandArgument kWaitArguments[] = {
    {"role", CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, kRolesToWaitFor,
     "primary or standby, or a role as 'failover' of status names it; without it any."},
    {"in_sync",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "And until the standby of the pair is in sync."},
    {"timeout",
     CommandArgument::Kind::option,
     CommandArgument::Type::text,
     false,
     0,
     {},
     "How long: 500ms, 30s, 5m; 30s if it is not given."}};
inline constexpr CommandColumn kWaitColumns[] = {
    {"node", "node"},
    {"role", "role"},
    {"failover", "failover"},
    {"in_sync", "in sync"},
    {"waited_ms", "waited", CommandColumn::Show::duration},
};

inline constexpr CommandArgument kHealthArguments[] = {
    {"live",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Ask only whether the process does its work."},
    {"ready",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Ask whether it serves or could take over at once; so does no flag."},
    {"serving",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Ask whether it serves the clients: of a pair one node does."}};
inline constexpr CommandColumn kHealthColumns[] = {
    {"role", "role"}, {"live", "live"}, {"ready", "ready"}, {"primary", "serving"}, {"why", "why"}};

constexpr CommandArgument plain_option(std::string_view name, std::string_view about) {
  return {name, CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, {}, about};
}
inline constexpr CommandArgument kDrillArguments[] = {
    plain_option("probe",
                 "Where clients connect, HOST:PORT, several separated by commas; otherwise "
                 "vip.address, or without one the listener of this node and the same port of its "
                 "peer."),
    plain_option("timeout",
                 "How long each step may take, such as the wait until the pair is in sync again: "
                 "500ms, 30s, 5m; 5m if it is not given.")};
inline constexpr CommandColumn kDrillColumns[] = {
    {"step", "STEP"}, {"what", "WHAT"}, {"value", "VALUE", CommandColumn::Show::count}};

inline constexpr CommandColumn kPairVerifyColumns[] = {
    {"verdict", "verdict"},
    {"why", "because"},
    {"first_lsn", "from log position", CommandColumn::Show::count},
    {"last_lsn", "to log position", CommandColumn::Show::count},
    {"sessions", "sessions up to", CommandColumn::Show::count},
    {"parts", "parts", CommandColumn::Show::count},
    {"ours", "digest here"},
    {"theirs", "digest of the standby"},
};

inline constexpr CommandArgument kConfigFileArgument = {
    "config",
    CommandArgument::Kind::option,
    CommandArgument::Type::path,
    false,
    0,
    {},
    "Take the settings from this file and not from a running broker."};
inline constexpr CommandArgument kDoctorArguments[] = {
    {"all",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Also show the checks that passed. Output to a file or a pipe always includes them."},
    kConfigFileArgument,
    {"keepalived_conf",
     CommandArgument::Kind::option,
     CommandArgument::Type::path,
     false,
     0,
     {},
     "The configuration of keepalived; otherwise /etc/keepalived/keepalived.conf."}};
inline constexpr CommandColumn kDoctorColumns[] = {
    {"state", "STATE"}, {"check", "CHECK"}, {"finding", "FINDING"}};
inline constexpr CommandColumn kFindingColumns[] = {
    {"node", "NODE"},
    {"state", "STATE"},
    {"checked_at", "CHECKED", CommandColumn::Show::age},
    {"check", "CHECK", CommandColumn::Show::text, 1},
    {"finding", "WHAT, AND WHAT TO DO"}};
inline constexpr CommandArgument kTakeFindingsArguments[] = {
    {"findings",
     CommandArgument::Kind::word,
     CommandArgument::Type::text,
     true,
     0,
     {},
     "A JSON list of what 'tandemqctl --json doctor' shows."}};
inline constexpr CommandColumn kTakenFindings[] = {{"node", "taken for"}};
inline constexpr CommandColumn kWatchColumns[] = {
    {"node", "NODE"},
    {"role", "ROLE"},
    {"term", "TERM", CommandColumn::Show::count},
    {"peer.node", "OTHER NODE"},
    {"peer.in_sync", "IN SYNC"},
    {"replication.lag_records", "RECORDS BEHIND", CommandColumn::Show::count},
    {"failover.waits", "WAITS FOR"}};
inline constexpr CommandColumn kKeepalivedColumns[] = {{"config", "keepalived.conf"}};
inline constexpr CommandArgument kKeepalivedArguments[] = {
    plain_option("interface",
                 "Where the clients are; otherwise the one in the network of "
                 "vip.address."),
    plain_option("own_ip", "The address of this node on it."),
    plain_option("peer_ip",
                 "That of the other node; otherwise that of replication.peer, if it is "
                 "in the same network."),
    {"router_id",
     CommandArgument::Kind::option,
     CommandArgument::Type::number,
     false,
     255,
     {},
     "virtual_router_id, 1 to 255, the same on both nodes and on no other pair; otherwise that of "
     "the installed keepalived.conf, or the last byte of vip.address."},
    kConfigFileArgument};

inline constexpr CommandArgument kConsoleArguments[] = {
    arguments::flag("view",
                    "For a session that only looks: no changes and no payloads, as for a screen on "
                    "the wall."),
    arguments::number("days", 3'650, "How long the session lasts; otherwise 12 hours."),
    plain_option("user", "The name that the audit trail shows; otherwise yours."),
    arguments::flag("end", "End all sessions, on both nodes.")};
inline constexpr CommandColumn kConsoleColumns[] = {
    {"url", "open"},    {"good_until", "within", CommandColumn::Show::time},
    {"role", "role"},   {"session_ms", "session", CommandColumn::Show::duration},
    {"ended", "ended"},
};

inline constexpr CommandColumn kWitnessColumns[] = {
    {"answers", "answers"},   {"age_ms", "last answer", CommandColumn::Show::duration},
    {"trouble", "trouble"},   {"term", "term", CommandColumn::Show::count},
    {"primary", "primary"},   {"insync", "in sync"},
    {"released", "released"},
};

}  // namespace tandemq
