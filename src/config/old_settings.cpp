#include "config/old_settings.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "config/renames.hpp"

namespace tandemq {
namespace {

// Returns the part of the value that a row for the setting `scope` may rename: the first word, or
// a listener's parameter of that name. The result is empty if there is no such part.
std::string_view renamable_word(const Setting& setting, std::string_view scope) {
  std::string_view rest = setting.value;
  if (setting.key == scope) return take_word(rest);
  if (setting.key != "listener") return {};
  for (take_until(rest, '?'); !rest.empty();) {
    std::string_view parameter = take_until(rest, '&');
    if (take_until(parameter, '=') == scope) return parameter;
  }
  return {};
}

void rename_value(Setting& setting, std::string_view Rename::*from, std::string_view Rename::*to) {
  for (const Rename& row : renames()) {
    if (row.kind != NameKind::value) continue;
    const std::string_view word = renamable_word(setting, row.scope);
    if (word != row.*from) continue;
    const auto start = static_cast<std::size_t>(word.data() - setting.value.data());
    setting.value.replace(start, word.size(), row.*to);
  }
}

}  // namespace

Setting with_new_names(Setting setting) {
  if (const Rename* const row = find_rename(NameKind::setting, setting.key))
    setting.key = row->new_name;
  rename_value(setting, &Rename::old_name, &Rename::new_name);
  return setting;
}

Setting with_old_names(Setting setting) {
  rename_value(setting, &Rename::new_name, &Rename::old_name);
  // An old key took a single word. Rules have always belonged to the current key.
  if (split_words(setting.value).size() == 1) setting.key = merged_keys(setting.key).back();
  return setting;
}

std::string line_with_old_names(std::string_view key, const std::string& value) {
  const Setting old = with_old_names({std::string(key), value, {}});
  return fmt::format("{} = {}\n", old.key, old.value);
}

std::string old_name_warning(const Setting& setting) {
  const Setting current = with_new_names(setting);
  if (current.key != setting.key)
    return fmt::format("{} has been renamed; write {}", setting.key, current.key);
  if (current.value == setting.value) return {};
  return fmt::format("{} = '{}' has an old name in it; write '{}'", setting.key, setting.value,
                     current.value);
}

std::vector<std::string> merged_keys(std::string_view key) {
  std::vector<std::string> keys = {std::string(key)};
  for (const Rename& row : renames())
    if (row.kind == NameKind::setting && row.new_name == key) keys.emplace_back(row.old_name);
  return keys;
}

}  // namespace tandemq
