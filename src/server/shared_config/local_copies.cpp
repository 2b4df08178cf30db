#include "server/shared_config/local_copies.hpp"

#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "server/shared_config/item_diff.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace tandemq {
namespace {

using CopyState = LocalCopy::State;

// Base::former of a name whose file has moved away. No item has this name.
constexpr const char* kVacated = "-";

bool is_replaced_whole(ItemKind kind) {
  return kind == ItemKind::value || kind == ItemKind::certificate ||
         kind == ItemKind::private_key || kind == ItemKind::ocsp;
}

// Returns whether the log has content that can be written to this node's file.
bool can_pull(const LocalCopy& copy, const ConfigHistory& history) {
  const StoredItem* const item = history.item(copy.name);
  return !copy.is_managed && !copy.inherited && !copy.is_newcomer && !copy.path.empty() &&
         item != nullptr && !item->hash.empty();
}

std::string conflict_text(const LocalCopy& copy, const ConfigHistory& history) {
  std::string text = copy.path.empty() ? std::string(shown_item_name(copy.name)) : copy.path;
  if (const ConfigVersion* const passed = history.last_with(copy.name, copy.hash)) {
    text += fmt::format(" was set to its content of version {}, which has been replaced since",
                        passed->number);
  } else {
    text += " was edited, but the current version has changed too";
    if (const auto before = history.content_with(copy.name, copy.base))
      text += fmt::format(" ({})", diff_of(copy.name, *before, history.content(copy.name)).summary);
  }
  return fmt::format(
      "{}. 'tandemqctl config diff' shows both changes. {}, or overwrite the current version with "
      "'tandemqctl config reload --force'.",
      text,
      can_pull(copy, history)
          ? "Run 'tandemqctl config pull' and repeat the edit"
          : "Set the value that 'tandemqctl config show' prints, reload, and repeat the edit");
}

// A renewal may keep the key of this node's last certificate, which is not the key in the log.
bool belongs_to_new_certificate(const LocalCopy& copy, const std::vector<LocalCopy>& all) {
  if (kind_of_item(copy.name) != ItemKind::private_key) return false;
  const std::string certificate = copy.name.substr(0, copy.name.find('.')) + ".cert";
  const auto found = std::ranges::find(all, certificate, &LocalCopy::name);
  return found != all.end() && found->state == CopyState::edited;
}

// Returns whether the item's newest content came from the other node's own settings. During a
// rolling update that node has the new variable, and this one still has the old.
bool is_from_other_node(const std::string& name, const ConfigHistory& history,
                        const ReviewingNode& node) {
  const std::string author = changes_of(history, {name}).back().node;
  return !node.is_alone && !author.empty() && author != node.id;
}

bool is_default(const LocalCopy& copy) {
  return is_setting(kind_of_item(copy.name)) &&
         hash_of(item_settings(Config())[copy.name]) == copy.hash;
}

// Returns the first version after `since` in which a node has moved another file to this name, or
// 0. Such a version replaces the item's content with that of another item.
std::uint64_t first_move_to(const std::string& name, std::uint64_t since,
                            const ConfigHistory& history) {
  for (const ItemChange& change : changes_of(history, {name})) {
    const ConfigVersion* const before = history.find(change.version - 1);
    if (change.version <= since || before == nullptr) continue;
    const auto is_source = [&change](const auto& item) {
      return !change.node.empty() && combined_hash({item.second.hash}) == change.hash;
    };
    if (before->find(name) != nullptr && std::ranges::any_of(before->items, is_source))
      return change.version;
  }
  return 0;
}

// Encodes bytes as a word that is never empty.
std::string base64_word(const std::string& bytes) {
  return ":" + encode_base64(bytes);
}

}  // namespace

std::string_view name_of(CopyState state) {
  constexpr std::array kNames = {"current",  "outdated",   "edited",
                                 "conflict", "unreadable", "managed"};
  return kNames.at(static_cast<std::size_t>(state));
}

