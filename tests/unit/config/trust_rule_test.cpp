#include "config/rule_text.hpp"

#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a trust rule gives one role to a user or to a network") {
  using Role = TrustRule::Role;
  std::vector<TrustRule> rules;
  for (const char* text : {"bridge user plant 7", "sink address 10.0.0.0/8"}) {
    const auto rule = parse_trust_rule(text);
    REQUIRE(rule);
    CHECK(text_of(*rule) == text);
    rules.push_back(*rule);
  }
  CHECK(grants(rules, Role::bridge, "plant 7", ""));
  CHECK(grants(rules, Role::sink, "", "10.1.2.3"));
  CHECK_FALSE(grants(rules, Role::sink, "plant 7", "192.0.2.1"));
  CHECK_FALSE(grants(rules, Role::bridge, "", "10.1.2.3"));
  CHECK_FALSE(grants(rules, Role::sink, "10.0.0.0/8", "unix"));
}

TEST_CASE("the error of a trust rule names the wrong part") {
  for (const auto& [text, part] : {std::pair{"user plant7", "expected bridge or sink"},
                                   std::pair{"bridge plant7", "expected 'user NAME'"},
                                   std::pair{"bridge user", "expected 'user NAME'"},
                                   std::pair{"sink address localhost", "is not an address"}}) {
    const auto rule = parse_trust_rule(text);
    REQUIRE_FALSE(rule);
    CHECK(rule.error().text.find(part) != std::string::npos);
  }
}

}  // namespace tandemq
