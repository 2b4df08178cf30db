#include "config/ack_rule.hpp"

#include "config/config.hpp"
#include "config/renames.hpp"
#include "config/rule_text.hpp"
#include "config/sync_policy.hpp"

#include <array>

namespace tandemq {
namespace {

constexpr std::array<std::string_view, kCommitLevels> kNames = {"memory",   "async",   "local",
                                                                "received", "written", "flushed"};
constexpr std::array kOffered = {CommitLevel::memory, CommitLevel::local, CommitLevel::written,
                                 CommitLevel::flushed};
constexpr std::string_view kImmediate = "immediate";

}  // namespace

std::string_view name(CommitLevel level) {
  return kNames[index(level)];
}

Result<CommitLevel> parse_ack_level(std::string_view text) {
  if (const Rename* const row = find_rename(NameKind::value, text, "ack")) text = row->new_name;
  for (const CommitLevel level : kOffered)
    if (name(level) == text) return level;
  return failure("'{}' is not a level: expected memory, local, written or flushed", text);
}

Result<AckRule> parse_ack_rule(std::string_view text) {
  const RuleText parts = split_rule(text);
  AckRule rule;
  if (parts.word != kImmediate) {
    const auto level = parse_ack_level(parts.word);
    if (!level) return failure("'{}': {}, or immediate", text, level.error().text);
    rule.level = *level;
  }
  rule.name = parts.name;
  if (parts.scope == "user") {
    rule.scope = AckRule::Scope::user;
    if (rule.name.empty()) return failure("'{}': expected a user name after 'user'", text);
    return rule;
  }
  if (parts.scope != "topic")
    return failure("'{}': expected 'topic FILTER' or 'user NAME' after the level", text);
  if (!is_rule_filter(rule.name))
    return failure("'{}': '{}' is not a topic filter{}", text, rule.name,
                   rule.name.empty() ? "; for every topic set it on the listener" : "");
  return rule;
}

std::string text_of(const AckRule& rule) {
  return std::string(rule.level ? name(*rule.level) : kImmediate) +
         (rule.scope == AckRule::Scope::user ? " user " : " topic ") + rule.name;
}

bool commits_without_sync(const Config& config) {
  const auto sync = parse_sync_policy(config.store.sync);
  return !has_remote_node(config) && sync && sync->mode != SyncPolicy::Mode::commit;
}

CommitLevel node_level(const Config& config) {
  return commits_without_sync(config) ? CommitLevel::async : level_of(config.replication.mode);
}

}  // namespace tandemq
