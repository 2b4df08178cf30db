// What the commands of the table show that are about the store and its backups.
#pragma once

#include "admin/commands/arguments.hpp"
#include "admin/commands/command.hpp"

namespace tandemq {

inline constexpr CommandArgument kInfoArguments[] = {
    arguments::path("data_dir", false, "Look into this data.dir, which no broker uses.")};
inline constexpr CommandArgument kVerifyArguments[] = {
    arguments::path("data_dir", true, "The data.dir.")};
inline constexpr CommandArgument kBackupArguments[] = {
    arguments::path_word("file", "The tar file to write. It must not exist."),
    arguments::flag("store_only", "Leave out /etc/tandemq, which only root can read in full.")};
inline constexpr CommandArgument kScheduleArguments[] = {
    {"directory",
     CommandArgument::Kind::word,
     CommandArgument::Type::path,
     false,
     0,
     {},
     "An existing directory, best on another machine. Without it the schedule is shown."},
    arguments::text(
        "keep",
        "The numbers of days, weeks and months to keep, as in 7d,4w,12m. The default is 7d,4w."),
    arguments::flag("off", "Remove the schedule. The backups stay.")};
inline constexpr std::string_view kConfigSources[] = {"backup", "current"};
inline constexpr CommandArgument kRestoreArguments[] = {
    arguments::path_word("file", "The backup: a tar file, or a directory with backup.json."),
    {"config", CommandArgument::Kind::option, CommandArgument::Type::text, false, 0, kConfigSources,
     "If /etc/tandemq differs from the backup: 'backup' replaces it, 'current' keeps it."},
    arguments::path(
        "data_dir", false,
        "Restore only the store, to this data.dir of a stopped broker. No service is started."),
    arguments::path("archive", false, "Roll forward with the records in this store.archive_dir."),
    arguments::text(
        "until",
        "With --archive: up to this time, as 2026-11-21T10:00:00Z or in milliseconds since 1970; "
        "without it as far as the archive goes."),
    arguments::number("timeline", 1'000'000,
                      "With --archive: follow this timeline. By default the restore chooses the "
                      "one that was in use at --until, or the newest that continues the backup."),
    arguments::flag("replace", "Move a store that is there to the quarantine in data.dir.")};
inline constexpr CommandColumn kInfoColumns[] = {
    {"first_lsn", "first record of the log", CommandColumn::Show::count},
    {"last_lsn", "last record of the log", CommandColumn::Show::count},
    {"log_bytes", "log", CommandColumn::Show::bytes},
    {"tables_at", "tables stand at record", CommandColumn::Show::count},
    {"tables.sessions.rows", "sessions, about", CommandColumn::Show::count},
    {"tables.sessions.bytes", "-", CommandColumn::Show::bytes},
    {"tables.subscriptions.rows", "subscriptions, about", CommandColumn::Show::count},
    {"tables.subscriptions.bytes", "-", CommandColumn::Show::bytes},
    {"tables.messages.rows", "messages, about", CommandColumn::Show::count},
    {"tables.messages.bytes", "-", CommandColumn::Show::bytes},
    {"tables.queue.rows", "queued, about", CommandColumn::Show::count},
    {"tables.queue.bytes", "-", CommandColumn::Show::bytes},
    {"tables.retained.rows", "retained, about", CommandColumn::Show::count},
    {"tables.retained.bytes", "-", CommandColumn::Show::bytes},
    {"tables.wills.rows", "wills, about", CommandColumn::Show::count},
    {"tables.wills.bytes", "-", CommandColumn::Show::bytes},
    {"store_bytes", "on the disk", CommandColumn::Show::bytes},
    {"disk_free_bytes", "free on the disk", CommandColumn::Show::bytes},
    {"disk_low", "disk too full for more"},
    {"memory.bodies", "messages in the broker", CommandColumn::Show::count},
    {"memory.bodies_bytes", "of them in memory", CommandColumn::Show::bytes},
    {"archived", "archived up to record", CommandColumn::Show::count},
};
inline constexpr CommandColumn kVerifyColumns[] = {
    {"sound", "sound"},
    {"first_lsn", "first record of the log", CommandColumn::Show::count},
    {"position", "last record of the log", CommandColumn::Show::count},
    {"tables_at", "tables stand at record", CommandColumn::Show::count},
    {"records", "records", CommandColumn::Show::count},
    {"replayed", "records behind the tables", CommandColumn::Show::count},
    {"rows.sessions", "rows of sessions", CommandColumn::Show::count},
    {"rows.subscriptions", "rows of subscriptions", CommandColumn::Show::count},
    {"rows.messages", "rows of messages", CommandColumn::Show::count},
    {"rows.queue", "rows of queues", CommandColumn::Show::count},
    {"rows.retained", "rows of retained messages", CommandColumn::Show::count},
    {"rows.wills", "rows of wills", CommandColumn::Show::count},
    {"sessions", "sessions", CommandColumn::Show::count},
    {"messages", "messages", CommandColumn::Show::count},
    {"digest", "digest"},
    {"damaged", "damaged parts", CommandColumn::Show::count},
};
inline constexpr CommandColumn kBackupColumns[] = {
    {"file", "file"},
    {"bytes", "size", CommandColumn::Show::bytes},
    {"has_config", "with /etc/tandemq"},
    {"position", "last record", CommandColumn::Show::count},
    {"sessions", "sessions", CommandColumn::Show::count},
    {"messages", "messages", CommandColumn::Show::count},
    {"deleted", "old backups deleted", CommandColumn::Show::count},
};
inline constexpr CommandColumn kScheduleColumns[] = {{"directory", "nightly backups in"},
                                                     {"keep", "kept"}};
inline constexpr CommandColumn kBackupStreamColumns[] = {{"progress", "PROGRESS"},
                                                         {"name", "FILE"}};
inline constexpr CommandColumn kRestoreColumns[] = {
    {"position", "last record", CommandColumn::Show::count},
    {"last_at", "of", CommandColumn::Show::time},
    {"backup.created_at", "backup of", CommandColumn::Show::time},
    {"backup.node", "of node"},
    {"archived", "records from the archive", CommandColumn::Show::count},
    {"timeline", "timeline of the archive"},
    {"sessions", "sessions", CommandColumn::Show::count},
    {"messages", "messages", CommandColumn::Show::count},
    {"digest", "digest"},
    {"moved_to", "old store moved to"},
    {"config", "configuration"},
    {"config_moved_to", "old configuration moved to"},
};

}  // namespace tandemq
