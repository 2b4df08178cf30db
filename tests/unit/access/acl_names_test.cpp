#include "access/acl.hpp"

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("a name with slashes reaches the levels that it spells, and no others") {
  const Acl acl = *Acl::parse("pattern home/%u/#\npattern id-%c-x/end\n");
  struct Row {
    const char* user;
    const char* topic;
    bool allowed;
  };
  constexpr Row kRows[] = {
      {"a/b", "home/a/b", true},     {"a/b", "home/a/b/c", true},
      {"a/b", "home/a", false},      {"a/b", "home/a/c", false},
      {"a/b", "home/a/bc", false},   {"a/../b", "home/a/../b/x", true},
      {"a/../b", "home/b/x", false}, {"a/../b", "home/a/x", false},
      {"/", "home///x", true},       {"/", "home/x", false},
      {"/", "home/a/x", false},      {"a/", "home/a//x", true},
      {"a/", "home/a/x", false},     {"a/", "home/a", false},
      {"/a", "home//a", true},       {"/a", "home/a", false},
      {"../a", "a/x", false},        {"a", "home/a/b", true},
  };
  for (const Row& row : kRows) {
    CAPTURE(row.user);
    CAPTURE(row.topic);
    const PrincipalView who{"c1", row.user};
    CHECK(acl.check(who, Action::publish, row.topic).allowed == row.allowed);
    CHECK(acl.check(who, Action::receive, row.topic).allowed == row.allowed);
    CHECK(acl.check(who, Action::subscribe, row.topic).allowed == row.allowed);
  }
  CHECK(acl.check({"p/q", ""}, Action::publish, "id-p/q-x/end").allowed);
  CHECK_FALSE(acl.check({"p/q", ""}, Action::publish, "id-p/end").allowed);
  const PrincipalView who{"c1", "a/b"};
  for (const char* filter : {"#", "home/#", "home/+/b/#", "home/a/+", "+/a/b", "home/a/b/c/+"})
    CHECK_MESSAGE(acl.check(who, Action::subscribe, filter).allowed, filter);
  for (const char* filter : {"home/+", "home/b/#", "+/b/#", "home/a/c/#", "id-a-x/#"})
    CHECK_FALSE_MESSAGE(acl.check(who, Action::subscribe, filter).allowed, filter);
  const Acl denying = *Acl::parse("user a/b\ntopic #\npattern deny secret/%u\n");
  CHECK_FALSE(denying.check(who, Action::publish, "secret/a/b").allowed);
  CHECK(denying.check(who, Action::publish, "secret/a").allowed);
}

}  // namespace tandemq
