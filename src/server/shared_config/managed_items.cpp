#include "server/shared_config/managed_items.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/options/environment.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

// Returns the files that this node has for items, whether they are managed or not.
std::vector<ItemFile> manageable_files(const Config& config) {
  std::vector<ItemFile> files = item_files(config);
  for (ItemFile& file : files)
    if (file.name == kPasswordItem && file.path.empty()) file.path = config.users_file;
  std::erase_if(files, [](const ItemFile& file) { return file.path.empty(); });
  return files;
}

// Returns "8883.key" for "8883.cert" and the reverse, and "" for other items.
std::string counterpart_of(const std::string& name) {
  const ItemKind kind = kind_of_item(name);
  if (kind != ItemKind::certificate && kind != ItemKind::private_key) return {};
  return name.substr(0, name.find('.')) + (kind == ItemKind::certificate ? ".key" : ".cert");
}

}  // namespace

bool manages_plain_users(const Config& config) {
  return config.auth.password_file.empty() && !config.users_file.empty() &&
         is_managed(config, kPasswordItem);
}

std::map<std::string, std::vector<ItemFile>> managed_groups(const Config& config) {
  std::map<std::string, std::vector<ItemFile>> groups;
  for (ItemFile& file : manageable_files(config)) {
    if (!is_managed(config, file.name)) continue;
    const bool is_tls =
        !counterpart_of(file.name).empty() || kind_of_item(file.name) == ItemKind::ocsp;
    const std::string group = is_tls ? "tls" : file.name;
    groups[group].push_back(std::move(file));
  }
  return groups;
}

std::vector<Finding> check_managed(const Config& config) {
  std::vector<std::string> names;
  for (const ItemFile& file : manageable_files(config)) names.push_back(file.name);
  std::vector<Finding> findings;
  for (const std::string& name : split_words(config.managed)) {
    const std::string other = counterpart_of(name);
    std::string reason;
    if (std::ranges::count(names, name) == 0) {
      reason = names.empty() ? "the settings name no shared file"
                             : "the settings name shared files only for " + join(names);
    } else if (std::ranges::count(names, other) > 0 && !is_managed(config, other)) {
      reason = fmt::format("a certificate and its key change together, so list {} too", other);
    } else {
      continue;
    }
    add_error(findings, fmt::format("config.managed lists '{}', but {}", name, reason));
  }
  return findings;
}

std::string owner_note(const Config& config, std::string_view name) {
  if (is_set_by_variable(config, name)) {
    // A renamed setting has two variables, and its place is the one in use.
    const auto place = config.places.find(std::string(name));
    return fmt::format("{} is set by {}: change that variable instead.", shown_item_name(name),
                       place != config.places.end() ? place->second : variable_of(name));
  }
  if (!is_managed(config, name)) return {};
  for (const ItemFile& file : manageable_files(config))
    if (file.name == name)
      return fmt::format(
          "{} is listed in config.managed: change it in the tool that writes {}, such as a "
          "Kubernetes Secret.",
          name, file.path);
  return {};
}

bool is_set_by_variable(const Config& config, std::string_view name) {
  return config.follower.of.empty() && std::ranges::count(config.variable_keys, name) > 0 &&
         is_setting(kind_of_item(name));
}

}  // namespace tandemq
