#include "pair/pushed_folder.hpp"

#include "config/files.hpp"
#include "config/options.hpp"
#include "config/shared_settings.hpp"
#include "recovery/files.hpp"

#include <filesystem>
#include <set>
#include <system_error>

namespace tandemq {
namespace {

namespace fs = std::filesystem;

constexpr const char* kShared = "shared";
constexpr const char* kNow = "now";
constexpr const char* kNext = ".next";

Result<void> write_files(const fs::path& folder, const PushedFiles& files) {
  Result<void> done = make_empty_folder(folder);
  for (const auto& [name, content] : files)
    if (done) done = write_file(folder / name, content);
  return done ? sync_folder(folder) : done;
}

// What has the name `next` takes the place of `path`.
Result<void> put_in_place(const fs::path& next, const fs::path& path) {
  std::error_code error;
  fs::rename(next, path, error);
  if (error) return failure("'" + path.string() + "' cannot be replaced: " + error.message());
  return sync_folder(path.parent_path());
}

std::vector<std::string> replaced_files(const PushedFiles& kept, const fs::path& folder,
                                        const Config& own) {
  std::set<std::string> in_force;
  for (const Setting& one : settings_of(still_in_force(kept, own, read_text_file), folder).settings)
    in_force.insert(one.key);
  std::vector<std::string> sentences;
  for (const Setting& one : settings_of(kept, folder).settings) {
    const ConfigOption& option = *find_option(one.key);
    const std::string ours = value_of(own, option);
    if (!names_file(option) || in_force.contains(one.key) || ours.empty()) continue;
    if (read_text_file(ours).value_or("") == read_text_file(one.value).value_or("")) continue;
    sentences.push_back(one.key + ": " + ours +
                        " was changed here, so it replaces the newer file that 'tandemqctl pair "
                        "push' has copied. To see what it lacks, run: diff " +
                        one.value + " " + ours);
  }
  return sentences;
}

}  // namespace

Result<void> check_pushed(const PushedFiles& pushed) {
  const auto text = pushed.find(kPushedSettings);
  if (text == pushed.end()) return {};
  for (const Setting& setting : parse_config_text(text->second, kPushedSettings).settings) {
    Config config;
    // A wrong value is never put in force.
    if (!set_value(config, *find_option(setting.key), setting.value)) continue;
    for (const std::string& path : shared_files(config))
      if (path.find('/') != std::string::npos || !pushed.contains(path))
        return failure(setting.key + " names '" + path + "', which is not one of the copied files");
    for (const ListenerConfig& listener : config.listeners)
      if (!listener.unix_path.empty())
        return failure("listener = '" + listener.url + "': a unix socket cannot be copied");
  }
  return {};
}

Result<void> replace_pushed(const std::string& data_dir, const PushedFiles& files,
                            const std::function<Result<void>(const std::string& folder)>& check) {
  const fs::path shared = fs::path(data_dir) / kShared;
  std::error_code ignored;  // The next step says what is wrong.
  const fs::path old = fs::read_symlink(shared / kNow, ignored);
  const std::string name = old == "a" ? "b" : "a";
  fs::remove_all(shared / name, ignored);
  fs::remove(shared / kNext, ignored);
  Result<void> done = write_files(shared / name, files);
  if (done) done = sync_folder(data_dir);
  if (done) done = check(std::string(kShared) + "/" + name);
  if (done) {
    fs::create_symlink(name, shared / kNext, ignored);
    done = put_in_place(shared / kNext, shared / kNow);
  }
  const fs::path unused = done ? old : fs::path(name);
  if (!unused.empty()) fs::remove_all(shared / unused, ignored);
  return done;
}

Result<std::vector<std::string>> forget_replaced(const std::string& data_dir, const Config& own) {
  const fs::path folder = fs::path(data_dir) / kPushedFolder;
  const auto kept = read_pushed(folder);
  if (!kept) return tl::unexpected(kept.error());
  if (kept->empty()) return std::vector<std::string>();
  std::vector<std::string> sentences = replaced_files(*kept, folder, own);
  const PushedFiles left = still_kept(*kept, own, read_text_file);
  if (left == *kept) return sentences;
  std::error_code ignored;
  fs::remove(folder / kNext, ignored);
  Result<void> done = write_file(folder / kNext, left.at(kPushedSettings));
  if (done) done = put_in_place(folder / kNext, folder / kPushedSettings);
  if (!done) return tl::unexpected(done.error());
  return sentences;
}

}  // namespace tandemq
