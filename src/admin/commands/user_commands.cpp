// The commands about MQTT users. tandemqctl sends them to the broker, unless it edits a file
// itself.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kPasswordKinds[] = {"argon2id", "scram"};

constexpr CommandArgument kPasswordUser = word("user", "A user name.");
constexpr CommandArgument kPasswordPath = local(path(
    "password_file", "Use only this file (default: the active password file, on both nodes)."));
constexpr CommandArgument kUsersItem = api_only(
    text("item", "The password file, such as 8883.passwd, if listeners have their own users."));
constexpr CommandArgument kReplacePasswords =
    flag("replace", "Give existing users a new password too.");

constexpr Command kUserCommands[] = {
    {.name = "passwd set",
     .group = Group::security,
     .description =
         "Adds a user or changes a password. tandemqctl reads the password from the "
         "terminal or the first line of standard input, and reports which nodes have it.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kPasswordUser, kPasswordPath,
                   one_of(kPasswordKinds, text("kind",
                                               "argon2id (default), or scram for clients that log "
                                               "in with SCRAM-SHA-256 (MQTT 5).")),
                   api_only(secret(text("password", "The password."))),
                   api_only(secret(text("password_base64", "The same, in base64."))), kUsersItem,
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"user", "user"}, {"kind", "hash"}, {"done", "done"}}},

    {.name = "passwd generate",
     .group = Group::security,
     .description =
         "Adds users with random passwords, and prints the passwords once. Use it for devices: "
         "random passwords need no slow hash, so thousands of devices can log in within seconds.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {optional(words("user",
                                  "The user names (default in tandemqctl: one per line of "
                                  "standard input).")),
                   kPasswordPath, kReplacePasswords, kUsersItem, kDryRun, kIfVersion, kAuthor},
     .columns = {{"user", "user"}, {"password", "password"}}},

    {.name = "passwd import",
     .group = Group::security,
     .description = "Adds the users of a password file, such as Mosquitto's. Each line is "
                    "NAME:HASH or NAME:PASSWORD. Up to 200 plain passwords are hashed. Users that "
                    "are not in the file stay.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {local(path_word("file", "The file to read, or - for standard input.")),
                   kPasswordPath, kReplacePasswords,
                   api_only(secret(text("text", "The content of the file."))),
                   api_only(secret(text("text_base64", "The same, in base64."))), kUsersItem,
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "passwd delete",
     .group = Group::security,
     .description = "Deletes a user on both nodes, disconnects its clients and ends its sessions.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kPasswordUser, kPasswordPath, kUsersItem, kDryRun, kAcceptHarm, kIfVersion,
                   kAuthor},
     .columns = {{"user", "user"}, {"kind", "hash"}, {"done", "done"}}},

    {.name = "passwd list",
     .group = Group::security,
     .description = "Lists the users, with their hash types and connected clients.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kPasswordPath, text("search", "Only names that contain this, in any case."),
                   flag("connected", "Only users with a connected client."), kLimit, kUsersItem},
     .columns = {{"user", "user"}, {"kind", "hash"}, {"clients", "clients", Show::count}}},
};

}  // namespace

std::span<const Command> user_commands() {
  return kUserCommands;
}

}  // namespace tandemq::command_table