Result<std::vector<ItemEdit>> edits_of(const std::vector<LocalCopy>& reviewed,
                                       const ConfigHistory& history, bool force) {
  std::vector<ItemEdit> edits;
  const auto may_need_force = [](const LocalCopy& copy) {
    return copy.state == CopyState::conflict ||
           (copy.state == CopyState::edited && may_do_harm(copy.name));
  };
  const bool forces_unused = force && std::ranges::none_of(reviewed, may_need_force);
  for (const LocalCopy& copy : reviewed) {
    if (copy.state == CopyState::unreadable) return failure("{}: {}", copy.name, copy.error);
    if (copy.state == CopyState::conflict && !force) return failure(conflict_text(copy, history));
    const bool is_edited = copy.state == CopyState::edited || copy.state == CopyState::conflict ||
                           belongs_to_new_certificate(copy, reviewed) ||
                           (forces_unused && is_unused(copy, history));
    if (!is_edited && !copy.inherited) continue;
    ItemEdit edit{copy.name, is_edited ? copy.content : copy.inherited};
    const StoredItem* const item = history.item(copy.name);
    // The log of a standby may be behind, so the primary checks again.
    if (item == nullptr ||
        !(force || copy.is_variable || is_replaced_whole(kind_of_item(copy.name))))
      edit.based_on = {item == nullptr ? "" : item->hash, history.number()};
    edits.push_back(std::move(edit));
  }
  return edits;
}

std::vector<ItemEdit> moves_of(const std::vector<LocalCopy>& reviewed,
                               const ConfigHistory& history) {
  std::vector<ItemEdit> moves;
  for (const LocalCopy& copy : reviewed) {
    if (!copy.inherited) continue;
    const ItemBase replaced{hash_of(history.content(copy.name)), history.number()};
    moves.push_back({copy.name, copy.inherited, replaced});
  }
  return moves;
}

ItemContent active_content(const LocalCopy& reviewed, const ConfigHistory& history) {
  if (reviewed.is_newcomer) return nullptr;
  return reviewed.inherited ? reviewed.inherited : history.content(reviewed.name);
}

bool is_users_or_rules(ItemKind kind) {
  return kind == ItemKind::users || kind == ItemKind::rules;
}

bool may_do_harm(std::string_view name) {
  return name.starts_with("limits.") || name == "queue_full" || name == kBridgesItem ||
         name.ends_with(".ca") || name == "mqtt.message_expiry" || name == "mqtt.dead_letter_topic";
}

bool is_unused(const LocalCopy& reviewed, const ConfigHistory& history) {
  return reviewed.state == CopyState::outdated && !reviewed.path.empty() && !reviewed.inherited &&
         reviewed.name != kBridgesItem && !can_pull(reviewed, history);
}

bool needs_pull(const LocalCopy& reviewed, const ConfigHistory& history) {
  return (reviewed.state == CopyState::outdated || reviewed.state == CopyState::unreadable) &&
         can_pull(reviewed, history);
}

LocalCopies::LocalCopies(std::string_view text) {
  for (const std::string_view line : split_lines(text)) {
    std::string name;
    Base base;
    std::istringstream words{std::string(line)};
    if (!(words >> name >> base.first >> base.last >> base.hash >> base.offered)) continue;
    if (!decode_base64(base.hash.substr(1))) continue;
    words >> base.path >> base.former >> base.named_in;  // Earlier versions did not save these.
    for (std::string* const word : {&base.hash, &base.offered, &base.path, &base.former})
      if (!word->empty()) *word = decode_base64(word->substr(1)).value_or("");
    bases_[name] = std::move(base);
  }
}

std::string LocalCopies::to_text() const {
  std::string text;
  for (const auto& [name, base] : bases_)
    text += fmt::format("{} {} {} {} {} {} {} {}\n", name, base.first, base.last,
                        base64_word(base.hash), base64_word(base.offered), base64_word(base.path),
                        base64_word(base.former), base.named_in);
  return text;
}

void LocalCopies::review(std::vector<LocalCopy>& copies, const ConfigHistory& history,
                         const ReviewingNode& node) {
  begin_moves(copies, history);
  for (LocalCopy& copy : copies) {
    if (bases_.contains(copy.name)) review_move(copy, bases_[copy.name], history);
    if (!copy.inherited && !copy.is_newcomer) copy.state = review(copy, copy.name, history, node);
    if (!bases_.contains(copy.name)) continue;
    Base& base = bases_[copy.name];
    copy.base = base.hash;
    if (!copy.path.empty() && std::exchange(base.path, copy.path).empty())
      base.named_in = history.number();
  }
  // Token keys that stay in effect without their line keep their issuer and audience too.
  const auto keys = std::ranges::find(copies, item_of_setting("auth.jwt_keys"), &LocalCopy::name);
  if (keys == copies.end() || !keys->path.empty() || keys->base.empty()) return;
  for (LocalCopy& copy : copies)
    if (copy.name.starts_with("auth.jwt_") && copy.state == CopyState::edited && is_default(copy) &&
        history.item(copy.name) != nullptr)
      copy.state = CopyState::outdated;
}

