// Parses and evaluates auth.trust, which names the clients that are trusted as bridges from other
// sites or as sinks. Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/rules_config.hpp"

#include <span>
#include <string>
#include <string_view>

namespace tandemq {

// Parses "ROLE user NAME" or "ROLE address NETWORK". The error says which part is wrong.
Result<TrustRule> parse_trust_rule(std::string_view text);
std::string text_of(const TrustRule& rule);

// Returns whether a rule gives the role to a client. `user` is the user that its login has proved,
// or empty. `host` is its IP address; any other text matches no rule.
bool grants(std::span<const TrustRule> rules, TrustRule::Role role, std::string_view user,
            std::string_view host);

}  // namespace tandemq
