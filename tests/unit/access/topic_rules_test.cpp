#include "access/topic_rules.hpp"

#include "mqtt/topic/name.hpp"

#include <optional>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

Result<std::string> compiled(const std::string& acl) {
  return compile_topic_rules(parse_strict_object("{\"acl\":" + acl + "}").value());
}

bool permits(const std::string& acl, Action action, std::string_view topic,
             const Acl* file = nullptr, std::string_view client_id = "c1") {
  const std::string rules = compiled(acl).value();
  return check_topic_rules(file, {client_id, "ann", {}, false, 0, rules}, action, topic).allowed;
}

}  // namespace

TEST_CASE("an acl object allows only its topics") {
  const std::string acl =
      R"({"pub":["${clientid}/#","eq e/${username}"],"sub":["eq s/#"],"all":["u/%u/+"]})";
  CHECK(permits(acl, Action::publish, "c1/x"));
  CHECK_FALSE(permits(acl, Action::subscribe, "c1/x"));
  CHECK_FALSE(permits(acl, Action::publish, "c1/x", nullptr, "+"));
  CHECK_FALSE(permits(acl, Action::publish, "$SYS/x", nullptr, "$SYS"));
  CHECK(permits(acl, Action::publish, "e/${username}"));
  CHECK_FALSE(permits(acl, Action::publish, "e/ann"));
  CHECK(permits(acl, Action::subscribe, "$share/g/s/#"));
  CHECK_FALSE(permits(acl, Action::subscribe, "s/1"));
  CHECK(permits(acl, Action::receive, "s/1"));
  CHECK(permits(acl, Action::subscribe, "u/ann/+"));
  CHECK_FALSE(permits(acl, Action::subscribe, "u/ann/#"));
}

TEST_CASE("the ACL file decides the topics that an acl array leaves open, and its denials win") {
  const Acl file = Acl::parse("pattern readwrite file/#\npattern deny a/secret\n").value();
  const std::string allows = R"([{"permission":"allow","action":"all","topic":"a/#"}])";
  const std::string denies = R"([{"permission":"deny","action":"all","topic":"file/1"}])";
  CHECK(permits(allows, Action::publish, "a/1", &file));
  CHECK(permits(allows, Action::publish, "file/1", &file));
  CHECK_FALSE(permits(allows, Action::publish, "a/secret", &file));
  CHECK_FALSE(permits(allows, Action::publish, "b"));
  CHECK_FALSE(permits(denies, Action::publish, "file/1", &file));
  CHECK_FALSE(permits(denies, Action::publish, "b", &file));
  CHECK(permits(denies, Action::publish, "b"));
  CHECK_FALSE(permits("{}", Action::publish, "file/1", &file));
  CHECK_FALSE(permits("[]", Action::publish, "b"));
}

TEST_CASE("the first matching rule of a random acl array decides") {
  std::mt19937 generator(71);
  const std::vector<std::string> filters = {"a", "a/b", "b/b", "a/+", "+/b", "a/#", "#"};
  const Acl no_rights = Acl::parse("").value();
  for (int trial = 0; trial < 1'000; ++trial) {
    const std::string topic = filters[generator() % 3];
    const auto qos = generator() % 3;
    const bool retain = generator() % 2 == 0;
    std::optional<bool> expected;
    StrictJson acl = StrictJson::array();
    for (int count = 0; count < 6; ++count) {
      const std::string filter = filters[generator() % filters.size()];
      const bool allows = generator() % 2 == 0;
      const bool publishes = generator() % 4 != 0;
      StrictJson rule = {{"permission", allows ? "allow" : "deny"},
                         {"action", publishes ? "publish" : "subscribe"},
                         {"topic", filter}};
      if (generator() % 2 == 0) rule["qos"] = generator() % 3;
      if (generator() % 2 == 0) rule["retain"] = generator() % 2 == 0;
      if (!expected.has_value() && publishes && matches(filter, topic) &&
          rule.value("qos", qos) == qos && rule.value("retain", retain) == retain)
        expected = allows;
      acl.push_back(rule);
    }
    const std::string rules = compiled(acl.dump()).value();
    const PrincipalView client{"c1", "ann", {}, false, 0, rules, packet_variant(qos, retain)};
    CAPTURE(trial);
    CHECK(check_topic_rules(&no_rights, client, Action::publish, topic).allowed ==
          expected.value_or(false));
  }
}

TEST_CASE("an acl that is not understood is an error") {
  for (const char* const acl :
       {"null", "7", "[7]", "[{}]", R"({"read":["a"]})", R"({"pub":[1]})", R"({"pub":["a/#/b"]})",
        R"({"pub":["${peerhost}"]})", R"({"pub":["a%c3"]})", R"({"sub":["$share/g/a"]})",
        R"({"sub":["$queue/a"]})"})
    CHECK_FALSE(compiled(acl).has_value());
  const std::string head = R"([{"permission":"deny","action":"all","topic":"a",)";
  for (const char* const member :
       {R"("qos":[3])", R"("qos":[])", R"("retain":2)", R"("ipaddr":"::1")", R"("topics":["b"])"})
    CHECK_FALSE(compiled(head + member + "}]").has_value());
  StrictJson large;
  large["pub"] = std::vector<std::string>(256, "a");
  CHECK(compiled(large.dump()).has_value());
  large["pub"].push_back("b");
  CHECK_FALSE(compiled(large.dump()).has_value());
}
