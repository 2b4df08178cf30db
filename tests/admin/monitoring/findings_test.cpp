#include "admin/monitoring/findings.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr const char* kSound = R"([{"state":"ok","check":"data","finding":"There is room."}])";
constexpr const char* kSick = R"([{"state":"ok","check":"data","finding":"There is room."},
  {"state":"warning","check":"clocks","finding":"Have NTP set both."},
  {"state":"error","check":"vip","finding":"Start keepalived."}])";

std::vector<std::string> summary_of(const Findings& findings, bool has_peer = true) {
  std::vector<std::string> lines;
  for (const Json& row : findings.rows("a", has_peer))
    lines.push_back(text_of(row, "node") + " " + text_of(row, "state") + ": " +
                    text_of(row, "finding"));
  return lines;
}

}  // namespace

TEST_CASE("the findings of both machines are listed, errors first") {
  Findings ours;
  Findings theirs;
  REQUIRE(ours.store("a", kSick, Instant{1'000}));
  REQUIRE(theirs.store("b", kSick, Instant{2'000}));
  ours.set_peer_report(theirs.own_report());
  CHECK(summary_of(ours) ==
        std::vector<std::string>{"a error: Start keepalived.", "b error: Start keepalived.",
                                 "a warning: Have NTP set both.", "b warning: Have NTP set both."});
  CHECK(ours.rows("a", true)[1]["checked_at"] == 2'000);
}

TEST_CASE("a machine in order has one row, and one that was not checked says how to do it") {
  Findings findings;
  CHECK(findings.own_report().empty());
  CHECK(summary_of(findings, false) ==
        std::vector<std::string>{"a not checked: Run 'sudo tandemqctl doctor' on that node."});
  REQUIRE(findings.store("a", kSound, Instant{1'000}));
  const auto lines = summary_of(findings);
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].starts_with("the other node not checked: "));
  CHECK(lines[1] == "a ok: All 1 checks passed.");
}

TEST_CASE("what is not a list of findings is refused, and the last ones stay") {
  Findings findings;
  REQUIRE(findings.store("a", kSound, Instant{1'000}));
  for (const char* const wrong : {"", "{}", "[1]", R"([{"state":"bad"}])"})
    CHECK_FALSE(findings.store("a", wrong, Instant{2'000}));
  findings.set_peer_report("{");
  findings.set_peer_report("{}");
  CHECK(findings.rows("a", false)[0]["checked_at"] == 1'000);
}

}  // namespace tandemq
