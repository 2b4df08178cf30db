// What the commands about bridges take and show.
#pragma once

#include "admin/commands/command.hpp"

namespace tandemq {

inline constexpr CommandArgument kBridgeName = {"name",
                                                CommandArgument::Kind::word,
                                                CommandArgument::Type::text,
                                                true,
                                                0,
                                                {},
                                                "The bridge, as 'bridge list' names it."};
inline constexpr CommandArgument kBridgeArguments[] = {kBridgeName};
inline constexpr CommandArgument kBridgeTestArguments[] = {
    kBridgeName,
    {"topic",
     CommandArgument::Kind::option,
     CommandArgument::Type::text,
     false,
     0,
     {},
     "Only say what becomes of a message to this topic, from either side, and by which line."},
    {"publish",
     CommandArgument::Kind::option,
     CommandArgument::Type::text,
     false,
     0,
     {},
     "Also publish about 70 test messages below this topic of the other site, and check how they "
     "arrive. The login needs the right to publish and subscribe there."}};
inline constexpr CommandArgument kBridgeApplyArguments[] = {
    {"file",
     CommandArgument::Kind::word,
     CommandArgument::Type::text,
     true,
     0,
     {},
     "All bridges that the broker should have; see docs/BRIDGES.md."},
    {"dry_run",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Only show what would change."},
    {"text",
     CommandArgument::Kind::option,
     CommandArgument::Type::text,
     false,
     0,
     {},
     "Use this text, and do not read FILE."}};
inline constexpr CommandArgument kBridgeRemoveArguments[] = {
    kBridgeName,
    {"force",
     CommandArgument::Kind::flag,
     CommandArgument::Type::yes,
     false,
     0,
     {},
     "Also delete messages that still wait."}};

inline constexpr CommandColumn kBridgeColumns[] = {
    {"name", "BRIDGE"},
    {"state", "STATE"},
    {"queued", "QUEUED", CommandColumn::Show::count},
    {"sent", "SENT", CommandColumn::Show::count},
    {"received", "RECEIVED", CommandColumn::Show::count},
    {"address", "ADDRESS"},
    {"why", "WHY NOT"}};
inline constexpr CommandColumn kBridgeLines[] = {{"sentence", "LINE"}};
inline constexpr CommandColumn kBridgeTestColumns[] = {
    {"node", "NODE"},
    {"step", "STEP"},
    {"result", "RESULT"},
    {"found", "FOUND"},
    {"address", "ADDRESS", CommandColumn::Show::text, 1}};
inline constexpr CommandColumn kBridgeDetails[] = {
    {"name", "bridge"},
    {"text", "state"},
    {"since", "- for", CommandColumn::Show::age},
    {"address", "address"},
    {"protocol", "protocol"},
    {"queued", "waiting messages", CommandColumn::Show::count},
    {"queued_bytes", "- size", CommandColumn::Show::bytes},
    {"oldest_at", "- oldest", CommandColumn::Show::age},
    {"sent_per_s", "messages sent a second", CommandColumn::Show::count},
    {"received_per_s", "messages received a second", CommandColumn::Show::count},
    {"empty_in_ms", "nothing waits in", CommandColumn::Show::duration},
    {"repeated", "messages that came again", CommandColumn::Show::count},
    {"refused_kept", "kept: refused, or without a line", CommandColumn::Show::count},
    {"subscriptions", "subscriptions at the other site", CommandColumn::Show::count},
    {"denied", "topics denied by the other site"},
    {"sessions_lost", "sessions lost there", CommandColumn::Show::count},
    {"last_error", "last error"},
    {"last_error_at", "- at", CommandColumn::Show::time},
    {"standby", "standby"},
    {"caveats", "caveats"}};
inline constexpr CommandColumn kBridgeDone[] = {
    {"name", "bridge"},
    {"result", "result"},
    {"deleted", "deleted messages", CommandColumn::Show::count},
    {"there", "other site"},
    {"next", "next"}};

}  // namespace tandemq
