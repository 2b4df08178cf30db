// The commands about MQTT users and access rules. tandemqctl sends them to the broker, unless it
// edits a password file itself.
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

constexpr std::string_view kAclActions[] = {"publish", "subscribe", "receive"};

constexpr CommandArgument kRulesFile = local(path("file", "The file with the draft of the rules."));
constexpr CommandArgument kRulesText = text("rules", "The text of the draft, instead of --file.");
constexpr CommandArgument kRulesItem =
    text("item", "The rules of a listener, such as 8883.acl (default: acl, the main rules).");

constexpr Command kAccessCommands[] = {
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

constexpr char kAccessResponses[] = R"schemas(
passwd set, passwd delete:
  ...Change
  user?: text In the last row: the user name.
  done?: (added|replaced|unchanged|deleted) In the last row: what happens to the user.
  kind?: text In the last row: the type of the new hash.

passwd generate: object | Change
  user: text The user name.
  password: text The new password. It is shown only here, and not in a dry run.

UserTotals:
  total: integer The number of users in the password file.
  matching: integer The number of users that match the search, without the limit.
  item: text The name of the password file, such as passwd.
  items: [text] The names of all shared password files.
  managed?: text Where to change the users, if config.managed lists the file.
passwd list: object | UserTotals
  user: text The user name.
  kind: text The hash type: argon2id, scram-sha-256, bcrypt, pbkdf2-sha256, pbkdf2-sha512 or sha512.
  clients?: integer The number of its connected clients. A follower leaves it out.

acl test:
  allowed: boolean Whether the action is allowed.
  user?
  roles?: text The roles of the login, separated by commas.
  login?: text For a client without a session: which login was tested, for people.
  listener?: text The listener whose rules apply.
  rule?: text The deciding rule.
  section?: text The user, group or role that the rule belongs to.
  line?: integer The line of the rule.
  reason: text An explanation for people.
  uses_draft?: boolean With a draft: whether the draft applies to the listener.

acl show:
  item: text The name of these rules.
  version: integer The number of the current version, for the argument if_version.
  set: boolean False if there are no rules, so that every client may do everything.
  items: [text] The names of all rules that can be edited.
  rules: text The text of the rules.
  managed?: text Why commands cannot change these rules.

acl check: object | Note
  line: integer The line, or 0 if the message is about the whole draft.
  severity: (error|warning) Rules with an error cannot be saved.
  message: text What is wrong.

RulePreviewExample:
  effect: (stops|less|differs|more|starts|will_refused|publish_refused) What would happen.
  client, connected, user?, filter?
  topic: text A topic that is lost, or else gained. + stands for a level that no rule names.
RulePreviewNote:
  ...Note
  effect?: (stops|less|differs|more|starts|will_refused|publish_refused) The effect of a total.
  count?: integer The number of subscriptions, wills or topics with that effect.
  clients?: integer The number of their clients.
  warning?: boolean True if the note is a warning.
  checked?: integer In the last row: the number of subscriptions that were checked.
  complete?: boolean In the last row: false if some subscriptions were not checked.
acl preview: RulePreviewExample | RulePreviewNote

acl set, passwd import: Change
)schemas";

}  // namespace

TablePart access_commands() {
  return {kAccessCommands, kAccessResponses};
}

}  // namespace tandemq::command_table
