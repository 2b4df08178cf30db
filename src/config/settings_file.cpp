#include "config/settings_file.hpp"

#include "config/options/environment.hpp"
#include "config/text_files.hpp"

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include <glob.h>
#include <unistd.h>

namespace tandemq {
namespace {

// Returns the settings of all files that match a glob pattern, in order of their names.
Result<SettingList> read_matching(const std::string& pattern) {
  SettingList all;
  ::glob_t found{};
  // GLOB_NOMAGIC keeps a name without wildcards, so that a missing file is reported.
  const int outcome = ::glob(pattern.c_str(), GLOB_NOMAGIC | GLOB_ERR, nullptr, &found);
  const int error = errno;
  const std::vector<std::string> paths(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  if (outcome == GLOB_ABORTED && error != ENOENT)
    return failure("its directory cannot be read: " + std::generic_category().message(error));
  for (const std::string& path : paths) {
    const TRY(text, read_text_file(path));
    all.append(parse_config_text(*text, path));
  }
  return all;
}

}  // namespace

SettingList read_settings_file(const std::string& path) {
  if (path.empty()) return {};
  const auto read_included = [&](const std::string& pattern) {
    return read_matching(std::filesystem::path(path).parent_path() / pattern);
  };
  const auto text = read_text_file(path);
  if (!text) return {{}, {}, {Finding{Finding::Severity::error, text.error().text}}};
  return parse_config_text(*text, path, read_included);
}

SettingList read_environment() {
  std::vector<std::string> entries;
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry)
    entries.emplace_back(*entry);
  return parse_environment(entries);
}

}  // namespace tandemq
