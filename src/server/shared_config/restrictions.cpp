#include "server/shared_config/restrictions.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

constexpr const char* kDenial =
    "# This file was invalid or missing when tandemqd started, so it grants nothing.\n";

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

// Returns the copy without the users, pre-shared keys and trust rules that `before` lacks.
ItemContent without_additions(const LocalCopy& copy, const ItemContent& before) {
  const bool has_names = kind_of_item(copy.name) == ItemKind::users || copy.name.ends_with(".psk");
  if (!before || (!has_names && copy.name != "auth.trust")) return copy.content;
  const auto key_of = [has_names](std::string_view line) {
    return trim(has_names ? line.substr(0, line.find(':')) : line);
  };
  std::set<std::string_view> known;
  for (const std::string_view line : split_lines(*before)) known.insert(key_of(line));
  std::vector<std::string_view> kept = split_lines(*copy.content);
  const auto is_added = [&](std::string_view line) { return !known.contains(key_of(line)); };
  if (std::erase_if(kept, is_added) == 0) return copy.content;
  return make_content(join(kept, "\n") + (has_names ? "\n" : ""));
}

}  // namespace

bool loses_a_line(std::string_view before, std::string_view after) {
  auto kept = split_lines(after);
  std::ranges::sort(kept);
  return std::ranges::any_of(split_lines(before), [&kept](std::string_view line) {
    return !line.empty() && !line.starts_with('#') && !std::ranges::binary_search(kept, line);
  });
}

void Restrictions::defer_lockout() {
  const auto edit = std::ranges::find(edits, "auth.anonymous", &ItemEdit::name);
  if (edit == edits.end() || std::ranges::count(denials, kPasswordItem, &ItemEdit::name) == 0)
    return;
  denials.push_back(*edit);
  edits.erase(edit);
}

Restrictions restrictions_of(std::vector<LocalCopy> reviewed, const ConfigHistory& history,
                             const std::function<bool(const std::vector<ItemEdit>&)>& are_valid) {
  Restrictions found{moves_of(reviewed, history), {}};
  if (!found.edits.empty() && !are_valid(found.edits)) found.edits.clear();
  std::stable_partition(reviewed.begin(), reviewed.end(), [](const LocalCopy& copy) {
    return kind_of_item(copy.name) == ItemKind::rules;
  });
  // Only a file that is valid as a whole is applied in part.
  const auto add_if_valid = [&](const ItemEdit& edit, const ItemContent& part) {
    std::vector<ItemEdit> edits = found.edits;
    std::erase_if(edits, [&edit](const ItemEdit& other) { return other.name == edit.name; });
    edits.push_back(edit);
    if (!are_valid(edits)) return false;
    edits.back().content = part;
    if (part != edit.content && !are_valid(edits)) edits.back() = edit;
    found.edits = std::move(edits);
    return true;
  };
  const ItemContent anonymous = history.content("auth.anonymous");
  const bool refuses_strangers =
      anonymous && *anonymous == "false";  // Then first users only grant.
  bool are_rules_valid = true;
  for (const LocalCopy& copy : reviewed) {
    if (copy.state == LocalCopy::State::outdated) continue;
    const ItemContent active = active_content(copy, history);
    const ItemKind kind = kind_of_item(copy.name);
    if (copy.name == kPasswordItem && !active && !are_rules_valid && refuses_strangers) continue;
    const bool may_grant =
        are_rules_valid && (kind == ItemKind::users || kind == ItemKind::shared_keys);
    // A conflict with an item that is unset overwrites nothing.
    if (const auto edit = edits_of({copy}, history, !active)) {
      if (edit->empty() || !copy.content) continue;
      if (!may_grant && !may_restrict(copy.name, active, *copy.content)) continue;
      const ItemContent part = are_rules_valid ? copy.content : without_additions(copy, active);
      if (add_if_valid(edit->front(), part)) continue;
    }
    if (kind == ItemKind::rules) are_rules_valid = false;
    if (!active && is_users_or_rules(kind))
      found.denials.push_back({copy.name, make_content(kDenial)});
  }
  return found;
}

std::string unused_file_problem(const std::vector<LocalCopy>& reviewed,
                                const ConfigHistory& history, bool is_follower) {
  for (const LocalCopy& copy : reviewed) {
    if (is_unused(copy, history))
      return fmt::format("{} is not used, because version {} has no {}. {}, or remove its setting",
                         copy.path, history.number(), copy.name,
                         is_follower ? "Configure it at the site that this node follows"
                                     : "Apply the file with 'tandemqctl config reload --force'");
    const StoredItem* const item = history.item(copy.name);
    const std::string_view key = setting_of_item(copy.name);
    if (item != nullptr && item->hash == hash_of(make_content(kDenial)))
      return fmt::format(
          "{} grants nothing, because its file was faulty at a start. Correct the file and "
          "reload{}{}",
          copy.name, is_follower ? " at the site that this node follows" : "",
          is_follower || copy.is_managed || key.empty()
              ? ""
              : fmt::format(", or run 'tandemqctl config unset {}'", key));
  }
  return {};
}

}  // namespace tandemq
