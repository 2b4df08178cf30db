// The commands about the accounts and API tokens of the web console.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kAccountRoles[] = {"viewer", "operator", "admin"};

constexpr CommandArgument kAccountName = word("name", "The name of the account.");
constexpr CommandArgument kApiTokenName = word("name", "The name of the token.");
constexpr CommandArgument kAccountPassword =
    api_only(secret(text("new_password", "The account's password, with at least 12 characters.")));

constexpr Command kAccountCommands[] = {
    {.name = "admin list",
     .group = Group::security,
     .description = "Lists the accounts of the web console. They are separate from MQTT users.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"name", "ACCOUNT"}, {"role", "ROLE"}, {"changed_at", "CHANGED", Show::time}}},

    {.name = "admin add",
     .group = Group::security,
     .description = "Adds an account for the web console. It reads the password from the terminal "
                    "or the first line of standard input.",
     .effect = Effect::configures,
     .response = Response::rows,
     .asks_password = true,
     .arguments = {kAccountName,
                   one_of(kAccountRoles, text("role", "viewer, operator or admin (default).")),
                   required(kAccountPassword), kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "admin set",
     .group = Group::security,
     .description = "Changes an account's password or role, and ends its sessions. Without --role "
                    "it reads a new password, like 'admin add'.",
     .effect = Effect::configures,
     .response = Response::rows,
     .asks_password = true,
     .arguments = {kAccountName, one_of(kAccountRoles, text("role", "viewer, operator or admin.")),
                   kAccountPassword, kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "admin delete",
     .group = Group::security,
     .description = "Deletes an account, and ends its sessions. The API tokens that it has created "
                    "stay valid. Only tandemqctl can delete the last admin.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kAccountName, kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "token list",
     .group = Group::security,
     .description = "Lists the API tokens, without their values.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"name", "TOKEN"},
                 {"role", "ROLE"},
                 {"created_at", "CREATED", Show::time, 1},
                 {"expires_at", "EXPIRES", Show::time},
                 {"author", "AUTHOR"}}},

    {.name = "token add",
     .group = Group::security,
     .description = "Adds an API token for a script, and prints it once. Only its hash is "
                    "stored. The script sends it as 'Authorization: Bearer TOKEN'.",
     .effect = Effect::configures,
     .response = Response::rows,
     .asks_password = true,
     .arguments = {kApiTokenName,
                   required(one_of(kAccountRoles, text("role", "viewer, operator or admin."))),
                   number("days", 3'650, "The token's lifetime (default: until it is deleted)."),
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "token delete",
     .group = Group::security,
     .description = "Deletes an API token on both nodes, and ends its streams.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kApiTokenName, kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},
};

}  // namespace

std::span<const Command> account_commands() {
  return kAccountCommands;
}

}  // namespace tandemq::command_table
