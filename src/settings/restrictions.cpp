#include "settings/restrictions.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <string_view>

namespace tandemq {
namespace {

constexpr const char* kDenial =
    "# This file was invalid or missing when tandemqd started, so it grants nothing.\n";

bool loses_a_line(std::string_view before, std::string_view after) {
  auto kept = split_lines(after);
  std::ranges::sort(kept);
  return std::ranges::any_of(split_lines(before), [&kept](std::string_view line) {
    return !line.empty() && !line.starts_with('#') && !std::ranges::binary_search(kept, line);
  });
}

bool may_restrict(const std::string& name, const ItemContent& before, const std::string& after) {
  const ItemKind kind = kind_of_item(name);
  if (kind == ItemKind::rules || name.ends_with(".crl")) return true;
  if (!before) return kind == ItemKind::users;
  if (name == "auth.anonymous") return after == "false" || *before == "true";
  if (name == "auth.sessions_by_user") return after == "true";
  if (name.starts_with("auth.jwt_")) return !after.empty();
  const bool lists_grants = kind == ItemKind::users || kind == ItemKind::shared_keys ||
                            kind == ItemKind::authorities || name == "auth.trust";
  return lists_grants && loses_a_line(*before, after);
}

}  // namespace

void Restrictions::defer_lockout() {
  const auto edit = std::ranges::find(edits, "auth.anonymous", &ItemEdit::name);
  if (edit == edits.end() || std::ranges::count(denials, kPasswordItem, &ItemEdit::name) == 0)
    return;
  denials.push_back(*edit);
  edits.erase(edit);
}

Restrictions restrictions_of(std::vector<LocalCopy> reviewed, const ConfigHistory& history,
                             const std::function<bool(const std::vector<ItemEdit>&)>& are_valid) {
  Restrictions found;
  for (const LocalCopy& copy : reviewed)
    if (copy.inherited) found.edits.push_back({copy.name, copy.inherited});
  if (!found.edits.empty() && !are_valid(found.edits)) found.edits.clear();
  std::stable_partition(reviewed.begin(), reviewed.end(), [](const LocalCopy& copy) {
    return kind_of_item(copy.name) == ItemKind::rules;
  });
  bool are_rules_valid = true;
  for (const LocalCopy& copy : reviewed) {
    if (copy.inherited || copy.state == LocalCopy::State::outdated) continue;
    const ItemContent active = history.content(copy.name);
    const ItemKind kind = kind_of_item(copy.name);
    const bool may_grant =
        are_rules_valid && (kind == ItemKind::users || kind == ItemKind::shared_keys);
    // A conflict with an item that is unset overwrites nothing.
    if (const auto edit = edits_of({copy}, history, !active)) {
      if (edit->empty() || !copy.content) continue;
      if (!may_grant && !may_restrict(copy.name, active, *copy.content)) continue;
      found.edits.push_back(edit->front());
      if (are_valid(found.edits)) continue;
      found.edits.pop_back();
    }
    if (kind == ItemKind::rules) are_rules_valid = false;
    if (!active && (kind == ItemKind::users || kind == ItemKind::rules))
      found.denials.push_back({copy.name, make_content(kDenial)});
  }
  return found;
}

std::string unused_file_problem(const std::vector<LocalCopy>& reviewed,
                                const ConfigHistory& history) {
  for (const LocalCopy& copy : reviewed) {
    if (is_unused(copy, history))
      return fmt::format(
          "{} is not used, because version {} has no {}. Apply the file with 'tandemqctl config "
          "reload --force', or remove its setting",
          copy.path, history.number(), copy.name);
    const StoredItem* const item = history.item(copy.name);
    if (item != nullptr && item->hash == hash_of(make_content(kDenial)))
      return fmt::format(
          "{} grants nothing, because its file was faulty at a start. Correct the file and reload, "
          "or run 'tandemqctl config unset {}'",
          copy.name, setting_of_item(copy.name));
  }
  return {};
}

}  // namespace tandemq
