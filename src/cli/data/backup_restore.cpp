// Runs `backup restore`. With --data-dir it restores only the store. Otherwise it restores this
// machine: it stops the broker, replaces the configuration and the store, and starts the services.
// It blocks the main thread.
#include "base/fmt.hpp"
#include "base/format.hpp"
#include "cli/data/backup_config.hpp"
#include "cli/data/backup_schedule.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/network.hpp"
#include "cli/setup/pair_wire.hpp"
#include "config/host_port.hpp"
#include "failover/membership.hpp"
#include "replication/node_state.hpp"
#include "storage/recovery/backup_file.hpp"
#include "storage/recovery/reports.hpp"
#include "storage/recovery/restore.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

struct OpenedBackup {
  [[nodiscard]] Result<BackupContents> read(const std::string& store_directory) const {
    auto contents = read_backup_file(file.get(), store_directory);
    if (contents) return contents;
    return failure("{} cannot be restored: {}.", path, contents.error().text);
  }

  std::string path;
  std::shared_ptr<std::FILE> file = nullptr;  // Null: the backup is a directory.
  uid_t owner = 0;
};

Result<OpenedBackup> open_backup(const std::string& path) {
  if (path == "-") return OpenedBackup{"The standard input", {stdin, [](std::FILE*) {}}};
  std::error_code ignored;  // Opening reports the error.
  if (fs::is_directory(path, ignored)) return OpenedBackup{path};
  const OwnedPath owned(path);
  const TRY(pinned, owned.for_root());
  const int descriptor = ::open(pinned->c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  std::FILE* const file = descriptor < 0 ? nullptr : ::fdopen(descriptor, "rb");
  if (file == nullptr) return failure("{} cannot be read: {}.", path, std::strerror(errno));
  OpenedBackup opened{path, {file, [](std::FILE* one) { std::fclose(one); }}};
  struct stat status = {};
  if (::fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode))
    return failure(path + " is not a regular file.");
  opened.owner = status.st_uid;
  return opened;
}

Result<RestoreRequest> restore_order_of(const Json& arguments, const OpenedBackup& backup,
                                        Instant now) {
  RestoreRequest order;
  if (backup.file) {
    order.unpack = [&backup](const std::string& directory) {
      return backup.read(directory).map([](const BackupContents& all) { return all.backup; });
    };
  } else {
    order.backup = backup.path;
  }
  order.data_dir = text_of(arguments, "data_dir");
  order.archive = text_of(arguments, "archive");
  order.replace = arguments.value("replace", false);
  order.now = now;
  order.timeline = arguments.value("timeline", 0U);
  if (order.timeline != 0 && order.archive.empty())
    return failure("--timeline needs --archive, the directory of archived WAL segments.");
  if (arguments.contains("until")) {
    const TRY(until, parse_time(text_of(arguments, "until")));
    if (order.archive.empty())
      return failure("--until needs --archive, the directory of archived WAL segments.");
    order.until = *until;
  }
  return order;
}

// Returns whether the broker has no peer, no session and no retained message.
bool is_unused_broker(const Json& status) {
  return text_of(status, "role") == "primary" && part_of(status, "peer").empty() &&
         status.value("sessions", 1) == 0 && part_of(status, "retained").value("count", 1) == 0;
}

// The settings may name any data.dir, so root requires that the broker's user owns it.
Result<void> prepare_data_dir(const std::string& data_dir, const UnixUser& broker) {
  // systemd would create the default one at the first start.
  if (data_dir == Config().data_dir && ::mkdir(data_dir.c_str(), 0750) == 0 &&
      ::chown(data_dir.c_str(), broker.uid, broker.gid) != 0)
    return failure("{} cannot be given to the broker: {}.", data_dir, std::strerror(errno));
  if (owner_of(data_dir).uid == broker.uid) return {};
  return failure("data.dir = {} must exist and belong to the user {}.", data_dir, kBrokerUser);
}

