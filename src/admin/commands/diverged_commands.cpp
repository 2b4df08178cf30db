// The commands for diverged data, which one node had and the new primary lacks.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kTailName = word("name", "A name from 'diverged list'.");
constexpr CommandArgument kOpenTailName =
    optional(word("name", "A name from 'diverged list' (default: all that are open)."));

constexpr Command kDivergedCommands[] = {
    {.name = "diverged list",
     .group = Group::failover,
     .description =
         "Lists diverged data, which only one node had when the other took over. This is the "
         "end of its log, or all its data before a full sync. It is kept until you delete it.",
     .effect = Effect::reads,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("all", "Also list records that were never acknowledged.")},
     .columns = {{"name", "NAME"},
                 {"node", "NODE"},
                 {"state", "STATE"},
                 {"contents", "CONTENTS"},
                 {"term", "TERM"},
                 {"first_lsn", "FIRST RECORD"},
                 {"last_lsn", "LAST RECORD"},
                 {"records", "RECORDS", Show::count},
                 {"messages", "MESSAGES", Show::count},
                 {"bytes", "SIZE", Show::bytes},
                 {"first_at", "FROM", Show::time},
                 {"last_at", "UNTIL", Show::time},
                 {"damage", "DAMAGE"}}},

    {.name = "diverged show",
     .group = Group::failover,
     .description = "Shows the messages and other changes in diverged data. For a full copy, it "
                    "shows only the retained messages. Run it on the node that has the data.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {kTailName, flag("messages", "Only the messages.")},
     .columns = {{"lsn", "RECORD"},
                 {"at", "TIME", Show::time},
                 {"type", "TYPE"},
                 {"client", "CLIENT"},
                 {"message", "MESSAGE"},
                 {"topic", "TOPIC"},
                 {"qos", "QOS"},
                 {"retain", "RETAIN"},
                 {"detail", "DETAIL"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "diverged replay",
     .group = Group::failover,
     .description =
         "Delivers the messages in diverged data to the sessions that still waited for them. They "
         "arrive after newer messages. Wills are left out, and Sparkplug nodes are asked for a "
         "rebirth instead. The primary's retained values, users and rules stay, and the "
         "differences are listed. Run it on either node; if it is interrupted, run it again.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::live,
     .arguments = {kOpenTailName},
     .columns = {{"published", "PUBLISHED", Show::count},
                 {"no_subscriber", "TO NO SUBSCRIBER", Show::count},
                 {"skipped", "SKIPPED", Show::count},
                 {"sessions", "RESTORED SESSIONS", Show::count},
                 {"rebirths", "REBIRTHS", Show::count},
                 {"reasons", "REASONS"},
                 {"differences", "DIFFERENCES"}}},

    {.name = "diverged deliver",
     .group = Group::internal,
     .description = "Used by 'diverged replay' to send a page of messages to the primary.",
     .effect = Effect::grants_access,
     .arguments = {text("payload", "The messages."),
                   text("payload_base64", "The same, in base64.")},
     .columns = {{"published", "published", Show::count}}},

    {.name = "diverged dismiss",
     .group = Group::failover,
     .description = "Ends the problem set_aside without a replay. The data are kept.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {kOpenTailName},
     .columns = {{"dismissed", "dismissed", Show::count}}},

    {.name = "diverged delete",
     .group = Group::failover,
     .description = "Deletes diverged data.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {kTailName, kAcceptHarm},
     .columns = {{"deleted", "deleted"}}},
};

}  // namespace

std::span<const Command> diverged_commands() {
  return kDivergedCommands;
}

}  // namespace tandemq::command_table
