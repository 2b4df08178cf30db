#include "failover/rule_change.hpp"

#include "base/fmt.hpp"

#include <string_view>

namespace tandemq::failover {
namespace {

// The value is a digit for each of the two flags, then NodeRules::policy.
constexpr std::string_view kRulesKey = "failover rules";
constexpr std::size_t kRuleFlags = 2;

bool is_manual(const NodeRules& rules) {
  return rules.policy.starts_with(name_of(FailoverPolicy::manual));
}

}  // namespace

NodeRules rules_of(const Settings& settings, bool suspended) {
  return {fmt::format("{} {} {}", name_of(settings.policy), settings.heartbeat_timeout.count(),
                      settings.replication_timeout.count()),
          settings.witness, suspended};
}

void add_rules(const NodeRules& rules, Readiness& readiness) {
  const std::string flags{rules.has_witness ? '1' : '0', rules.suspended ? '1' : '0'};
  readiness.settings.emplace_back(kRulesKey, flags + rules.policy);
}

std::optional<NodeRules> rules_in(const Readiness& readiness) {
  for (const auto& [key, value] : readiness.settings)
    if (key == kRulesKey && value.size() >= kRuleFlags)
      return NodeRules{value.substr(kRuleFlags), value[0] == '1', value[1] == '1'};
  return std::nullopt;
}

// With a witness, acknowledged messages depend on no policy and no timeout (invariant I3). But
// the verdict of a primary must not promise a takeover by a standby with the policy `manual`.
bool rules_agree(const NodeRules& standby, const NodeRules& primary) {
  if (!standby.has_witness && !primary.has_witness) return standby.policy == primary.policy;
  return standby.uses_witness() && primary.uses_witness() &&
         is_manual(standby) == is_manual(primary);
}

// A standby without a witness writes the flag too: it may get the setting back, and the record
// may still list it then.
bool standby_suspends(const NodeRules& standby, const NodeRules& primary) {
  if (standby.has_witness) return !primary.uses_witness();
  return standby.suspended || primary.uses_witness();
}

bool primary_suspends(const NodeRules& primary, const NodeRules& standby) {
  return primary.uses_witness() && !standby.has_witness && standby.suspended;
}

}  // namespace tandemq::failover