Result<void> check_own_address(const Config& config) {
  const auto listen = parse_host_port(config.replication.listen);
  if (!listen || !same_address(listen->host, listen->host) ||  // The host is a name.
      listen->host == "0.0.0.0" || listen->host == "::" || is_loopback(listen->host))
    return {};
  const TRY(addresses, network_addresses());
  if (is_among(*addresses, listen->host)) return {};
  return failure(
      "Node {} has the address {}, which this machine lacks. Give the machine that address, or "
      "restore with --config=current and then run 'tandemqctl pair create'.",
      config.node_id, listen->host);
}

// Removes node.state unless it describes the restored node. The broker then writes a new one.
Result<void> forget_other_node(const Config& config, bool was_unused) {
  const ActingAs owner(owner_of(config.data_dir));
  const auto state = read_node_state(config.data_dir);
  const bool is_other = state && *state &&
                        ((!config.node_id.empty() && (*state)->node != config.node_id) ||
                         (*state)->cluster != config.cluster_id);
  std::error_code error;
  if (was_unused || is_other) fs::remove(config.data_dir + "/node.state", error);
  if (error)
    return failure("{}/node.state cannot be removed: {}", config.data_dir, error.message());
  return {};
}

class MachineRestore {
 public:
  MachineRestore(const OpenedBackup& backup, RestoreRequest order, std::string choice,
                 const OnProgress& progress)
      : backup_(backup),
        order_(std::move(order)),
        choice_(std::move(choice)),
        progress_(progress) {}

  Result<Json> run(const AdminClient& client) {
    const passwd* const user = ::getpwnam(kBrokerUser);
    if (::geteuid() != 0 || user == nullptr)
      return failure(
          "Without --data-dir a restore needs root and the package of tandemq: it writes to "
          "/etc/tandemq and restarts the service.");
    broker_ = {user->pw_uid, user->pw_gid};
    TRY(chosen, choose_config());
    const auto status = client.ask("status");
    const bool was_unused = status && is_unused_broker(*status);
    if (status && !was_unused && !order_.replace)
      return failure(
          "The broker on this machine has data, or is a node of a pair. --replace stops it and "
          "moves its store to data.dir/quarantine.");
    order_.replace = order_.replace || was_unused;
    const bool was_running = status || systemctl({"is-active", "--quiet", kBrokerUnit});
    catch_interruptions();  // From here on the restore either completes or is undone.
    const auto restored = systemctl({"stop", kBrokerUnit}).and_then([&] { return replace(); });
    if (!restored) return failure(restored.error().text + undo(restored.error(), was_running));
    Result<void> done = forget_other_node(config_, was_unused);
    if (done) done = record_membership(config_);
    if (done) done = systemctl({"start", kBrokerUnit});
    if (done) done = systemctl({"restart", kVipUnit});
    if (done && !saved_.empty()) done = apply_backup_schedule(config_.data_dir, order_.now);
    if (!done) return failure("The backup is restored, but " + done.error().text);
    return report(*restored);
  }

 private:
  // Leaves saved_ empty if the current configuration stays.
  Result<void> choose_config() {
    if (backup_.file) {
      progress_("verifying " + backup_.path);
      TRY(contents, backup_.read(""));
      saved_ = std::move(contents->config);
    }
    if (saved_.empty() && choice_ != "current")
      return failure(backup_.path + " holds no configuration: add --config=current.");
    if (choice_ == "current") {
      saved_.clear();
      return {};
    }
    if (backup_.owner == broker_.uid)
      return failure(
          "{} belongs to the user {}, so the broker could have changed the configuration in it, "
          "which root trusts. Check the file and give it to root, or add --config=current.",
          backup_.path, kBrokerUser);
    const auto current = read_config_directory();
    if (!current && choice_.empty())
      return failure(current.error().text + " Add --config=backup or --config=current.");
    const auto differing = differing_files(current.value_or(SavedFiles()), saved_);
    keeps_old_ = !current || (is_configured(*current) && !differing.empty());
    if (!keeps_old_ || !choice_.empty()) return {};
    std::string text = "The configuration of this machine differs from that in the backup:\n";
    for (const std::string& path : differing) text += fmt::format("  {}\n", path);
    return failure(text +
                   "Add --config=backup to replace it, or --config=current to keep it. Either way "
                   "the backup's users and rules return, including those deleted since.");
  }

