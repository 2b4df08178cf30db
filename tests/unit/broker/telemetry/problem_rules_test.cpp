#include "broker/telemetry/problem_rules.hpp"

#include "broker/telemetry/problems.hpp"

#include <set>

#include <doctest/doctest.h>

namespace tandemq {

TEST_CASE("each kind of problem has a name, a sentence and a remedy, and knows when it is over") {
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < kProblemKinds; ++i) {
    const ProblemRule& rule = rule_of(static_cast<ProblemKind>(i));
    CAPTURE(rule.name);
    CHECK(names.insert(rule.name).second);
    CHECK(problem_kind_of(rule.name) == rule.kind);
    CHECK(rule.times > 0);
    CHECK(rule.resolved_after >= rule.within);
    const Problem problem{rule.kind, "press-7", "192.0.2.7", "DETAIL", "OTHER", {}, {}, 1, true};
    for (const std::string& text : {finding_of(problem), remedy_of(problem)}) {
      CHECK((text.ends_with('.') || text.find(": tandemqctl ") != std::string::npos));
      CHECK(text.find('{') == std::string::npos);
    }
  }
  CHECK(problem_kind_of("of a newer version") == ProblemKind::count);
  CHECK_FALSE(has_trait(ProblemKind::count, kLongDetail));
}

}  // namespace tandemq
