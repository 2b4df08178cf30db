#include "cli/settings_source.hpp"

#include "config/options/options.hpp"

#include <iterator>
#include <string>
#include <string_view>
#include <utility>

namespace tandemq {
tl::expected<LoadedConfig, CommandFailure> ask_settings(const AdminClient& client) {
  SettingList list;
  const auto done = client.run("config show", Json::object(), false, [&](std::string_view line) {
    const Result<Json> row = parse_json(line);
    if (!row || !row->is_object()) return true;
    const std::string key = text_of(*row, "key");
    if (find_option(key) == nullptr) return true;
    const auto add = [&](const std::string& value) {
      list.settings.push_back({key, value, "the broker"});
    };
    if (row->contains("values")) {
      for (const Json& value : row->at("values")) add(value.get<std::string>());
    } else {
      add(text_of(*row, "value"));
    }
    return true;
  });
  if (!done) return tl::unexpected(done.error());
  return make_config(list, {});
}

LoadedConfig read_settings(const std::string& path) {
  LoadedConfig loaded = load_config(path, {});
  if (loaded.config.node_id.empty()) loaded.config.node_id = node_id_of_host();
  if (any_error(loaded.findings)) return loaded;
  std::vector<Finding> files = check_files(loaded.config);
  std::move(files.begin(), files.end(), std::back_inserter(loaded.findings));
  return loaded;
}

}  // namespace tandemq
