// The commands about bridges to other sites.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kBridgeName = word("name", "The bridge, as 'bridge list' names it.");

constexpr Columns kBridgeDone = {{"name", "bridge"},
                                 {"result", "result"},
                                 {"deleted", "deleted messages", Show::count},
                                 {"remote", "other site"},
                                 {"next", "next"}};

constexpr Command kBridgeCommands[] = {
    {.name = "bridge list",
     .group = Group::bridges,
     .description =
         "Lists the bridges to other sites: whether each is connected, the last error, and how "
         "many messages wait for the other site. --json also shows refused and dropped messages.",
     .effect = Effect::reads,
     .response = Response::rows,
     .columns = {{"name", "BRIDGE"},
                 {"state", "STATE"},
                 {"queued", "QUEUED", Show::count},
                 {"sent", "SENT", Show::count},
                 {"received", "RECEIVED", Show::count},
                 {"address", "ADDRESS"},
                 {"reason", "REASON"}}},

    {.name = "bridge show",
     .group = Group::bridges,
     .description =
         "Shows one bridge: its state and since when, waiting messages and how long they will "
         "take, messages that the other site has refused, and the last error. It measures for "
         "a second.",
     .effect = Effect::reads,
     .arguments = {kBridgeName},
     .columns = {{"name", "bridge"},
                 {"text", "state"},
                 {"since", "- for", Show::age},
                 {"address", "address"},
                 {"protocol", "protocol"},
                 {"queued", "waiting messages", Show::count},
                 {"queued_bytes", "- size", Show::bytes},
                 {"oldest_at", "- oldest", Show::age},
                 {"sent_per_s", "messages sent a second", Show::count},
                 {"received_per_s", "messages received a second", Show::count},
                 {"empty_in_ms", "nothing waits in", Show::duration},
                 {"duplicates", "duplicates", Show::count},
                 {"refused_kept", "kept: refused, or without a line", Show::count},
                 {"subscriptions", "subscriptions at the other site", Show::count},
                 {"denied", "topics denied by the other site"},
                 {"sessions_lost", "sessions lost there", Show::count},
                 {"last_error", "last error"},
                 {"last_error_at", "- at", Show::time},
                 {"standby", "standby"},
                 {"caveats", "caveats"}}},

    // Settings name files whose content is sent to an address, so the console may not change them.
    {.name = "bridge apply",
     .group = Group::bridges,
     .description =
         "Puts the bridges of a file in force on both nodes, and shows what has changed. A "
         "bridge that the file lacks is stopped, and keeps its queue.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {word("file", "All bridges that the broker should have; see docs/BRIDGES.md."),
                   flag("dry_run", "Only show what would change."),
                   text("text", "Use this text, and do not read FILE.")},
     .columns = {{"note", "LINE"}}},

    {.name = "bridge settings",
     .group = Group::bridges,
     .description = "Prints the bridges in force, as a file for 'bridge apply'.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"note", "LINE"}}},

    {.name = "bridge test",
     .group = Group::bridges,
     .description =
         "Tests the connection to the other site of a bridge, step by step: name, TCP, TLS, "
         "login, limits, subscriptions, round trip. The bridge keeps running, and only "
         "--publish sends messages. The standby tests name, TCP and TLS, too. The exit status "
         "is 1 if a step fails.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments =
         {kBridgeName,
          text("topic",
               "Only say what becomes of a message to this topic, from either side, and by which "
               "line."),
          text("publish",
               "Also publish about 70 test messages below this topic of the other site, and check "
               "how they arrive. The login needs the right to publish and subscribe there.")},
     .columns = {{"node", "NODE"},
                 {"step", "STEP"},
                 {"result", "RESULT"},
                 {"found", "FOUND"},
                 {"address", "ADDRESS", Show::text, 1}}},

    {.name = "bridge pause",
     .group = Group::bridges,
     .description =
         "Disconnects a bridge until 'bridge resume', also after a restart or a failover. "
         "Messages for the other site wait.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge resume",
     .group = Group::bridges,
     .description = "Connects a bridge that was paused.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge retry",
     .group = Group::bridges,
     .description =
         "Sends messages again that the other site has refused, after those that wait. 'tandemqctl "
         "queue peek $bridge/NAME/refused' shows these messages, 'sessions delete' deletes them.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge remove",
     .group = Group::bridges,
     .description = "Deletes a bridge, with its session here and at the other site. Refused while "
                    "messages wait, unless --force is given.",
     .effect = Effect::changes,
     .arguments = {kBridgeName, flag("force", "Also delete messages that still wait.")},
     .columns = kBridgeDone},

    {.name = "bridge rename-site",
     .group = Group::bridges,
     .description =
         "Gives this site a new random name. Run it on a broker whose data directory or machine is "
         "a copy of another one: sites with the same name drop each other's messages.",
     .effect = Effect::changes,
     .columns = kBridgeDone},
};

}  // namespace

std::span<const Command> bridge_commands() {
  return kBridgeCommands;
}

}  // namespace tandemq::command_table
