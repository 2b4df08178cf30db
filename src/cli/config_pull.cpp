#include "cli/config_pull.hpp"

#include "access/digest.hpp"
#include "base/fmt.hpp"
#include "base/os/files.hpp"
#include "base/os/path_owner.hpp"
#include "bridge/bridge_text.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "server/shared_config/config_items.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>

#include <fcntl.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

constexpr int kPullRoundsMax = 10;  // The version may change while files are written.
constexpr Milliseconds kLockTimeout = 30s;

// Locks the socket's directory, because concurrent pulls could write an older version over a newer
// one. Returns false on a timeout. If the directory is missing, so is the socket, and the command
// reports that.
bool lock_for_pull(const Descriptor& directory) {
  return !directory || poll_until(kLockTimeout, [&] {
    return ::flock(directory.number(), LOCK_EX | LOCK_NB) == 0;
  });
}

// Returns whether the path is below /etc/tandemq once links are resolved, such as /etc/tandemq/ssl
// -> /etc/ssl.
bool is_below_etc(const std::string& path) {
  std::error_code error;
  const std::string etc = std::filesystem::canonical(parent_directory(kConfigFile), error);
  const std::string directory = std::filesystem::canonical(parent_directory(path), error);
  return !etc.empty() && (directory + "/").starts_with(etc + "/");
}

Result<UnixUser> writer_of(const std::string& name, const std::string& path,
                           const AdminClient& client) {
  const LoadedConfig own = load_config(kConfigFile, {});
  const auto is_named = [&](const ItemFile& one) { return one.name == name && one.path == path; };
  if (!any_error(own.findings) && std::ranges::any_of(item_files(own.config), is_named)) {
    const ItemKind kind = kind_of_item(name);
    const bool is_for_root =
        kind == ItemKind::users || kind == ItemKind::rules || is_below_etc(path);
    return is_for_root ? UnixUser() : client.broker_user();
  }
  // Even as its own user, the broker of the package must not reach beyond the sandbox of its unit.
  if (std::error_code error; std::filesystem::exists(kConfigFile, error) &&
                             own.config.admin_socket == client.socket_path())
    return failure("{} does not name this file.", kConfigFile);
  return client.broker_user();
}

// Writes the file and returns a description of the outcome, or an empty string if the file has
// changed since the broker read it.
Result<std::string> write_offered(const Json& row, const std::string& path, bool discard) {
  if (std::error_code error; std::filesystem::is_symlink(path, error))
    return std::string("outdated, and left alone because it is a symbolic link");
  TRY(content, get_payload(row, "payload"));
  const TRY(old, read_plain_file(path));
  const bool is_as_seen = (*old ? sha256(**old) : "") == get_payload(row, "hash");
  if (!is_as_seen && !discard) return std::string();
  if (*old && row.contains("kept_head")) {
    const std::string_view kept = **old;
    const std::size_t tail = std::min(kept.size(), row.value("kept_tail", std::size_t{0}));
    content->insert(0, kept.substr(0, row.value("kept_head", std::size_t{0})));
    content->append(kept.substr(kept.size() - tail));
  }
  const bool saves = *old && !(is_as_seen && row.value("in_history", false));
  // A bridge file may have been readable by all until the console put a password into it.
  const bool is_private = text_of(row, "name") == kBridgesItem && has_bridge_secret(*content);
  auto done = saves ? replace_broker_file(path + ".old", **old, path) : Result<void>();
  return done.and_then([&] { return replace_broker_file(path, *content, path, is_private); })
      .map([&] {
        return fmt::format("updated to version {}{}", row.value("version", 0U),
                           saves ? fmt::format("; the earlier content is in {}.old", path) : "");
      });
}

