#include "cli/data/backup_schedule.hpp"

#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "cli/config_files.hpp"
#include "cli/data/backup_create.hpp"
#include "cli/data/backup_retention.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "storage/recovery/backup_status.hpp"

#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include <pwd.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr const char* kScheduleFile = "/etc/tandemq/backup.schedule";
constexpr const char* kBackupUnit = "tandemq-backup.service";
constexpr const char* kBackupTimer = "tandemq-backup.timer";
// Distinguishes the directory from the empty mount point of a file server that is not mounted.
constexpr const char* kBackupMarker = ".tandemq-backups";

bool has_schedule() {
  return ::access(kScheduleFile, F_OK) == 0;
}

// Returns {"directory", "keep"}.
Result<Json> read_schedule() {
  if (!has_schedule())
    return failure("No backup is scheduled on this machine: run 'tandemqctl backup schedule DIR'.");
  const TRY(text, read_file(kScheduleFile));
  const Json schedule = parse_json(*text).value_or(Json());
  for (const char* const key : {"directory", "keep"})
    if (!schedule.contains(key) || !schedule[key].is_string())
      return failure("{} is damaged: run 'tandemqctl backup schedule DIR' again.", kScheduleFile);
  return schedule;
}

// Returns the status of an attempt, with the schedule if that can be read.
BackupStatus status_with_schedule(Instant now, std::string error) {
  const Json schedule = read_schedule().value_or(Json::object());
  return {now, std::move(error), text_of(schedule, "directory"), text_of(schedule, "keep")};
}

Result<void> mark_directory(const std::string& path) {
  if (auto placed = check_backup_path(path); !placed) return placed;
  std::error_code ignored;  // Writing the marker reports any other error.
  if (!fs::is_directory(path, ignored))
    return failure(path + " is not a directory: create or mount it first.");
  const OwnedPath directory(path);
  // A restore trusts the configuration in a backup.
  if (const passwd* const broker = ::getpwnam(kBrokerUser);
      broker != nullptr && directory.owner().uid == broker->pw_uid)
    return failure(
        "The user {} may write to {}, so the broker could change or delete its backups. Give the "
        "directory to root.",
        kBrokerUser, path);
  const auto marked = directory.for_root().and_then([&](const std::string& pinned) {
    const std::string marker = fmt::format("{}/{}", pinned, kBackupMarker);
    if (fs::exists(fs::symlink_status(marker, ignored))) return Result<void>();
    return write_file(marker, "tandemq writes nightly backups here only while this file exists.\n");
  });
  return marked ? marked : failure(directory.with_original_path(marked.error().text));
}

Result<void> set_schedule(const Json& arguments, const std::string& data_dir, Instant now) {
  const Json schedule{{"directory", text_of(arguments, "directory")},
                      {"keep", arguments.value("keep", std::string("7d,4w"))}};
  if (const auto retention = parse_retention(text_of(schedule, "keep")); !retention)
    return tl::unexpected(retention.error());
  ConfigFiles files;
  Result<void> done = mark_directory(text_of(schedule, "directory"));
  if (done)
    done = files.put({{kScheduleFile, json_text(schedule, 2) + "\n", ConfigFile::Readers::all}});
  if (done) done = apply_backup_schedule(data_dir, now);
  if (!done) return done;
  files.keep();
  done = systemctl({"start", kBackupUnit});
  if (done) return done;
  return failure("The schedule is set, but the first backup has failed: " + done.error().text);
}

// Fails on a standby that is not in sync. Its data may be old or empty, and must not displace a
// good backup.
Result<void> check_current(const AdminClient& client) {
  const auto status = client.ask("status");
  if (!status) return failure(status.error().text);
  if (text_of(*status, "role") == "primary" || part_of(*status, "peer").value("in_sync", false))
    return {};
  return failure("This node is neither the primary nor in sync, so its data may be outdated.");
}

// Returns the number of deleted files.
Result<std::size_t> prune(const std::string& path, const std::string& node,
                          const std::string& newest, const Retention& retention) {
  const OwnedPath directory(path);
  const TRY(pinned, directory.for_root());
  const auto failed = [&](const std::string& reason) {
    return failure("{} is complete, but old backups in {} cannot be deleted: {}", newest, path,
                   reason);
  };
  const auto names = list_directory(*pinned);
  if (!names) return failed(directory.with_original_path(names.error().text));
  const std::vector<std::string> expired = expired_backups(*names, node, newest, retention);
  for (const std::string& name : expired)
    if (std::error_code error; !fs::remove(fmt::format("{}/{}", *pinned, name), error) && error)
      return failed(error.message());
  return expired.size();
}

Result<Json> back_up_and_prune(const AdminClient& client, const Json& schedule,
                               const std::string& node, Instant now, const OnProgress& progress) {
  const TRY(retention, parse_retention(text_of(schedule, "keep")));
  const std::string directory = text_of(schedule, "directory");
  if (::access(fmt::format("{}/{}", directory, kBackupMarker).c_str(), F_OK) != 0)
    return failure(
        "{} lacks the file {}: mount the directory, or run 'tandemqctl backup schedule' with it "
        "again.",
        directory, kBackupMarker);
  TRY(current, check_current(client));
  const std::string name = backup_name(node, now);
  auto record =
      create_backup_file(client, fmt::format("{}/{}", directory, name), true, now, progress);
  if (!record) return failure(record.error().text);
  const TRY(deleted, prune(directory, node, name, *retention));
  (*record)["deleted"] = *deleted;
  return *record;
}

}  // namespace

Result<Json> schedule_backups(const Json& arguments, Instant now) {
  const bool sets = arguments.contains("directory");
  const bool removes = arguments.value("off", false);
  if (sets ? removes : arguments.contains("keep"))
    return failure("--keep needs DIRECTORY, and --off excludes both.");
  if (!sets && !removes) return read_schedule();
  TRY(root, check_root());
  const std::string data_dir = read_settings(kConfigFile).config.data_dir;
  if (sets) return set_schedule(arguments, data_dir, now).and_then(read_schedule);
  ConfigFiles files;
  Result<void> done = files.remove(kScheduleFile);
  if (done) done = apply_backup_schedule(data_dir, now);
  if (!done) return tl::unexpected(done.error());
  files.keep();
  return Json{{"directory", "none"}};
}

Result<Json> run_scheduled_backup(const AdminClient& client, Instant now,
                                  const OnProgress& progress) {
  if (!has_schedule()) return read_schedule();
  // A mistake in another setting must not prevent the backup.
  const Config config = read_settings(kConfigFile).config;
  const auto record = read_schedule().and_then([&](const Json& schedule) {
    return back_up_and_prune(client, schedule, config.node_id, now, progress);
  });
  BackupStatus status = status_with_schedule(now, record ? "" : record.error().text);
  if (record) {
    status.succeeded_at = now;
    status.bytes = record->value("bytes", std::uint64_t{0});
  }
  if (status.error.ends_with('.')) status.error.pop_back();
  const auto noted = write_backup_status(config.data_dir, status);
  if (noted) return record;
  return failure("{} 'problems' cannot show this result: {}",
                 record ? "The backup is complete." : record.error().text, noted.error().text);
}

Result<void> apply_backup_schedule(const std::string& data_dir, Instant now) {
  if (!has_schedule()) return write_backup_status(data_dir, std::nullopt);
  if (auto enabled = systemctl({"enable", "--quiet", "--now", kBackupTimer}); !enabled)
    return enabled;
  return write_backup_status(data_dir, status_with_schedule(now, ""));
}

}  // namespace tandemq