  Result<Restored> replace() {
    if (!saved_.empty()) {
      const TRY(old, replace_config_directory(saved_, order_.now));
      old_config_ = *old;
    }
    const LoadedConfig loaded = load_config(kConfigFile, {});
    if (any_error(loaded.findings))
      return failure("The broker would not start on this machine:\n" + report_of(loaded.findings));
    config_ = loaded.config;
    Result<void> done = prepare_data_dir(config_.data_dir, broker_);
    if (done) done = check_own_address(config_);
    if (!done) return tl::unexpected(done.error());
    // A missing shared file is no error, because the store has its content.
    if (const auto files = check_files(config_); !files.empty()) print_note(report_of(files));
    order_.data_dir = config_.data_dir;
    return restore_backup(order_, progress_);
  }

  // Puts back the old configuration, restarts the broker if it was running, and returns the end of
  // the error message.
  [[nodiscard]] std::string undo(const Error& error, bool was_running) const {
    Result<void> done =
        old_config_.empty() ? Result<void>() : restore_config_directory(old_config_);
    if (done && error.cause == Error::Cause::damage)
      return "\nThe broker stays stopped. Check data.dir before you start it.";
    if (done && was_running) done = systemctl({"start", kBrokerUnit});
    return done ? "\nNothing was changed."
                : "\nUndoing the restore has failed: " + done.error().text;
  }

  [[nodiscard]] Json report(const Restored& restored) const {
    Json record = to_json(restored);
    record["config"] = saved_.empty() ? "current" : "backup";
    std::error_code error;
    if (!keeps_old_ && !old_config_.empty()) fs::remove_all(old_config_, error);
    if (keeps_old_ || error) record["config_moved_to"] = old_config_;
    if (saved_.empty())
      print_note(
          "The backup's users and rules are in effect. A file that differs is rewritten, and saved "
          "as NAME.old. To use that content, copy it back and run 'tandemqctl config reload'.");
    if (!config_.replication.peer.empty())
      print_note(
          "This node waits. 'tandemqctl promote --force' serves clients from the backup, and takes "
          "the other node back to it. If the other machine is lost, then run 'tandemqctl pair "
          "add node'.");
    return record;
  }

  const OpenedBackup& backup_;
  RestoreRequest order_;
  const std::string choice_;  // The value of --config; may be empty.
  const OnProgress& progress_;
  UnixUser broker_;
  SavedFiles saved_;
  bool keeps_old_ = false;  // The replaced configuration has content that the backup lacks.
  std::string old_config_;  // The directory that holds the old configuration after the exchange.
  Config config_;           // The settings with which the broker will start.
};

// Restores the backup, and returns the record to print. If the store cannot be restored, the
// machine's configuration is put back.
Result<Json> restore_from_backup(const AdminClient& client, const Json& arguments, Instant now,
                                 const OnProgress& progress) {
  if (text_of(arguments, "file") == "-" && !arguments.contains("data_dir"))
    return failure("A restore from the standard input needs --data-dir.");
  const TRY(backup, open_backup(text_of(arguments, "file")));
  const TRY(order, restore_order_of(arguments, *backup, now));
  if (!arguments.contains("data_dir"))
    return MachineRestore(*backup, *order, text_of(arguments, "config"), progress).run(client);
  if (arguments.contains("config"))
    return failure("--data-dir restores only the store, so --config does not apply.");
  return restore_backup(*order, progress).map([](const Restored& one) { return to_json(one); });
}

}  // namespace

int run_backup_restore(const AdminClient& client, const Request& request) {
  return print_record(request,
                      restore_from_backup(client, request.arguments, request.now, late_progress()));
}

}  // namespace tandemq
