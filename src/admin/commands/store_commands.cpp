// The commands about stored data: the store, backups, export and import.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr std::string_view kConfigSources[] = {"backup", "current"};

constexpr CommandArgument kImportReplace =
    flag("replace", "Sessions and wills of clients that are away make room for those of the file.");
constexpr CommandArgument kImportDryRun =
    flag("dry_run", "Only read and check; nothing is written and no broker is asked.");

constexpr Columns kBackupColumns = {{"file", "file"},
                                    {"bytes", "size", Show::bytes},
                                    {"has_config", "with /etc/tandemq"},
                                    {"position", "last record", Show::count},
                                    {"sessions", "sessions", Show::count},
                                    {"messages", "messages", Show::count},
                                    {"deleted", "old backups deleted", Show::count}};
constexpr Columns kImportColumns = {{"import", "import"},
                                    {"imported.session", "sessions", Show::count},
                                    {"imported.subscription", "subscriptions", Show::count},
                                    {"imported.message", "messages", Show::count},
                                    {"imported.queued", "queued", Show::count},
                                    {"imported.retained", "retained", Show::count},
                                    {"imported.will", "wills", Show::count},
                                    {"kept", "newer here", Show::count},
                                    {"expired", "expired meanwhile", Show::count},
                                    {"refused_count", "refused", Show::count}};

