#include "config/rule_text.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("an expiry rule is written as it is read") {
  for (const char* text : {"1 topic #", "2147483647 topic a b/+", "never topic a"}) {
    const auto rule = parse_expiry_rule(text);
    REQUIRE(rule.has_value());
    CHECK(text_of(*rule) == text);
  }
}

TEST_CASE("a wrong expiry rule is refused and quoted") {
  for (const char* text : {"0 topic a", "-1 topic a", "1ms topic a", "2147483648 topic a", "60",
                           "60 user a", "60 topic", "60 topic a/#/b", "60 topic $share/g/a"}) {
    const auto rule = parse_expiry_rule(text);
    REQUIRE_FALSE(rule.has_value());
    CHECK(rule.error().text.find(text) == 1);
  }
}

TEST_CASE("an expiry rule with a unit is written in seconds, which every version reads") {
  CHECK(text_of(parse_expiry_rule("1h topic a").value()) == "3600 topic a");
}
