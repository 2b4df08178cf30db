// The commands about settings and certificates, and about the accounts and API tokens of the web
// console.
#include "admin/commands/command_table.hpp"
#include "base/log_level.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kSettingKey = word("key", "A setting, such as limits.max_inflight.");
constexpr CommandArgument kHistoryVersion =
    positional(number("version", UINT32_MAX, "A number from 'config history'."));
constexpr CommandArgument kVersionOption =
    number("at_version", UINT32_MAX, "Use this version (default: the current one).");
constexpr CommandArgument kStoppedNode =
    local(path("data_dir", "Use this data.dir of a stopped broker."));

constexpr std::string_view kAccountRoles[] = {"viewer", "operator", "admin"};

constexpr CommandArgument kAccountName = word("name", "The name of the account.");
constexpr CommandArgument kApiTokenName = word("name", "The name of the token.");
constexpr CommandArgument kAccountPassword =
    api_only(secret(text("new_password", "The account's password, with at least 12 characters.")));

constexpr Command kConfigCommands[] = {
    {.name = "config show",
     .group = Group::settings,
     .description = "Lists the current settings. With --json it also describes each one, and shows "
                    "whether 'config set' can change it. It hides the arguments of commands and "
                    "the path of auth.http_url, which may hold secrets.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("changed",
                        "Only settings that differ from their defaults, or override a line.")},
     .columns = {{"key", "KEY"},
                 {"value", "VALUE"},
                 {"default", "DEFAULT"},
                 {"changed", "CHANGED"},
                 {"overrides", "OVERRIDES"}}},

    {.name = "config get",
     .group = Group::settings,
     .description = "Prints the current value of one setting. A repeatable setting has one value "
                    "on each line. With --json it prints the setting's row of 'config show'.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {kSettingKey},
     .columns = {{"value", "value"}}},

    {.name = "config values",
     .group = Group::internal,
     .description = "Used by tandemqctl to read the values that 'config show' hides.",
     .effect = Effect::grants_access,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"key", "KEY"}, {"value", "VALUE"}}},

    {.name = "config set",
     .group = Group::settings,
     .description = "Changes a shared setting on both nodes, at once. The line in tandemq.conf is "
                    "not rewritten, and is ignored until you edit it.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kSettingKey,
                   secret(words("value", "The value, or all values of a repeatable setting.")),
                   kDryRun, kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config unset",
     .group = Group::settings,
     .description = "Returns a shared setting to its default on both nodes. This also overrides a "
                    "line in tandemq.conf, until you edit it. With auth.password_file, "
                    "auth.acl_file or auth.jwt_keys, it removes all users, rules or keys.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kSettingKey, kDryRun, kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config version",
     .typed_as = "config history --current",
     .group = Group::settings,
     .description = "Shows the number of the current version, for --if-version. It also lists the "
                    "files in config.managed, which commands cannot change.",
     .effect = Effect::reads_sensitive,
     .columns = {{"version", "version"}, {"managed", "managed"}}},

    {.name = "config reload",
     .group = Group::settings,
     .description = "Applies the edits in this node's files to both nodes. It lists what changed "
                    "and what needs a restart. Unedited files have no effect. If a file is invalid "
                    "or is based on an outdated version, it changes nothing and exits with 1.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {flag("force",
                        "Apply edits even if they do harm or are based on an old version.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config diff",
     .group = Group::settings,
     .description = "Compares this node's files with the current version. It shows what a reload "
                    "would change, without password hashes or keys.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"item", "ITEM"}, {"state", "STATE"}, {"change", "CHANGE"}}},

    {.name = "config history",
     .group = Group::settings,
     .description =
         "Lists the versions of the shared configuration, newest last. They cover users, access "
         "rules, certificates and shared settings. The last 1,000 are kept, up to 64 MB. With "
         "VERSION, it shows what that version changed, without password hashes or keys.",
     .effect = Effect::configures,
     .place = Place::node,
     .response = Response::rows,
     .arguments = {optional(kHistoryVersion),
                   number("limit", 1'000, "Show this many versions (default: 50)."), kStoppedNode},
     .columns = {{"version", "VERSION"},
                 {"at", "TIME", Show::time},
                 {"author", "AUTHOR"},
                 {"change", "CHANGE"}}},

    {.name = "config rollback",
     .group = Group::settings,
     .description = "Restores an earlier version as a new one. This brings back users that were "
                    "deleted since, but leaves the console's accounts and API tokens alone. On a "
                    "terminal it shows the changes and asks for confirmation.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {kHistoryVersion, kStoppedNode, kDryRun, kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config export",
     .group = Group::settings,
     .description = "Writes the shared configuration to a directory, for git or 'config apply'.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {path_word("directory", "The directory; created if missing."), kVersionOption,
                   flag("secrets", "Also write password hashes and keys.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config apply",
     .group = Group::settings,
     .description = "Commits the files in a directory as a new version, if they differ. Files that "
                    "are not in the directory are left unchanged.",
     .effect = Effect::grants_access,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {path_word("directory", "Files as 'config export' writes them."), kDryRun,
                   kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config pull",
     .group = Group::settings,
     .description =
         "Replaces this node's files with the current version. An edited file is first saved as "
         "NAME.old. Run it as root. The package does this automatically for unedited files.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {flag("keep_edits", "Leave edited files alone, as tandemq-pull.service does.")},
     .columns = {{"change", "CHANGE"}}},

    {.name = "config items",
     .group = Group::internal,
     .description = "Used by 'config export' to read a version.",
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
     .arguments = {flag("discard", "Include edited files."),
                   flag("skip_large", "Do not read files of more than 1 MB."),
                   flag("keep_large", "Read such files, but do not return them."),
                   flag("trim_large", "Return them without the bytes that stay at both ends.")},
     .columns = {{"name", "ITEM"}, {"version", "VERSION"}}},

    {.name = "config commit",
     .group = Group::internal,
     .description = "Used by 'config apply' and the reload of a standby to send their changes.",
     .effect = Effect::grants_access,
     .response = Response::rows,
     .arguments = {text("payload", "The changes."), text("payload_base64", "The same, in base64."),
                   kDryRun, kAcceptHarm, kIfVersion, kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "tls list",
     .group = Group::security,
     .description = "Lists the certificates of the TLS listeners with their expiry dates. With "
                    "--json it adds their subjects and fingerprints.",
     .effect = Effect::reads,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"listener", "LISTENER"},
                 {"certificate", "CERTIFICATE"},
                 {"expires_at", "EXPIRES", Show::time},
                 {"valid", "VALID"},
                 {"names", "NAMES", Show::text, 1},
                 {"issuer", "ISSUER", Show::text, 2}}},

    {.name = "tls ca",
     .group = Group::security,
     .description = "Prints the CA certificate that devices need to verify the broker, in PEM. It "
                    "is the root at the end of the listener's certificate file.",
     .effect = Effect::reads,
     .place = Place::node,
     .arguments = {number("port", UINT16_MAX,
                          "The listener's port (default: the first with TLS).")},
     .columns = {{"listener", "listener"}, {"subject", "subject"}, {"fingerprint", "SHA-256"}}},

    {.name = "tls issue",
     .group = Group::security,
     .description = "Reissues the server certificate from the pair's CA with new names. Devices "
                    "that trust ca.crt need no change. It keeps the keys, adds an RSA key if there "
                    "is none, does not change certificates from other CAs, and then runs "
                    "'config reload'. Run it as root.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .response = Response::rows,
     .arguments = {text("name", "A host name or IP address to add. Repeat it, or use commas."),
                   flag("only", "Replace the current names with those of --name."),
                   flag("if_due",
                        "Only renew a certificate in its last year, as tandemq-renew.timer does."),
                   path("config",
                        "The configuration file (default: /etc/tandemq/tandemq.conf). The CA is in "
                        "the directory 'pair' next to it.")},
     .columns = {{"certificate", "CERTIFICATE"}, {"names", "NAMES"}}},

    {.name = "tls set",
     .group = Group::security,
     .description = "Replaces the listeners' certificate on both nodes. The console's certificate "
                    "is also replaced if it uses the same file. It checks the key, dates and "
                    "chain, and refuses a certificate that the current clients would not accept. "
                    "Existing connections stay open.",
     .effect = Effect::configures,
     .response = Response::rows,
     .arguments = {local(path_word("cert",
                                   "The certificate with its chain in PEM, or a PKCS #12 file.")),
                   local(optional(path_word("key",
                                            "Its private key, in PEM. Omit it for PKCS #12, whose "
                                            "passphrase is read from the standard input."))),
                   api_only(secret(text("cert_pem", "The certificate and its chain."))),
                   api_only(secret(text("key_pem", "Its private key."))),
                   api_only(secret(text("pkcs12_base64", "A PKCS #12 file, instead of both."))),
                   api_only(secret(text("passphrase", "The passphrase of that file."))),
                   number("port", UINT16_MAX, "Only for the listener on this port."), kDryRun,
                   flag("force", "Install it even if clients would refuse it."), kIfVersion,
                   kAuthor},
     .columns = {{"change", "CHANGE"}}},

    {.name = "log level",
     .group = Group::settings,
     .description = "Shows or sets this node's log level, until the next restart or reload.",
     .effect = Effect::configures,
     .place = Place::node,
     .arguments = {one_of(
         kLogLevels, optional(word("level", "The new level. Omit it to show the current one.")))},
     .columns = {{"level", "level"}}},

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

constexpr char kConfigResponses[] = R"schemas(
config reload, config set, config unset, config rollback, tls set: Change

config show:
  key: text The name of the setting.
  value: text The current value.
  default: text The default value.
  changed: boolean Whether the two differ.
  overrides?: text The place, such as FILE:LINE, where this node sets another value in vain.
  values?: [text] Each value of a setting that can be repeated.
  description: text The explanation from the manual.
  allowed: text The allowed values, for people.
  choices?: [text] The allowed values, if they are a few words.
  scope: (shared|pair|node) Whether it is in the log, needed alike on both nodes, or node-local.
  needs_restart: boolean Whether a new value takes effect only after a restart.
  managed: boolean Whether an environment variable owns this shared setting.
  editable: boolean Whether config set can change it.
  reason?: text Where to change it, if it is not editable.
  hidden?: boolean Whether a part of the value is left out, because it may be a secret.

config version:
  version: integer The number of the current version, for the argument if_version.
  managed: [text] The items in config.managed, which commands cannot change.

config diff: object | Note
  item: text The name of the item, such as passwd.
  state: text How this node's file relates to the current version.
  change: text One line of the difference, for people.

config history: object | Change
  version: integer The number of the version.
  at
  author: text Who made the change.
  change: text A summary of the change.

tls list:
  listener: text The listener that uses the certificate.
  certificate: text The path of the certificate.
  key: text The path of its private key.
  expires_at: time When the certificate expires.
  lifetime_s?: seconds The length of its period of validity.
  valid: boolean Whether the certificate is within its period of validity.
  port: integer The listener's port.
  subject: text The subject, as in RFC 2253.
  names: [text] The host names and IP addresses for which it is valid.
  issuer: text The subject of the CA that has signed it.
  fingerprint: text Its SHA-256 hash, in hexadecimal digits with colons.
  has_ca: boolean Whether the file includes the root CA, which tls ca returns.
  warnings: [text] Problems with the listener's files, such as an incomplete chain.
  item?: text The name of the shared file, such as 8883.cert. Without it, tls set has no effect.
  managed?: text Where to change the certificate, if config.managed lists it.

tls ca:
  listener: text The listener whose certificate this CA has signed.
  subject: text The subject of the CA.
  fingerprint: text The SHA-256 hash of its certificate.
  pem: text The certificate of the CA.

admin add, admin set, admin delete, token add, token delete: AccountsChange

admin list:
  name: text The name of the account.
  role: (viewer|operator|admin) Its rights.
  changed_at: time When its password or role was last set.

token list:
  name: text The name of the token.
  role: (viewer|operator|admin) Its rights.
  created_at: time When the token was created.
  expires_at?: time When the token expires, if it does.
  author: text Who created the token.

log level:
  level: text The current level, such as info.
)schemas";

}  // namespace

TablePart config_commands() {
  return {kConfigCommands, kConfigResponses};
}

}  // namespace tandemq::command_table
