#include "cli/data/mosquitto_conf_files.hpp"

#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "cli/config_files.hpp"
#include "cli/data/offline_broker.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "config/files.hpp"
#include "config/mosquitto_mount.hpp"
#include "os/files.hpp"
#include "os/path_owner.hpp"
#include "settings/config_history.hpp"

#include <array>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

// Returns whether the name is like "9d66eef0.0", by which OpenSSL finds certificates in a
// directory.
bool is_hashed_name(const std::string& name) {
  constexpr std::size_t kHashSize = 8;
  return name.size() > kHashSize + 1 && name[kHashSize] == '.' &&
         name.find_first_not_of("0123456789abcdef") == kHashSize &&
         is_digits(name.substr(kHashSize + 1));
}

Result<std::string> read_certificates(const std::string& directory) {
  const auto names = list_directory(directory);
  if (!names) return tl::unexpected(names.error());
  std::string all;
  for (const std::string& name : *names) {
    if (!is_hashed_name(name)) continue;
    auto text = read_text_file(fs::path(directory) / name);
    if (!text) return text;
    all += *text + "\n";
  }
  return all;
}

// Overrides the settings of a stopped broker with the newest version in its log.
Result<void> apply_stored_version(Config& config, FileContents& files) {
  if (std::error_code ignored; !fs::exists(config.data_dir + "/store", ignored)) return {};
  const auto broker = OfflineBroker::open(config);
  if (!broker) return tl::unexpected(broker.error());
  const ConfigHistory history((*broker)->state().config().snapshot());
  if (history.newest() == nullptr) return {};
  return history.contents(*history.newest()).and_then([&](const ItemContents& items) {
    return apply_items(items, config, files);
  });
}

// Returns the settings in effect, or the defaults if there is no broker. Puts the users of the log
// into `files`.
Config current_settings(const AdminClient& client, std::string path, FileContents& files) {
  if (path.empty()) {
    if (auto asked = ask_settings(client)) {
      const auto rows = client.ask_rows("config items", Json{{"name", kPasswordItem}});
      for (const Json& row : rows.value_or(std::vector<Json>()))
        if (const auto users = get_payload(row, "payload"))
          files.put(asked->config.auth.password_file, make_content(*users));
      return std::move(asked->config);
    }
    path = kConfigFile;
  }
  if (std::error_code ignored; !fs::exists(path, ignored)) return {};
  Config config = load_config(path, {}).config;
  if (const auto applied = apply_stored_version(config, files); !applied)
    print_note("warning: the broker's stored users and rules were not considered. " +
               applied.error().text);
  return config;
}

// Returns whether the 'include' line of the broker's configuration covers the file.
bool is_read_by_broker(const std::string& out) {
  std::error_code ignored;
  return fs::exists(kConfigFile, ignored) &&
         (out == kMountedTranslation ||
          fs::path(out).parent_path() == fs::path(kConfigFile).parent_path() / "conf.d");
}

// The changes that bring the files of an earlier translation up to date.
struct TranslationUpdate {
  std::vector<ConfigFile> to_write;
  std::vector<std::string> to_remove;
  std::vector<std::string> replaced;   // The files of the last translation that change.
  std::vector<std::string> conflicts;  // The files that were edited, and would change.
};

// Compares each file with its new translation, and with the last one. `files` begins with the
// settings. The file `record` has the checksum of `source` in its first line, and then a line
// "CHECKSUM NAME" for each file of the last translation.
TranslationUpdate plan_update(const std::vector<ConfigFile>& files, const std::string& source,
                              const fs::path& record) {
  const auto sum_of = [](const std::string& text) { return format_hex(checksum(text)); };
  const std::string last_text = read_file(record).value_or("");
  std::string_view lines = last_text;
  const bool has_same_settings = take_until(lines, '\n') == sum_of(source);
  std::map<std::string, std::string> last;
  for (std::string_view line : split_lines(lines)) {
    const std::string_view sum = take_word(line);
    last[fs::path(line).filename()] = sum;
  }
  TranslationUpdate update;
  std::string next_text = sum_of(source) + "\n";
  for (const ConfigFile& file : files) {
    const std::string name = fs::path(file.path).filename();
    const bool exists = !is_missing(file.path);
    const std::string last_sum = last[name];
    const bool stays = exists && has_same_settings && &file == &files.front();
    const std::string next_sum = stays ? last_sum : sum_of(file.content);
    last.erase(name);
    next_text += fmt::format("{} {}\n", next_sum, name);
    const auto present_sum = read_file(file.path).map(sum_of);
    if (exists && (next_sum == last_sum || present_sum == next_sum)) continue;
    if (exists && present_sum != last_sum) update.conflicts.push_back(file.path);
    if (!last_sum.empty()) update.replaced.push_back(file.path);
    update.to_write.push_back(file);
  }
  for (const auto& [name, sum] : last) {
    const std::string path = record.parent_path() / name;
    if (is_missing(path)) continue;
    (read_file(path).map(sum_of) == sum ? update.replaced : update.conflicts).push_back(path);
    update.to_remove.push_back(path);
  }
  if (next_text != last_text)
    update.to_write.push_back({record, next_text, ConfigFile::Readers::owner});
  return update;
}

}  // namespace

MosquittoTarget mosquitto_target(const AdminClient& client, const std::string& out,
                                 const std::string& config) {
  MosquittoTarget target;
  FileContents stored;
  target.current = current_settings(client, config, stored);
  target.read = [stored](const std::string& path) {
    if (path.starts_with(kLogPath)) return stored.read(path);
    std::error_code ignored;
    return fs::is_directory(path, ignored) ? read_certificates(path) : read_text_file(path);
  };
  if (!out.empty()) target.files = fs::absolute(out).replace_extension().string();
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) target.host = host.data();
  return target;
}

Result<std::vector<std::string>> write_mosquitto_conf(const MosquittoConf& conf,
                                                      const std::string& out,
                                                      const std::string& text,
                                                      const std::string& source) {
  using Readers = ConfigFile::Readers;
  // In a container, the files are in data.dir, and the broker may have any user id.
  std::optional<ActingAs> acting;
  if (out == kMountedTranslation) acting.emplace(owner_of(out));
  const Readers broker =
      acting || ::getpwnam(kBrokerUser) == nullptr ? Readers::owner : Readers::broker;
  std::vector<ConfigFile> files = {{out, text, Readers::all}};
  for (const MosquittoCopy& copy : conf.files)
    files.push_back({copy.path, copy.text, copy.is_secret ? broker : Readers::all});
  const auto update = plan_update(files, source, fs::absolute(out).replace_extension(".imported"));
  if (!update.conflicts.empty())
    return failure(
        "Nothing was imported, because a file that may have your own changes is not overwritten: "
        "{}. Mosquitto's configuration now gives other content. Move each such file to another "
        "directory, run this command again, and then repeat your changes. With --db and --config, "
        "only data are imported.",
        join(update.conflicts));
  const bool checks = is_read_by_broker(out);
  const bool was_good = checks && !any_error(read_settings(kConfigFile).findings);
  ::umask(0077);
  ConfigFiles written;
  for (const std::string& path : update.to_remove)
    if (auto removed = written.remove(path); !removed) return tl::unexpected(removed.error());
  if (auto put = written.put(update.to_write); !put) return tl::unexpected(put.error());
  const std::vector<Finding> findings =
      was_good ? read_settings(kConfigFile).findings : std::vector<Finding>();
  if (any_error(findings))
    return failure("The broker would not start with these settings, so nothing was written:\n" +
                   report_of(findings));
  written.keep();
  return update.replaced;
}

}  // namespace tandemq