std::string LocalCopies::former_name(const LocalCopy& copy, const std::vector<LocalCopy>& all,
                                     const ConfigHistory& history) const {
  if (copy.path.empty() || copy.is_managed || history.newest() == nullptr) return {};
  if (bases_.contains(copy.name) && bases_.at(copy.name).path == copy.path) return {};
  for (const auto& [name, base] : bases_)
    if (base.path == copy.path && kind_of_item(name) == kind_of_item(copy.name)) return name;
  if (!copy.content || history.item(copy.name) != nullptr) return {};
  // Without a saved path, as on a new disk, only its content identifies the file.
  std::pair<std::uint64_t, std::string> newest;
  for (const auto& [name, item] : history.newest()->items)
    if (kind_of_item(name) == kind_of_item(copy.name) &&
        (!bases_.contains(name) || bases_.at(name).path.empty()) &&
        std::ranges::count(all, name, &LocalCopy::name) == 0 &&
        history.last_with(name, copy.hash) != nullptr)
      newest = std::max(newest, std::pair(changes_of(history, {name}).back().version, name));
  return newest.second;
}

void LocalCopies::begin_moves(const std::vector<LocalCopy>& copies, const ConfigHistory& history) {
  std::map<std::string, Base> changed;
  for (const LocalCopy& copy : copies) {
    const std::string former = former_name(copy, copies, history);
    if (former.empty()) continue;
    Base base = bases_.contains(former) ? bases_[former] : Base{.hash = copy.hash};
    if (base.former.empty()) base.former = former;
    if (const auto last = bases_.find(copy.name); last != bases_.end()) {
      base.named_in = std::max(base.named_in, last->second.named_in);
      // Another file had the name until now, so most changes of the item were about that file.
      if (!last->second.path.empty()) {
        std::uint64_t moved = first_move_to(copy.name, base.named_in, history);
        if (moved == 0) moved = first_move_to(former, base.named_in, history);
        base.named_in = moved == 0 ? history.number() : moved - 1;
      }
    }
    changed[copy.name] = std::move(base);
    changed.try_emplace(former, Base{.hash = {}, .former = kVacated, .named_in = history.number()});
  }
  for (auto& [name, base] : changed) bases_[name] = std::move(base);
  for (const LocalCopy& copy : copies)
    if (changed.contains(copy.name)) bases_[copy.name].path = copy.path;
}

bool LocalCopies::has_arrived(const LocalCopy& copy, const Base& base,
                              const ConfigHistory& history) const {
  if (base.former == kVacated)
    return copy.content && history.last_with(copy.name, copy.hash) != nullptr;
  const StoredItem* const source = history.item(base.former);
  const StoredItem* const item = history.item(copy.name);
  if (source == nullptr || source->hash.empty()) return true;
  if (item == nullptr) return false;
  if (item->hash == source->hash || first_move_to(base.former, base.named_in, history) != 0)
    return true;
  const std::uint64_t changed_in = changes_of(history, {copy.name}).back().version;
  if (changed_in <= base.named_in) return false;
  // This node may have changed the former item after the other node has moved the file.
  const bool is_source_taken = bases_.contains(base.former) && !bases_.at(base.former).path.empty();
  return is_source_taken || changed_in >= changes_of(history, {base.former}).back().version;
}

void LocalCopies::review_move(LocalCopy& copy, Base& base, const ConfigHistory& history) {
  if (base.former.empty() || copy.path.empty()) return;
  if (copy.is_managed || has_arrived(copy, base, history)) {
    if (std::exchange(base.former, {}) == kVacated) base.hash = copy.hash;
    base.inherited.clear();
    base.last = base.named_in = history.number();
  } else if (base.former == kVacated) {
    copy.is_newcomer = true;
    copy.state = copy.content ? CopyState::edited : CopyState::unreadable;
  } else {
    copy.state = review(copy, base.former, history, {});
    copy.inherited = history.content(base.former);
    base.inherited = history.item(base.former)->hash;
  }
}

