#include "access/acl.hpp"
#include "mqtt/topic/name.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

TEST_CASE("a bad line is named with its number, its text and why") {
  struct Case {
    const char* line;
    const char* reason;
  };
  const std::vector<Case> cases = {
      {"topics read a", "a line must begin with user, topic, pattern"},
      {"topic", "nothing follows topic"},
      {"user", "nothing follows user"},
      {"pattern  ", "nothing follows pattern"},
      {"topic listen a", "the kind is 'listen'"},
      {"topic two words", "the kind is 'two'"},
      {"topic raed #", "the kind is 'raed'"},
      {"topic read a/# # sensors", "move it to a line of its own"},
      {"topic read # # everything", "move it to a line of its own"},
      {"pattern a/%c #sensors", "move it to a line of its own"},
      {"topic read a/#/b", "not a topic filter"},
      {"pattern write a+/b", "not a topic filter"},
  };
  for (const Case& each : cases) {
    const auto acl = Acl::parse("topic a\n\n" + std::string(each.line) + "\ntopic #\n");
    REQUIRE_FALSE(acl.has_value());
    INFO(acl.error().text);
    CHECK(acl.error().text.find("line 3, '") != std::string::npos);
    CHECK(acl.error().text.find(each.reason) != std::string::npos);
  }
  CHECK_FALSE(Acl::parse("topic a\xFF").has_value());
  CHECK_FALSE(Acl::parse(std::string("topic a\0b", 9)).has_value());
  std::string deep = "topic a";
  for (std::uint32_t i = 0; i < TopicLimits{}.levels_max; ++i) deep += "/a";
  CHECK_FALSE(Acl::parse(deep).has_value());
}

TEST_CASE("an error does not repeat a password hash that was pasted into the rules") {
  for (const char* const mark : {"$6$", "$7$101$", "$argon2id$v=19$", "$scram-sha-256$4096$"})
    for (const char* const before : {"", "topic ", "user bob\nroles "}) {
      const auto acl = Acl::parse(std::string(before) + "anna:" + mark + "SALT$HASH x\n");
      REQUIRE_FALSE(acl);
      CHECK(acl.error().text.find("anna:...'") != std::string::npos);
      CHECK(acl.error().text.find("SALT") == std::string::npos);
    }
}
