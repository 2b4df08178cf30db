// Parses and prints settings of the form "WORD topic FILTER" or "WORD user NAME": `queue_full`,
// mqtt.message_expiry, and auth.trust, which names the clients that are trusted as bridges from
// other sites or as sinks. For `ack`, see ack_rule.hpp. Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/rules_config.hpp"

#include <array>
#include <span>
#include <string>
#include <string_view>

namespace tandemq {

struct RuleText {
  std::string_view word;
  std::string_view scope;
  std::string_view name;  // The rest of the text, which may contain spaces.
};
RuleText split_rule(std::string_view text);

// Returns whether the text is a valid topic filter and not a shared subscription.
bool is_rule_filter(std::string_view filter);

// The names of the policies, in the order of QueueFull.
inline constexpr std::array<std::string_view, 4> kQueueFullNames = {"reject", "drop_oldest",
                                                                    "drop_newest", "block"};
constexpr std::string_view name(QueueFull policy) {
  return kQueueFullNames[static_cast<std::size_t>(policy)];
}

// Parses "POLICY" or "POLICY topic FILTER". The error quotes the text and says which part is wrong.
Result<QueueFullRule> parse_queue_full_rule(std::string_view text);
std::string text_of(const QueueFullRule& rule);

// Parses "DURATION topic FILTER" or "never topic FILTER". The error says which part is wrong.
Result<ExpiryRule> parse_expiry_rule(std::string_view text);
std::string text_of(const ExpiryRule& rule);

// Parses "ROLE user NAME" or "ROLE address NETWORK". The error says which part is wrong.
Result<TrustRule> parse_trust_rule(std::string_view text);
std::string text_of(const TrustRule& rule);

// Returns whether a rule gives the role to a client. `user` is the user that its login has proved,
// or empty. `host` is its IP address; any other text matches no rule.
bool grants(std::span<const TrustRule> rules, TrustRule::Role role, std::string_view user,
            std::string_view host);

}  // namespace tandemq
