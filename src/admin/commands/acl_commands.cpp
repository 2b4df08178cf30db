// The commands about access rules.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kAclActions[] = {"publish", "subscribe", "receive"};

constexpr CommandArgument kRulesFile = local(path("file", "The file with the draft of the rules."));
constexpr CommandArgument kRulesText = text("rules", "The text of the draft, instead of --file.");
constexpr CommandArgument kRulesItem =
    text("item", "The rules of a listener, such as 8883.acl (default: acl, the main rules).");

constexpr Command kAclCommands[] = {
    {.name = "acl show",
     .group = Group::security,
     .description = "Prints the access rules that are in effect.",
     .effect = Effect::configures,
     .arguments = {kRulesItem},
     .columns = {{"item", "item"},
                 {"version", "version"},
                 {"set", "has rules"},
                 {"managed", "managed"},
                 {"items", "all items"},
                 {"rules", "rules"}}},

    {.name = "acl check",
     .group = Group::security,
     .description =
         "Lists the errors and warnings in a draft of the access rules. It exits with 1 "
         "if there is an error. Without a broker, it checks everything but the user names.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kRulesFile, kRulesText, kRulesItem},
     .columns = {{"line", "LINE"}, {"severity", "SEVERITY"}, {"message", "MESSAGE"}}},

    {.name = "acl test",
     .group = Group::security,
     .description = "Tests whether a client may publish, subscribe or receive. It shows the "
                    "deciding rule in auth.acl_file or in a draft, with its user, group or role.",
     .effect = Effect::configures,
     .arguments = {one_of(kAclActions, word("action", "publish, subscribe or receive.")),
                   word("topic", "A topic, or a topic filter for subscribe."),
                   text("user", "The user (default: that of --client, or else anonymous)."),
                   text("client", "The client id, for patterns with %c."),
                   text("roles",
                        "The login's roles, separated by commas. Without --roles and --user, those "
                        "of --client apply."),
                   text("listener",
                        "The listener's port or URL, if listeners have their own rules (default: "
                        "the one that --client is connected to, or one that uses the draft)."),
                   kRulesFile, kRulesText, kRulesItem},
     .columns = {{"allowed", "allowed"},
                 {"user", "user"},
                 {"roles", "roles of the login"},
                 {"login", "login"},
                 {"listener", "listener"},
                 {"rule", "rule"},
                 {"section", "- in section"},
                 {"line", "- in line"},
                 {"reason", "reason"}}},

    {.name = "acl preview",
     .typed_as = "acl check --preview",
     .group = Group::security,
     .description = "Shows which clients would lose or gain access with a draft of the rules. It "
                    "covers the subscriptions and wills of all sessions, and recently published "
                    "topics. It lists 20 examples of each effect, and then the totals.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kRulesFile, kRulesText, kRulesItem},
     .columns = {{"effect", "EFFECT"},
                 {"client", "CLIENT"},
                 {"user", "USER", Show::text, 1},
                 {"connected", "CONNECTED", Show::text, 2},
                 {"filter", "SUBSCRIPTION"},
                 {"topic", "EXAMPLE TOPIC"}}},

    {.name = "acl set",
     .group = Group::security,
     .description = "Replaces the access rules on both nodes, and shows the changes. Everything "
                    "that the rules do not allow is denied.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kRulesFile, kRulesText, kRulesItem, kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},
};

}  // namespace

std::span<const Command> acl_commands() {
  return kAclCommands;
}

}  // namespace tandemq::command_table
