// The commands about settings, users, access rules and certificates.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kAclActions[] = {"publish", "subscribe", "receive"};
constexpr std::string_view kPasswordKinds[] = {"argon2id", "scram"};
constexpr std::string_view kLevels[] = {"trace", "debug", "info", "warn", "error"};

constexpr CommandArgument kPasswordUser = word("user", "A user name.");
constexpr CommandArgument kPasswordPath = path("password_file",
                                               "Edit this file and nothing else. Without it: the "
                                               "file that is in force, on both nodes of a pair.");
constexpr CommandArgument kAuthor =
    text("author", "The name for 'config history'. Without it: your login name.");
constexpr CommandArgument kDryRun = flag("dry_run", "Only show what would change.");
constexpr CommandArgument kIfVersion =
    number("if_version", UINT32_MAX, "Refuse unless this version is in force.");
constexpr CommandArgument kVersionOption =
    number("at_version", UINT32_MAX, "This version. Without it: the one in force.");

constexpr Command kConfigCommands[] = {
    {.name = "acl test",
     .group = Group::security,
     .description = "Shows whether a client may publish, subscribe or receive, and which rule of "
                    "auth.acl_file decides, with its user, group or role.",
     .effect = Effect::reads_sensitive,
     .arguments =
         {one_of(kAclActions, word("action", "publish, subscribe or receive.")),
          word("topic", "A topic, or a topic filter for subscribe."),
          text(
              "user",
              "The user. By default the user of --client if it is connected, otherwise anonymous."),
          text("client", "The client id, for patterns with %c."),
          text("roles",
               "Roles that came with the login, divided by commas; without it and --user those of "
               "--client."),
          text("listener",
               "The listener, by its port or its URL, if listeners have rules of their own; "
               "without it that of --client if it is connected.")},
     .columns = {{"allowed", "allowed"},
                 {"user", "user"},
                 {"roles", "roles of the login"},
                 {"listener", "listener"},
                 {"rule", "rule"},
                 {"section", "- in section"},
                 {"line", "- in line"},
                 {"reason", "reason"}}},

    {.name = "passwd set",
     .group = Group::security,
     .description =
         "Adds a user or changes a password. It reads the password from the terminal, or from "
         "the first line of the standard input, and says on which nodes it is in force.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {kPasswordUser, kPasswordPath,
                   one_of(kPasswordKinds, text("kind",
                                               "argon2id, unless the client logs in with "
                                               "SCRAM-SHA-256 (MQTT 5, AUTH): that takes scram."))},
     .columns = {{"user", "user"}, {"kind", "hash"}, {"done", "done"}}},

    {.name = "passwd generate",
     .group = Group::security,
     .description = "Adds users with random passwords, and prints the passwords once. Use it for "
                    "devices: these passwords cannot be guessed, so they need no slow hash, and "
                    "thousands of devices can log in within seconds.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {optional(words(
                       "user",
                       "The user names. Without any, each line of the standard input is one.")),
                   kPasswordPath, flag("replace", "Give existing users a new password too.")},
     .columns = {{"user", "user"}, {"password", "password"}}},

    {.name = "passwd delete",
     .group = Group::security,
     .description = "Deletes a user on both nodes, and disconnects its clients.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {kPasswordUser, kPasswordPath},
     .columns = {{"user", "user"}, {"kind", "hash"}, {"done", "done"}}},

    {.name = "passwd change",
     .group = Group::internal,
     .description = "Used by 'passwd set' and 'passwd delete' to send their change.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {word("name", "The item, such as passwd."), word("user", "A user name."),
                   text("payload", "The user's line. Without it the user is deleted."), kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "passwd list",
     .group = Group::security,
     .description = "Lists the users and the kinds of their password hashes.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {kPasswordPath},
     .columns = {{"user", "user"}, {"kind", "hash"}}},

    {.name = "config show",
     .group = Group::settings,
     .description = "Lists the settings in force.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("changed", "Only what differs from its default.")},
     .columns =
         {{"key", "KEY"}, {"value", "VALUE"}, {"default", "DEFAULT"}, {"changed", "CHANGED"}}},

    {.name = "config reload",
     .group = Group::settings,
     .description =
         "Applies the edits in this node's files to both nodes, and lists what has changed and "
         "what needs a restart. A file that was not edited changes nothing. If a file is wrong, or "
         "is an edit of an outdated copy, nothing is changed and the exit status is 1.",
     .effect = Effect::changes,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("force",
                        "Apply an edited file even if the version in force has changed too.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config diff",
     .group = Group::settings,
     .description =
         "Shows how this node's files differ from the version in force, and what a reload "
         "would change. It shows no password hashes and no keys.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"item", "ITEM"}, {"state", "STATE"}, {"change", "CHANGE"}}},

    {.name = "config history",
     .group = Group::settings,
     .description =
         "Lists the versions of users, access rules, certificates and shared settings, the "
         "newest last. The last 1,000 versions are kept, within 64 MB.",
     .effect = Effect::reads_sensitive,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {number("limit", 1'000, "Show this many versions. Without it: 50.")},
     .columns = {{"version", "VERSION"},
                 {"at", "TIME", Show::time},
                 {"author", "AUTHOR"},
                 {"change", "CHANGE"}}},

    {.name = "config rollback",
     .group = Group::settings,
     .description =
         "Commits the content of an earlier version as a new one. Users that were deleted "
         "since then return. At a terminal it shows the changes first, and asks.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {positional(number("version", UINT32_MAX, "A number from 'config history'.")),
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config export",
     .group = Group::settings,
     .description =
         "Writes the shared files and settings to a directory, for git and for 'config apply'.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {path_word("directory", "It is created if it is missing."), kVersionOption,
                   flag("secrets", "Also write password hashes and keys.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config apply",
     .group = Group::settings,
     .description =
         "Commits the files of a directory as a new version, or reports that nothing has "
         "changed. A file that the directory lacks stays as it is.",
     .effect = Effect::grants_access,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {path_word("directory", "Files as 'config export' writes them."), kDryRun,
                   kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config pull",
     .group = Group::settings,
     .description =
         "Replaces this node's files with the version in force. An edited file is saved as "
         "NAME.old first. Run it as root. The package does this by itself for files that were "
         "not edited.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {flag("keep_edits", "Leave edited files alone, as tandemq-pull.service does.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config items",
     .group = Group::internal,
     .description = "Used by 'config export' and 'passwd' to read a version.",
     .effect = Effect::grants_access,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {kVersionOption, text("name", "Only this item.")},
     .columns = {{"name", "ITEM"}, {"version", "VERSION"}}},

    {.name = "config outdated",
     .group = Group::internal,
     .description = "Used by 'config pull' to get the files that it has to write.",
     .effect = Effect::grants_access,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("discard", "Edited files too.")},
     .columns = {{"name", "ITEM"}, {"version", "VERSION"}}},

    {.name = "config commit",
     .group = Group::internal,
     .description =
         "Used by 'config apply', 'tls set', 'passwd generate' and the reload of a standby to "
         "send their changes.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {text("payload", "The changes."), text("payload_base64", "The same, in base64."),
                   kDryRun, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "tls list",
     .group = Group::security,
     .description = "Lists the certificates of the TLS listeners with their expiry dates.",
     .effect = Effect::reads,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"listener", "LISTENER"},
                 {"certificate", "CERTIFICATE"},
                 {"expires_at", "EXPIRES", Show::time},
                 {"valid", "VALID"}}},

    {.name = "tls issue",
     .group = Group::security,
     .description =
         "Issues the server certificate again from the CA of the pair, with more or other "
         "names. Devices that trust ca.crt need no change. The command keeps the key, leaves "
         "certificates of other CAs alone, and ends with 'config reload'. Run it as root.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {text("name",
                        "A host name or IP address to add. Repeat the option, or separate several "
                        "names by commas."),
                   flag("only", "Drop the present names, and keep only those of --name."),
                   path("config",
                        "The configuration file; otherwise /etc/tandemq/tandemq.conf. The CA is in "
                        "the directory 'pair' beside it.")},
     .columns = {{"certificate", "CERTIFICATE"}, {"names", "NAMES"}}},

    {.name = "tls set",
     .group = Group::security,
     .description =
         "Replaces the certificate of the listeners on both nodes, and that of the console if "
         "it uses the same file. It checks the key, the dates and the chain, and warns of "
         "names that the new certificate lacks. Open connections stay.",
     .effect = Effect::grants_access,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {path_word("cert", "The certificate with its chain, in PEM."),
                   path_word("key", "Its private key, in PEM."),
                   number("port", UINT16_MAX, "Only for the listener on this port."), kDryRun,
                   kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "tls reload",
     .group = Group::security,
     .description = "The same as 'config reload'.",
     .effect = Effect::changes,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"change", "CHANGE"}}},

    {.name = "log level",
     .group = Group::settings,
     .description =
         "Shows or sets the lowest severity that is logged, until the next start or reload.",
     .effect = Effect::changes,
     .place = Place::node,
     .arguments = {one_of(
         kLevels, optional(word("level", "The new level; without it the level is only shown.")))},
     .columns = {{"level", "level"}}},
};

}  // namespace

std::span<const Command> config_commands() {
  return kConfigCommands;
}

}  // namespace tandemq::command_table
