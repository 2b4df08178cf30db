// Parses and prints the rules of mqtt.message_expiry. Pure functions; any thread.
#pragma once

#include "base/result.hpp"
#include "config/rules_config.hpp"

namespace tandemq {

// Parses "DURATION topic FILTER" or "never topic FILTER". The error says which part is wrong.
Result<ExpiryRule> parse_expiry_rule(std::string_view text);
std::string text_of(const ExpiryRule& rule);

}  // namespace tandemq
