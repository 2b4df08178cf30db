#include "config/rule_text.hpp"

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a rule is a word, what it is about, and a name that may hold blanks") {
  const RuleText rule = split_rule("  block \t topic  a b ");
  CHECK(rule.word == "block");
  CHECK(rule.scope == "topic");
  CHECK(rule.name == "a b ");
  CHECK(split_rule("block").scope.empty());
  CHECK(split_rule("").word.empty());
}

TEST_CASE("a rule is about topics of messages, which a shared filter is not") {
  CHECK(is_rule_filter("a/+/#"));
  for (const char* filter : {"", "a/#/b", "$share/g/a"}) CHECK_FALSE(is_rule_filter(filter));
}
