#include "access/rule_tree.hpp"

#include "base/ensure.hpp"
#include "mqtt/topic/name.hpp"

#include <algorithm>
#include <cstddef>

namespace tandemq {
namespace {

constexpr std::string_view kClient = "%c";
constexpr std::string_view kUser = "%u";

bool contains_text(std::string_view pattern, std::string_view what) {
  return pattern.find(what) != std::string_view::npos;
}

// Returns whether the placeholders in a pattern's level can be filled in for this client.
bool applies_to(std::string_view level, const PrincipalView& client) {
  if (contains_text(level, kClient) && is_unsafe_name(client.client_id)) return false;
  return !contains_text(level, kUser) || (!client.user.empty() && !is_unsafe_name(client.user));
}

// Returns whether a pattern's level expands to several levels for this client.
bool becomes_several(std::string_view level, const PrincipalView& client) {
  return (contains_text(level, kClient) && contains_text(client.client_id, "/")) ||
         (contains_text(level, kUser) && contains_text(client.user, "/"));
}

// Removes the first placeholder or character of `pattern`, and returns the text that it stands for.
inline std::string_view take_expanded(std::string_view& pattern, const PrincipalView& client) {
  const std::string_view mark = pattern.substr(0, 2);
  const bool is_mark = mark == kClient || mark == kUser;
  pattern.remove_prefix(is_mark ? 2 : 1);
  return !is_mark ? mark.substr(0, 1) : mark == kClient ? client.client_id : client.user;
}

// Returns whether a pattern's level, filled in for this client, equals the topic's level.
bool fills_to(std::string_view pattern, const PrincipalView& client, std::string_view level) {
  while (!pattern.empty()) {
    const std::string_view part = take_expanded(pattern, client);
    if (!level.starts_with(part)) return false;
    level.remove_prefix(part.size());
  }
  return level.empty();
}

void keep_first(std::uint32_t& kept, std::uint32_t line) {
  kept = std::min(kept, line);
}

void keep_first(RuleHits& kept, const RuleHits& other) {
  keep_first(kept.read, other.read);
  keep_first(kept.write, other.write);
  keep_first(kept.subscribe, other.subscribe);
  keep_first(kept.deny, other.deny);
}

void note(RuleHits& rules, RuleKind kind, std::uint32_t line) {
  const bool both = kind == RuleKind::read_write;
  if (both || kind == RuleKind::read) keep_first(rules.read, line);
  if (both || kind == RuleKind::write) keep_first(rules.write, line);
  if (kind == RuleKind::subscribe) keep_first(rules.subscribe, line);
  if (kind == RuleKind::deny) keep_first(rules.deny, line);
}

}  // namespace

// Walks down the tree along a topic. Each node corresponds to a fixed number of levels, so it is
// visited at most once. The recursion is no deeper than the deepest rule.
class RuleTree::Match {
 public:
  Match(const RuleTree& tree, const PrincipalView& client, std::string_view topic, RuleHits& hits)
      : tree_(tree), client_(client), hits_(hits), is_reserved_(topic.starts_with('$')) {
    visit(kRoot, LevelsView(topic));
  }

 private:
  void visit(std::uint32_t index, LevelsView rest) {
    const Node& node = tree_.nodes_[index];
    const bool wildcards = index != kRoot || !is_reserved_;  // [MQTT-4.7.2-1]
    if (wildcards) keep_first(hits_, node.below);
    if (rest.at_end()) return keep_first(hits_, node.here);
    const LevelsView all = rest;
    const std::string_view level = rest.next();
    const auto literal = node.literals.find(level);
    if (literal != node.literals.end()) visit(literal->second, rest);
    if (wildcards && node.plus != kRoot) visit(node.plus, rest);
    for (const auto& [pattern, child] : node.templates) {
      if (!(wildcards || pattern.starts_with('$')) || !applies_to(pattern, client_)) continue;
      if (becomes_several(pattern, client_))
        visit_filled(child, expand_pattern(pattern, client_), all);
      else if (fills_to(pattern, client_, level))
        visit(child, rest);
    }
  }

  void visit_filled(std::uint32_t child, const std::string& name, LevelsView rest) {
    for (LevelsView levels(name); !levels.at_end();)
      if (rest.at_end() || rest.next() != levels.next()) return;
    visit(child, rest);
  }