Result<std::string> pull_file(const Json& row, const AdminClient& client, bool discard) {
  const std::string path = text_of(row, "path");
  if (row.contains("note")) return fmt::format("{}: left alone. {}", path, text_of(row, "note"));
  const auto refused = [&](const std::string& reason) {
    return failure("{} is outdated, and was not updated: {}", path, reason);
  };
  const auto writer = writer_of(text_of(row, "name"), path, client);
  if (!writer) return refused(writer.error().text);
  const ActingAs acting(*writer);
  const OwnedPath directory(parent_directory(path));
  const std::string name = std::filesystem::path(path).filename();
  const auto done = directory.for_root().and_then([&](const std::string& safe) {
    return write_offered(row, fmt::format("{}/{}", safe, name), discard);
  });
  if (!done) return refused(directory.with_original_path(done.error().text));
  return done->empty() ? "" : fmt::format("{}: {}", path, directory.with_original_path(*done));
}

}  // namespace

Result<PulledFiles> pull_files(const AdminClient& client, bool discard, bool skips_large) {
  const auto lock =
      Descriptor::open(parent_directory(client.socket_path()), O_RDONLY | O_DIRECTORY);
  if (!lock_for_pull(lock)) return failure("Another 'tandemqctl config pull' is still running.");
  PulledFiles pulled;
  std::set<std::string> tried;  // Each entry is a path and a version.
  Json arguments = skips_large ? Json{{"skip_large", true}} : Json::object();
  // The last round writes nothing: it lets the broker see the new files.
  for (int round = 0; round < kPullRoundsMax; ++round) {
    const bool discards = discard && round == 0;
    arguments["discard"] = discards;
    arguments["trim_large"] = !discards;  // A discarded file need not be as the broker saw it.
    auto rows = client.ask_rows("config outdated", arguments);
    // After an upgrade, the running broker may not know the options for large files yet.
    if (!rows && rows.error().cause == Error::Cause::usage)
      rows = client.ask_rows("config outdated", Json{{"discard", discards}});
    if (!rows) return tl::unexpected(rows.error());
    const std::size_t before = tried.size();
    for (const Json& row : *rows) {
      if (!tried.insert(text_of(row, "path") + json_text(part_of(row, "version"))).second) continue;
      // A large file is written only once, or the pull would chase a series of changes.
      if (row.contains("kept_head")) arguments["keep_large"] = true;
      const auto line = pull_file(row, client, discards);
      if (!line) pulled.errors.push_back(line.error().text);
      if (line && !line->empty()) pulled.lines.push_back(*line);
    }
    if (tried.size() == before) break;
  }
  return pulled;
}

void pull_after_change(const AdminClient& client) {
  const auto pulled = pull_files(client, false, true);
  if (!pulled) return print_note("The files of this node were not updated: " + pulled.error().text);
  for (const std::string& error : pulled->errors) print_note(error);
}

Result<std::optional<std::string>> read_plain_file(const std::string& path) {
  const auto unreadable = [&](const std::string& reason) {
    return failure("'{}' cannot be read: {}.", path, reason);
  };
  const auto file = Descriptor::open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  if (!file && errno == ENOENT) return std::nullopt;
  if (!file) return unreadable(std::strerror(errno));
  if (struct stat status = {}; ::fstat(file.number(), &status) != 0 || !S_ISREG(status.st_mode))
    return unreadable("it is not a regular file");
  auto text = file.read_all(kSmallFileMax);
  if (!text) return unreadable(text.error().text);
  return std::move(*text);
}

Result<void> replace_broker_file(const std::string& path, const std::string& content,
                                 const std::string& model, bool is_private) {
  struct stat before = {};
  const bool exists = ::lstat(model.c_str(), &before) == 0 && S_ISREG(before.st_mode);
  const bool is_root = ::geteuid() == 0;
  const bool is_hidden =
      is_root && before.st_uid == 0 && (before.st_mode & (S_IRGRP | S_IROTH)) == 0;
  if (exists && !is_hidden && !(is_private && (before.st_mode & S_IROTH) != 0))
    return replace_file(path, content, {before.st_mode & 0666U, before.st_uid, before.st_gid});
  const passwd* const user = is_root ? ::getpwnam(kBrokerUser) : nullptr;
  return replace_file(
      path, content, user == nullptr ? FileRights() : FileRights{0600, user->pw_uid, user->pw_gid});
}

}  // namespace tandemq
