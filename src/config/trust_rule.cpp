#include "config/trust_rule.hpp"

#include "base/fmt.hpp"
#include "base/ip_address.hpp"
#include "config/rule_text.hpp"

#include <algorithm>

namespace tandemq {

Result<TrustRule> parse_trust_rule(std::string_view text) {
  const auto refused = [text](const std::string& reason) {
    return failure("'{}': {}", text, reason);
  };
  const RuleText parts = split_rule(text);
  if (parts.word != "bridge" && parts.word != "sink")
    return refused("expected bridge or sink before 'user NAME' or 'address NETWORK'");
  if ((parts.scope != "user" && parts.scope != "address") || parts.name.empty())
    return refused(fmt::format("expected 'user NAME' or 'address NETWORK' after '{}'", parts.word));
  TrustRule rule{parts.word == "sink" ? TrustRule::Role::sink : TrustRule::Role::bridge,
                 std::string(parts.name)};
  if (parts.scope == "user") return rule;
  const auto network = parse_ip_network(rule.name);
  if (!network) return refused(network.error().text);
  rule.network = *network;
  return rule;
}

std::string text_of(const TrustRule& rule) {
  return std::string(rule.role == TrustRule::Role::sink ? "sink" : "bridge") +
         (rule.network ? " address " : " user ") + rule.name;
}

bool grants(std::span<const TrustRule> rules, TrustRule::Role role, std::string_view user,
            std::string_view host) {
  const auto address = parse_ip_address(host);
  return std::any_of(rules.begin(), rules.end(), [&](const TrustRule& rule) {
    if (rule.role != role) return false;
    return rule.network ? address && rule.network->contains(*address) : rule.name == user;
  });
}

}  // namespace tandemq
