#include "config/rule_text.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a rule for full queues has a policy and a topic filter, and is written as it was read") {
  for (const char* text : {"reject topic orders/#", "block topic +/state", "drop_oldest topic a b",
                           "drop_newest topic $x/+"}) {
    const auto rule = parse_queue_full_rule(text);
    REQUIRE_MESSAGE(rule.has_value(), text);
    CHECK(text_of(*rule) == text);
  }
  CHECK(parse_queue_full_rule("block")->filter.empty());
  CHECK(parse_queue_full_rule("block  topic  a")->policy == QueueFull::block);
}

TEST_CASE("a text that is not a rule for full queues is refused with the reason") {
  struct Row {
    const char* text;
    const char* why;
  };
  constexpr Row kRows[] = {
      {"", "expected reject, drop_oldest, drop_newest or block"},
      {"drop topic a", "expected reject, drop_oldest, drop_newest or block"},
      {"block user a", "expected 'topic FILTER' after 'block'"},
      {"block topic", "'' is not a topic filter"},
      {"block topic $share/g/a", "'$share/g/a' is not a topic filter"},
  };
  for (const Row& row : kRows) {
    CAPTURE(row.text);
    const auto rule = parse_queue_full_rule(row.text);
    REQUIRE_FALSE(rule.has_value());
    CHECK(rule.error().text.find(row.why) != std::string::npos);
  }
}