  const RuleTree& tree_;
  const PrincipalView& client_;
  RuleHits& hits_;
  const bool is_reserved_;
};

// Walks down the tree along a filter, whose wildcards can follow several branches. `covers` is true
// while the rule's levels match every topic that the filter's levels so far match.
class RuleTree::Overlap {
 public:
  Overlap(const RuleTree& tree, const PrincipalView& client, std::string_view filter,
          RuleHits& hits, std::vector<std::uint32_t>* lines = nullptr)
      : tree_(tree),
        client_(client),
        hits_(hits),
        lines_(lines),
        is_reserved_(filter.starts_with('$')) {
    visit(kRoot, LevelsView(filter), true);
  }

 private:
  void visit(std::uint32_t index, LevelsView rest, bool covers) {
    const Node& node = tree_.nodes_[index];
    if (index != kRoot || !is_reserved_) add_hits(node.below, covers);
    if (rest.at_end()) return add_hits(node.here, covers);
    const LevelsView all = rest;
    const std::string_view level = rest.next();
    if (level == "#") return visit_all_below(index);
    if (level == "+")
      visit_any_child(index, rest, covers);
    else
      visit_child(index, level, rest, covers);
    for (const auto& [pattern, child] : node.templates) {
      const bool reachable = level == "+"
                                 ? is_reachable(index, pattern)
                                 : index != kRoot || !is_reserved_ || pattern.starts_with('$');
      if (reachable && applies_to(pattern, client_) && becomes_several(pattern, client_))
        visit_filled(child, expand_pattern(pattern, client_), all, covers);
    }
  }

  void visit_filled(std::uint32_t child, const std::string& name, LevelsView rest, bool covers) {
    for (LevelsView levels(name); !levels.at_end();) {
      const std::string_view own = levels.next();
      if (rest.at_end()) return;
      const std::string_view level = rest.next();
      if (level == "#") return visit_all_below(child);
      if (level != "+" && level != own) return;
      covers = covers && level != "+";
    }
    visit(child, rest, covers);
  }

  void visit_child(std::uint32_t index, std::string_view level, LevelsView rest, bool covers) {
    const Node& node = tree_.nodes_[index];
    const bool wildcards = index != kRoot || !is_reserved_;
    const auto literal = node.literals.find(level);
    if (literal != node.literals.end()) visit(literal->second, rest, covers);
    if (wildcards && node.plus != kRoot) visit(node.plus, rest, covers);
    for (const auto& [pattern, child] : node.templates)
      if ((wildcards || pattern.starts_with('$')) && applies_to(pattern, client_) &&
          !becomes_several(pattern, client_) && fills_to(pattern, client_, level))
        visit(child, rest, covers);
  }

  void visit_any_child(std::uint32_t index, LevelsView rest, bool covers) {
    const Node& node = tree_.nodes_[index];
    for (const auto& [level, child] : node.literals)
      if (is_reachable(index, level)) visit(child, rest, false);
    if (node.plus != kRoot) visit(node.plus, rest, covers);
    for (const auto& [pattern, child] : node.templates)
      if (is_reachable(index, pattern) && applies_to(pattern, client_) &&
          !becomes_several(pattern, client_))
        visit(child, rest, false);
  }

  // Adds all rules here and below, which overlap the filter's "#". Only a "#" rule covers that
  // filter, and visit() has already added it.
  void visit_all_below(std::uint32_t index) {
    const Node& node = tree_.nodes_[index];
    add_hits(node.here, false);
    add_hits(node.below, false);
    for (const auto& [level, child] : node.literals)
      if (is_reachable(index, level)) visit_all_below(child);
    if (node.plus != kRoot) visit_all_below(node.plus);
    for (const auto& [pattern, child] : node.templates)
      if (is_reachable(index, pattern) && applies_to(pattern, client_)) visit_all_below(child);
  }

  // A wildcard of the filter does not match a first level with '$' [MQTT-4.7.2-1].
  [[nodiscard]] bool is_reachable(std::uint32_t index, std::string_view level) const {
    return index != kRoot || !level.starts_with('$') || lines_ != nullptr;
  }