constexpr Command kStoreCommands[] = {
    {.name = "store info",
     .group = Group::data,
     .description =
         "Shows the size of log and tables, the records in the log, and the free space on the "
         "disk.",
     .effect = Effect::reads,
     .place = Place::either,
     .arguments = {path("data_dir", "Look into this data.dir, which no broker uses.")},
     .columns = {{"first_lsn", "first record of the log", Show::count},
                 {"last_lsn", "last record of the log", Show::count},
                 {"log_bytes", "log", Show::bytes},
                 {"tables_at", "tables stand at record", Show::count},
                 {"tables.sessions.rows", "sessions, about", Show::count},
                 {"tables.sessions.bytes", "-", Show::bytes},
                 {"tables.subscriptions.rows", "subscriptions, about", Show::count},
                 {"tables.subscriptions.bytes", "-", Show::bytes},
                 {"tables.messages.rows", "messages, about", Show::count},
                 {"tables.messages.bytes", "-", Show::bytes},
                 {"tables.queue.rows", "queued, about", Show::count},
                 {"tables.queue.bytes", "-", Show::bytes},
                 {"tables.retained.rows", "retained, about", Show::count},
                 {"tables.retained.bytes", "-", Show::bytes},
                 {"tables.wills.rows", "wills, about", Show::count},
                 {"tables.wills.bytes", "-", Show::bytes},
                 {"store_bytes", "on the disk", Show::bytes},
                 {"disk_free_bytes", "free on the disk", Show::bytes},
                 {"disk_low", "disk too full for more"},
                 {"memory.bodies", "messages in the broker", Show::count},
                 {"memory.bodies_bytes", "of them in memory", Show::bytes},
                 {"archived", "archived up to record", Show::count}}},

    {.name = "store verify",
     .group = Group::data,
     .description =
         "Checks the store in the data.dir of a broker that is not running: every checksum, "
         "every record and the resulting state. It changes no data. It lists damaged data; "
         "the exit status is then 1.",
     .effect = Effect::reads_sensitive,
     .place = Place::offline,
     .arguments = {required(path("data_dir", "The data.dir."))},
     .columns = {{"valid", "valid"},
                 {"first_lsn", "first record of the log", Show::count},
                 {"position", "last record of the log", Show::count},
                 {"tables_at", "tables stand at record", Show::count},
                 {"records", "records", Show::count},
                 {"replayed", "records behind the tables", Show::count},
                 {"rows.sessions", "rows of sessions", Show::count},
                 {"rows.subscriptions", "rows of subscriptions", Show::count},
                 {"rows.messages", "rows of messages", Show::count},
                 {"rows.queue", "rows of queues", Show::count},
                 {"rows.retained", "rows of retained messages", Show::count},
                 {"rows.wills", "rows of wills", Show::count},
                 {"sessions", "sessions", Show::count},
                 {"messages", "messages", Show::count},
                 {"digest", "digest"},
                 {"damaged", "damaged parts", Show::count}}},

    {.name = "backup create",
     .group = Group::data,
     .description =
         "Writes the store and /etc/tandemq to one verified tar file while the broker runs. "
         "The file holds keys and password hashes, so its mode is 0600.",
     .effect = Effect::reads_sensitive,
     .place = Place::assisted,
     .arguments = {path_word("file", "The tar file to write. It must not exist."),
                   flag("store_only", "Leave out /etc/tandemq, which only root can read in full.")},
     .columns = kBackupColumns},

    {.name = "backup schedule",
     .group = Group::data,
     .description =
         "Makes a backup of this machine now and every night. Old backups are deleted only after a "
         "success. 'problems' shows a night that failed or was missed. Run it on both nodes.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments =
         {optional(path_word(
              "directory",
              "An existing directory, best on another machine. Without it the schedule is shown.")),
          text("keep",
               "The numbers of days, weeks and months to keep, as in 7d,4w,12m. The default is "
               "7d,4w."),
          flag("off", "Remove the schedule. The backups stay.")},
     .columns = {{"directory", "nightly backups in"}, {"keep", "kept"}}},

    {.name = "backup restore",
     .group = Group::data,
     .description =
         "Restores the messages and the configuration of this machine, and starts the broker. "
         "With --archive it rolls forward to any later moment. If something is wrong, nothing "
         "is changed. In a pair the node then waits: 'promote --force' takes both nodes back "
         "to the backup, 'demote' discards it.",
     .effect = Effect::changes,
     .place = Place::offline,
     .arguments = {path_word("file", "The backup: a tar file, or a directory with backup.json."),
                   one_of(kConfigSources, text("config",
                                               "If /etc/tandemq differs from the backup: 'backup' "
                                               "replaces it, 'current' keeps it.")),
                   path("data_dir",
                        "Restore only the store, to this data.dir of a stopped broker. No service "
                        "is started."),
                   path("archive", "Roll forward with the records in this store.archive_dir."),
                   text("until",
                        "With --archive: up to this time, as 2026-11-21T10:00:00Z or in "
                        "milliseconds since 1970; without it as far as the archive goes."),
                   number(
                       "timeline", 1'000'000,
                       "With --archive: follow this timeline. By default the restore chooses the "
                       "one that was in use at --until, or the newest that continues the backup."),
                   flag("replace", "Move a store that is there to the quarantine in data.dir.")},
     .columns = {{"position", "last record", Show::count},
                 {"last_at", "of", Show::time},
                 {"backup.created_at", "backup of", Show::time},
                 {"backup.node", "of node"},
                 {"archived", "records from the archive", Show::count},
                 {"timeline", "timeline of the archive"},
                 {"sessions", "sessions", Show::count},
                 {"messages", "messages", Show::count},
                 {"digest", "digest"},
                 {"moved_to", "old store moved to"},
                 {"config", "configuration"},
                 {"config_moved_to", "old configuration moved to"}}},

    {.name = "backup run",
     .group = Group::internal,
     .description = "Used by tandemq-backup.timer to make the scheduled backup.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .columns = kBackupColumns},

    {.name = "backup stream",
     .group = Group::internal,
     .description = "Used by 'backup create' to fetch a verified copy of this node's store.",
     .effect = Effect::grants_access,
     .place = Place::node,
     .response = Response::rows,
     .columns = {{"progress", "PROGRESS"}, {"name", "FILE"}}},

    {.name = "export",
     .group = Group::data,
     .description =
         "Writes sessions, subscriptions, queued and in-flight messages, retained messages "
         "and wills as lines of JSON. The broker keeps running. Messages that are delivered "
         "before their lines are written are not in the export.",
     .effect = Effect::reads_sensitive,
     .response = Response::rows,
     .arguments = {local(text("file", "Write to this file and not to the standard output.")),
                   text("client", "Only the session and the will of this client."),
                   flag("retained_only", "Only retained messages."),
                   flag("sessions_only", "Only sessions, with what hangs on them, and wills.")},
     .columns = {{"type", "TYPE"},
                 {"client", "CLIENT"},
                 {"id", "ID"},
                 {"topic", "TOPIC"},
                 {"message", "MESSAGE"},
                 {"filter", "FILTER"}}},

    {.name = "import",
     .group = Group::data,
     .description =
         "Imports the lines of an export into a running broker. Lines that cannot be imported "
         "are listed with the reason, and the exit status is 1. All lines of a client that is "
         "connected, or has a session already, are refused.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {word("file", "The file; - is the standard input."), kImportReplace,
                   kImportDryRun},
     .columns = kImportColumns},

    {.name = "import mosquitto",
     .group = Group::data,
     .description =
         "Moves from Mosquitto 2 to this broker: translates its configuration, lists options "
         "without an equivalent, and imports sessions, subscriptions, queues, retained "
         "messages and wills from its database. Stop Mosquitto before the import, and start "
         "the broker after it. If the broker is running already, connected clients get their "
         "waiting messages, too.",
     .effect = Effect::changes,
     .place = Place::assisted,
     .arguments = {text("conf",
                        "The mosquitto.conf; without --conf and --db that of /etc/mosquitto, and "
                        "--out is /etc/tandemq/conf.d/60-mosquitto.conf."),
                   text("db",
                        "The mosquitto.db or mosquitto.sqlite3; without it the one that the "
                        "configuration names."),
                   text("out",
                        "Write the configuration to this new file; without it it is printed."),
                   path("config",
                        "Import into the data.dir of this configuration, whose broker does not "
                        "run. Without it, a running broker gets the data, or else the data.dir of "
                        "/etc/tandemq/tandemq.conf."),
                   flag("no_db", "Only translate the configuration."), kImportReplace,
                   kImportDryRun},
     .columns = kImportColumns},

    {.name = "import lines",
     .group = Group::internal,
     .description = "Used by 'import' to send a part of a file: 1,000 lines or 1 MB at a time.",
     .effect = Effect::changes,
     .arguments =
         {word("lines",
               "At most 1,000 lines of an export, each with a line feed between it and the next."),
          number(
              "import", UINT32_MAX,
              "The import that these lines go on with, as the answer to its first lines named it."),
          flag("last", "No lines follow."), kImportReplace,
          flag("merge",
               "Sessions that exist already get the subscriptions and messages that they lack, "
               "also while their clients are connected.")},
     .columns = kImportColumns},
};

}  // namespace

std::span<const Command> store_commands() {
  return kStoreCommands;
}

}  // namespace tandemq::command_table
