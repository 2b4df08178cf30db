#include "cli/data/mosquitto_conf_files.hpp"

#include "base/text.hpp"
#include "cli/config_files.hpp"
#include "cli/service.hpp"
#include "cli/settings_source.hpp"
#include "config/files.hpp"
#include "os/files.hpp"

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

// Returns the settings of the running broker, or else those of the configuration file, or else the
// defaults.
Config current_settings(const AdminClient& client) {
  if (auto asked = ask_settings(client)) return std::move(asked->config);
  std::error_code ignored;
  return fs::exists(kConfigFile, ignored) ? load_config(kConfigFile, {}).config : Config();
}

// Returns whether the 'include' line of the broker's configuration covers the file.
bool is_read_by_broker(const std::string& out) {
  std::error_code ignored;
  return fs::exists(kConfigFile, ignored) &&
         fs::path(out).parent_path() == fs::path(kConfigFile).parent_path() / "conf.d";
}

}  // namespace

MosquittoTarget mosquitto_target(const AdminClient& client, const std::string& out) {
  MosquittoTarget target;
  target.read = [](const std::string& path) {
    std::error_code ignored;
    return fs::is_directory(path, ignored) ? read_certificates(path) : read_text_file(path);
  };
  if (!out.empty()) target.files = fs::absolute(out).replace_extension().string();
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) target.host = host.data();
  target.current = current_settings(client);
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
