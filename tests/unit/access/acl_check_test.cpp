#include "access/acl.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

// Returns "E3" for an error in line 3, and "W3" for a warning.
std::string marks(const std::string& text) {
  std::string all;
  for (const AclFinding& finding : check_acl_text(text, [](auto user) { return user == "anna"; }))
    all += (finding.is_error ? "E" : "W") + std::to_string(finding.line);
  return all;
}

}  // namespace

TEST_CASE("a check of a draft finds every error, by line") {
  CHECK(marks("user anna\ntopic read a/#\npattern write %u/#\n").empty());
  CHECK(marks("user anna\nroles none\ntopic reed a\n\n# note\nfoo\ntopic a/#/b\n") == "E2E3E6E7");
  CHECK(marks("pattern a\n# anna:$7$101$abc\n") == "E2");
}

TEST_CASE("a check warns of valid lines that are probably mistakes") {
  CHECK(marks("") == "W0");
  CHECK(marks("topic a\ntopic b\n") == "W1");
  CHECK(marks("user anna\ntopic read\ntopic a/%c\npattern a\ntopic $share/g/a\n") == "W2W3W4W5");
  CHECK(marks("user ana\ntopic a\ngroup g\nmember bob\n") == "W1W4");
}

TEST_CASE("the findings of a check are bounded, and warnings displace no error") {
  std::string text;
  for (int i = 0; i < 500; ++i) text += "user nobody\n";
  const auto findings = check_acl_text(text + "foo\n", [](auto) { return false; });
  REQUIRE(findings.size() == kAclFindingsMax);
  CHECK(findings.back().is_error);
}
