// The commands about bridges to other sites.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kBridgeName = word("name", "The name of the bridge.");

constexpr CommandArgument kBridgeText =
    secret(text("text", "The settings, in the format of docs/reference/bridges.md."));
constexpr CommandArgument kBridgeFile = local(
    text("file", "Read the settings from this file, which keeps a password off the command line."));

constexpr Columns kBridgeSteps = {{"node", "NODE"},
                                  {"step", "STEP"},
                                  {"result", "RESULT"},
                                  {"found", "FOUND"},
                                  {"address", "ADDRESS", Show::text, 1}};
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
     .arguments = {flag("all", "Also list stopped bridges, which have only a queue.")},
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

    // Settings name files whose content is sent to an address, so the console may not run this.
    {.name = "bridge apply",
     .typed_as = "config apply --bridges",
     .group = Group::bridges,
     .description = "Applies the bridges in a file to both nodes, and shows the changes. A bridge "
                    "that is not in the file is stopped but keeps its queue.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {word("file", "The complete list of bridges; see docs/reference/bridges.md."),
                   kDryRun, kAcceptHarm, kIfVersion, kAuthor,
                   secret(text("text", "Use this text instead of reading FILE."))},
     .columns = {{"change", "CHANGE"}}},

    {.name = "bridge set",
     .group = Group::bridges,
     .description = "Adds or changes one bridge on both nodes, and shows the changes. The settings "
                    "cannot refer to additional files on the node; use password, tls.ca, tls.cert "
                    "and tls.key. The value (stored) keeps the current password or key.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kBridgeFile, kBridgeText, flag("create", "Fail if the bridge exists."), kDryRun,
                   kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "bridge try",
     .typed_as = "bridge test --draft",
     .group = Group::bridges,
     .description = "Tests the settings for 'bridge set' without saving them. The steps are those "
                    "of 'bridge test', but only the primary connects.",
     .effect = Effect::configures,
     .response = Response::live,
     .arguments = {kBridgeFile, kBridgeText},
     .columns = kBridgeSteps},

    {.name = "bridge settings",
     .typed_as = "bridge show --settings",
     .group = Group::bridges,
     .description =
         "Prints the current bridges in the format of 'config apply --bridges'. Passwords and "
         "keys appear as (stored).",
     .effect = Effect::configures,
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
     .columns = kBridgeSteps},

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

    {.name = "bridge delete",
     .group = Group::bridges,
     .description = "Deletes a bridge and its sessions at both sites. It is refused while messages "
                    "are queued, unless --force is given.",
     .effect = Effect::configures,
     .arguments = {kBridgeName, flag("force", "Also delete queued messages."), kIfVersion, kAuthor},
     .columns = kBridgeDone,
     .deleted_key = "deleted"},

    {.name = "bridge rename-site",
     .group = Group::bridges,
     .description = "Gives this site a new random name. Run it after cloning a machine or data "
                    "directory, because sites with the same name drop each other's messages.",
     .effect = Effect::configures,
     .columns = kBridgeDone},
};

constexpr char kBridgeResponses[] = R"schemas(
Bridge:
  name: text The name of the bridge.
  state: (connecting|connected|waiting|refused|stalled|paused) The state of its connection.
  since: time When that state began.
  address: text The address of the other site.
  queued, queued_bytes
  sent: integer The number of messages sent to the other site.
  received: integer The number of messages received from the other site.
  subscriptions: integer The number of subscriptions at the other site.
  duplicates: integer The number of repeated messages that were recognized.
  refused: integer The number of messages that the other site refused.
  refused_kept: integer The number of refused or unmatched messages that are kept.
  dropped: integer The number of dropped messages.
  protocol?: text The protocol in use.
  reason?: text Why the bridge is not connected.

StoppedBridge:
  name: text The name of the bridge.
  state: (stopped) The bridge has no settings, but still has its queue.
  queued, queued_bytes
  reason: text The same, for people.

bridge list: Bridge | StoppedBridge | Note
bridge set: Change
bridge settings: Note

bridge show:
  ...Bridge
  text: text The state, for people.
  sent_per_s: integer Messages sent per second.
  received_per_s: integer Messages received per second.
  empty_in_ms?: ms When the queue will be empty at the current rate.
  caveats: [text] The guarantees that the other site cannot give.
  sessions_lost: integer How often the other site has lost the bridge's session.
  standby?: text Why the standby could not connect this bridge.
  denied?: text The topics that the other site denies.
  last_error?: text The last error.
  last_error_at?: time The time of the last error.
  oldest_at?: time When the oldest queued message was published.

bridge test, bridge try: object | Note
  node
  address: text The address that was tried.
  step: text The name of the step.
  result: (ok|failed|warning|note) The result of the step.
  found: text What the step found.

bridge pause, bridge resume, bridge retry, bridge delete, bridge rename-site:
  name?: text The name of the bridge.
  result: text What was done.
  deleted?: integer The number of deleted messages.
  remote?: text What happened to the session at the other site.
  next?: text What to do next.
)schemas";

}  // namespace

TablePart bridge_commands() {
  return {kBridgeCommands, kBridgeResponses};
}

}  // namespace tandemq::command_table