  void add_hits(const RuleHits& rules, bool covers) {
    if (lines_ != nullptr)
      for (const std::uint32_t line : {rules.read, rules.deny})
        if (line != RuleHits::kNoLine) lines_->push_back(line);
    keep_first(hits_.read, rules.read);
    keep_first(hits_.write, rules.write);
    if (!covers) return;
    keep_first(hits_.subscribe, rules.subscribe);
    keep_first(hits_.deny, rules.deny);
  }

  const RuleTree& tree_;
  const PrincipalView& client_;
  RuleHits& hits_;
  std::vector<std::uint32_t>* const lines_;  // Null except for list_read_rules().
  const bool is_reserved_;
};

std::string expand_pattern(std::string_view pattern, const PrincipalView& client) {
  std::string text;
  while (!pattern.empty()) text += take_expanded(pattern, client);
  return text;
}

bool is_unsafe_name(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 1'024;  // Each check of a pattern searches the name.
  // Not find_first_of(), which calls memchr for each byte.
  return name.size() > kNameBytesMax || name.find('+') != std::string_view::npos ||
         name.find('#') != std::string_view::npos;
}

RuleTree::RuleTree() : nodes_(1) {}

void RuleTree::add_topic(std::string_view filter, RuleKind kind, std::uint32_t line) {
  add(filter, false, kind, line);
}

void RuleTree::add_pattern(std::string_view pattern, RuleKind kind, std::uint32_t line) {
  add(pattern, true, kind, line);
  if (kind != RuleKind::deny) return;
  if (contains_text(pattern, kClient)) keep_first(deny_by_client_, line);
  if (contains_text(pattern, kUser)) keep_first(deny_by_user_, line);
}

void RuleTree::match(std::string_view topic, const PrincipalView& client, RuleHits& hits) const {
  deny_unsafe(client, hits);
  Match(*this, client, topic, hits);
}

void RuleTree::overlap(std::string_view filter, const PrincipalView& client, RuleHits& hits) const {
  deny_unsafe(client, hits);
  Overlap(*this, client, filter, hits);
}

void RuleTree::list_read_rules(std::string_view filter, const PrincipalView& client,
                               std::vector<std::uint32_t>& lines) const {
  RuleHits unused;
  Overlap(*this, client, filter, unused, &lines);
}

void RuleTree::add(std::string_view filter, bool is_pattern, RuleKind kind, std::uint32_t line) {
  ENSURE(is_valid_filter(filter), "a rule has a valid filter");
  if (kind == RuleKind::subscribe) has_subscribe_rules_ = true;
  const std::uint64_t variant = 2 * static_cast<std::uint64_t>(kind) + (is_pattern ? 1U : 0U);
  std::uint64_t hash = (TextHash()(filter) + variant) * 0x9E3779B97F4A7C15U;
  hash = (hash ^ (hash >> 32U)) * 0xD6E8FEB86659FD93U;  // Not linear, so no two changes cancel out.
  digest_ += hash ^ (hash >> 32U);
  // Both match the same topics, and overlap() recognises only "#" as covering "#".
  if (filter == "+/#") filter = "#";
  std::uint32_t index = kRoot;
  for (LevelsView levels(filter); !levels.at_end();) {
    const std::string_view level = levels.next();
    if (level == "#") return note(nodes_[index].below, kind, line);
    const bool is_template =
        is_pattern && (contains_text(level, kClient) || contains_text(level, kUser));
    index = obtain_child(index, level, is_template);
  }
  note(nodes_[index].here, kind, line);
}

std::uint32_t RuleTree::obtain_child(std::uint32_t parent, std::string_view level,
                                     bool is_template) {
  const auto unused = static_cast<std::uint32_t>(nodes_.size());
  Node& node = nodes_[parent];
  std::uint32_t child = unused;
  if (level == "+")
    child = node.plus = node.plus != kRoot ? node.plus : unused;
  else
    child = (is_template ? node.templates : node.literals)
                .try_emplace(std::string(level), unused)
                .first->second;
  if (child == unused) nodes_.emplace_back();
  return child;
}

void RuleTree::deny_unsafe(const PrincipalView& client, RuleHits& hits) const {
  if (deny_by_client_ != RuleHits::kNoLine && is_unsafe_name(client.client_id))
    keep_first(hits.deny, deny_by_client_);
  if (deny_by_user_ != RuleHits::kNoLine && is_unsafe_name(client.user))
    keep_first(hits.deny, deny_by_user_);
}

}  // namespace tandemq