CopyState LocalCopies::review(const LocalCopy& copy, const std::string& name,
                              const ConfigHistory& history, const ReviewingNode& node) {
  const StoredItem* const item = history.item(name);
  // Users and rules that were never accepted are applied, or deny, before a client connects.
  if (copy.is_managed && (copy.content || !copy.error.empty()) && !node.is_follower &&
      item != nullptr && item->hash.empty() && is_users_or_rules(kind_of_item(name)))
    return copy.content ? CopyState::edited : CopyState::unreadable;
  if (!copy.error.empty())
    return copy.is_managed && item != nullptr ? CopyState::managed : CopyState::unreadable;
  const auto [entry, is_new] = bases_.try_emplace(copy.name);
  Base& base = entry->second;
  const auto move_base = [&](const ConfigVersion* version, CopyState state) {
    base.hash = copy.hash;
    base.first = base.last = version == nullptr ? 0 : version->number;
    return state;
  };
  const auto has_base = [&](const ConfigVersion& version) {
    const StoredItem* const then = version.find(name);
    return then != nullptr && then->hash == base.hash;
  };
  // Without bridge.file, the bridges exist only in the log. Unsetting the key does not stop them,
  // and nor does a version that lacks the item, because it is older or a repair has lost a block.
  if (copy.name == kBridgesItem && !copy.content && history.newest() != nullptr)
    return move_base(history.newest(), CopyState::current);
  // The primary may have an earlier release, which would refuse a setting that it does not know.
  if (item == nullptr && history.newest() != nullptr && is_default(copy))
    return move_base(nullptr, CopyState::current);
  if (item == nullptr) return move_base(nullptr, CopyState::edited);
  // After a restore or a diverged log, the number may belong to another version.
  const ConfigVersion* const first = history.find(base.first);
  const std::uint64_t since = first != nullptr && has_base(*first) ? base.first : 0;
  const bool is_whole = is_replaced_whole(kind_of_item(copy.name));
  if (item->hash == copy.hash) {
    if (base.offered == copy.hash || copy.is_managed || is_setting(kind_of_item(copy.name)))
      return move_base(history.newest(), CopyState::current);
    // The content may have come and gone before, and a tool may still bring what lay in between.
    if (base.hash != copy.hash || since == 0) {
      base.hash = copy.hash;
      const auto oldest = std::ranges::find_if(history.versions(), [&](const ConfigVersion& one) {
        return one.number > since && has_base(one);
      });
      base.first = oldest == history.versions().end() ? history.number() : oldest->number;
    }
    base.last = history.number();
    return CopyState::current;
  }
  if (copy.is_managed) return move_base(nullptr, CopyState::managed);
  if (!copy.content) return CopyState::outdated;
  if (copy.is_variable &&
      ((!is_new && base.hash != copy.hash) || !is_from_other_node(copy.name, history, node))) {
    if (is_new) base.hash = copy.hash;
    return CopyState::edited;
  }
  if (is_new || (!base.offered.empty() && base.offered == copy.hash))
    return move_base(nullptr, CopyState::outdated);
  if (base.hash == copy.hash) return CopyState::outdated;
  // Either a deployment tool is late, or a person wants this content back. Only the person knows.
  if (history.last_with(name, copy.hash, since) != nullptr) return CopyState::conflict;
  // A pull that was killed may have written the offered content, and the edit may contain it.
  const bool is_unchanged = history.is_unchanged(name, {base.hash, base.last}) &&
                            (base.offered.empty() || base.offered == item->hash);
  return is_unchanged || is_whole ? CopyState::edited : CopyState::conflict;
}

void LocalCopies::note_committed(const std::vector<ItemEdit>& edits, std::uint64_t version) {
  for (const ItemEdit& edit : edits) {
    Base& base = bases_[edit.name];  // Its offer stays, because a pull may still be running.
    const std::string hash = hash_of(edit.content);
    if (!std::exchange(base.former, {}).empty()) base.last = base.named_in = version;
    if (std::exchange(base.inherited, {}) == hash && edit.content) continue;  // Not the file's.
    base.hash = hash;
    base.first = base.last = version;
  }
}

std::vector<LocalCopy> LocalCopies::offer(const std::vector<LocalCopy>& reviewed,
                                          const ConfigHistory& history, bool discard) {
  std::vector<LocalCopy> offered;
  for (const LocalCopy& copy : reviewed) {
    const bool discards = discard && copy.state != CopyState::current && can_pull(copy, history);
    const bool offers = discards || needs_pull(copy, history);
    if (offers) offered.push_back(copy);
    // Without a base, an unreadable copy is harmless already.
    const auto base = bases_.find(copy.name);
    if (base == bases_.end() || !(offers || copy.state == CopyState::current)) continue;
    base->second.offered = offers ? history.item(copy.name)->hash : "";
    // The conflict lasts until the file is written, whatever the earlier offer was.
    if (copy.state == CopyState::conflict) base->second.hash.clear();
  }
  return offered;
}

}  // namespace tandemq
