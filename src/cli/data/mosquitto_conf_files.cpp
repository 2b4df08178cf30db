#include "cli/data/mosquitto_conf_files.hpp"

#include "base/text.hpp"
#include "cli/config_files.hpp"
#include "cli/data/offline_broker.hpp"
#include "cli/output.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "config/files.hpp"
#include "os/files.hpp"
#include "settings/config_history.hpp"

#include <array>
#include <filesystem>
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
         fs::path(out).parent_path() == fs::path(kConfigFile).parent_path() / "conf.d";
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

Result<void> write_mosquitto_conf(const MosquittoConf& conf, const std::string& out,
                                  const std::string& text) {
  using Readers = ConfigFile::Readers;
  std::error_code ignored;
  if (fs::exists(out, ignored)) return failure("'{}' already exists, and is not overwritten.", out);
  const Readers broker = ::getpwnam(kBrokerUser) == nullptr ? Readers::owner : Readers::broker;
  std::vector<ConfigFile> files = {{out, text, Readers::all}};
  for (const MosquittoCopy& copy : conf.files)
    files.push_back({copy.path, copy.text, copy.is_secret ? broker : Readers::all});
  const bool checks = is_read_by_broker(out);
  const bool was_good = checks && !any_error(read_settings(kConfigFile).findings);
  ::umask(0077);
  ConfigFiles written;
  if (auto put = written.put(files); !put) return put;
  const std::vector<Finding> findings =
      was_good ? read_settings(kConfigFile).findings : std::vector<Finding>();
  if (any_error(findings))
    return failure("The broker would not start with these settings, so nothing was written:\n" +
                   report_of(findings));
  written.keep();
  return {};
}

}  // namespace tandemq
