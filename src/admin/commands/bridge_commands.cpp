// The commands about bridges to other sites.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kBridgeName = word("name", "The name of the bridge.");

constexpr Columns kBridgeDone = {{"name", "bridge"},
                                 {"result", "result"},
                                 {"deleted", "deleted messages", Show::count},
                                 {"remote", "other site"},
                                 {"next", "next"}};

constexpr Command kBridgeCommands[] = {
    {.name = "bridge list",
     .group = Group::bridges,
     .description = "Lists the bridges to other sites. It shows each one's state, last error and "
                    "number of queued messages; --json adds refused and dropped messages.",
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
     .description = "Shows one bridge in detail. This includes its state, queue, refused messages "
                    "and last error. It takes a second to measure the rates.",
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
                 {"sent_per_s", "sent per second", Show::count},
                 {"received_per_s", "received per second", Show::count},
                 {"empty_in_ms", "queue empty in", Show::duration},
                 {"duplicates", "duplicates", Show::count},
                 {"refused_kept", "kept: refused or unmatched", Show::count},
                 {"subscriptions", "subscriptions at the other site", Show::count},
                 {"denied", "topics denied by the other site"},
                 {"sessions_lost", "remote sessions lost", Show::count},
                 {"last_error", "last error"},
                 {"last_error_at", "- at", Show::time},
                 {"standby", "standby"},
                 {"caveats", "caveats"}}},

    // Settings name files whose content is sent to an address, so the console may not change them.
    {.name = "bridge apply",
     .group = Group::bridges,
     .description = "Applies the bridges in a file to both nodes, and shows the changes. A bridge "
                    "that is not in the file is stopped but keeps its queue.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {word("file", "The complete list of bridges; see docs/BRIDGES.md."),
                   flag("dry_run", "Only show what would change."),
                   text("text", "Use this text instead of reading FILE.")},
     .columns = {{"note", "LINE"}}},

    {.name = "bridge settings",
     .group = Group::bridges,
     .description = "Prints the current bridges in the format of 'bridge apply'.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"note", "LINE"}}},

    {.name = "bridge test",
     .group = Group::bridges,
     .description =
         "Tests a bridge's connection step by step. It checks DNS, TCP, TLS, login, limits, "
         "subscriptions and a round trip; the standby checks the first three too. The bridge keeps "
         "running, and no message is sent without --publish. Exits with 1 if a step fails.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments =
         {kBridgeName,
          text("topic", "Only show how this topic is routed in each direction, and by which rule."),
          text("publish",
               "Also publish about 70 test messages under this topic at the other site, and check "
               "how they arrive. The login must be allowed to publish and subscribe there.")},
     .columns = {{"node", "NODE"},
                 {"step", "STEP"},
                 {"result", "RESULT"},
                 {"found", "FOUND"},
                 {"address", "ADDRESS", Show::text, 1}}},

    {.name = "bridge pause",
     .group = Group::bridges,
     .description = "Disconnects a bridge until 'bridge resume'. The pause survives restarts and "
                    "failovers. Messages for the other site are queued.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge resume",
     .group = Group::bridges,
     .description = "Reconnects a paused bridge.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge retry",
     .group = Group::bridges,
     .description = "Queues the messages that the other site refused for another attempt. 'queue "
                    "peek $bridge/NAME/refused' shows them, and 'sessions delete' deletes them.",
     .effect = Effect::changes,
     .arguments = {kBridgeName},
     .columns = kBridgeDone},

    {.name = "bridge remove",
     .group = Group::bridges,
     .description = "Deletes a bridge and its sessions at both sites. It is refused while messages "
                    "are queued, unless --force is given.",
     .effect = Effect::changes,
     .arguments = {kBridgeName, flag("force", "Also delete queued messages.")},
     .columns = kBridgeDone},

    {.name = "bridge rename-site",
     .group = Group::bridges,
     .description = "Gives this site a new random name. Run it after cloning a machine or data "
                    "directory, because sites with the same name drop each other's messages.",
     .effect = Effect::changes,
     .columns = kBridgeDone},
};

}  // namespace

std::span<const Command> bridge_commands() {
  return kBridgeCommands;
}

}  // namespace tandemq::command_table
