#include "failover/vip/vip_tracker.hpp"

#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq::failover {
namespace {

using Fault = VipReport::Fault;

// Gives a tracker the outcome of each run that it asks for.
struct Runs {
  Runs(bool serves, Milliseconds check_interval) : tracker(check_interval) {
    next = {serves ? tracker.on_serving(true) : VipVerb::check, 0ms};
  }

  void end(VipVerb expected, std::optional<int> code, const std::string& output = "") {
    REQUIRE(next.has_value());
    REQUIRE(next->verb == expected);
    const VipTracker::Step step = tracker.on_exit(expected, {code, "it has ended", output});
    next = step.next;
    if (next) delays.push_back(next->delay.count());
    if (step.line) lines.push_back(step.line->text);
  }

  VipTracker tracker;
  std::optional<VipTracker::Run> next;
  std::vector<Milliseconds::rep> delays;
  std::vector<std::string> lines;
};

using Delays = std::vector<Milliseconds::rep>;

}  // namespace

TEST_CASE("without a check interval vip.command gets only take and release") {
  Runs runs(true, 0s);
  runs.end(VipVerb::take, 0);
  CHECK_FALSE(runs.next.has_value());
  CHECK(runs.tracker.report().location == VipReport::Location::here);
  CHECK(runs.tracker.on_serving(false) == VipVerb::release);
  CHECK_FALSE(runs.tracker.on_exit(VipVerb::release, {1, "", ""}).next.has_value());
  CHECK(runs.tracker.blocker().empty());
}

TEST_CASE("a take that fails is repeated, and logged once for each cause") {
  Runs runs(true, 30s);
  for (int i = 0; i < 7; ++i)
    runs.end(VipVerb::take, 1, "calling\nno response after " + std::to_string(i) + " ms\n");
  CHECK(runs.delays == Delays{250, 500, 1'000, 2'000, 4'000, 8'000, 8'000});
  CHECK(runs.lines.size() == 1);
  CHECK(runs.tracker.blocker().starts_with("'vip.command take' fails (no response after 0 ms). "));
  runs.end(VipVerb::take, std::nullopt, "half a li");
  CHECK(runs.tracker.report().problem == "'vip.command take' fails (it has ended)");
  runs.end(VipVerb::take, 0);
  CHECK(runs.lines.size() == 3);
  CHECK(runs.tracker.blocker().empty());
}

TEST_CASE("checks follow a take closely, then keep their interval, and log nothing") {
  Runs runs(true, 30s);
  runs.end(VipVerb::take, 0);
  for (int i = 0; i < 8; ++i) runs.end(VipVerb::check, 0, "some output");
  CHECK(runs.delays == Delays{250, 500, 1'000, 2'000, 4'000, 8'000, 16'000, 30'000, 30'000});
  CHECK(runs.lines.size() == 1);
  runs.end(VipVerb::check, kVipElsewhereCode);
  CHECK(runs.delays.back() == 250);
}

TEST_CASE("a primary whose address leads elsewhere is unreachable until a check finds it here") {
  Runs runs(true, 30s);
  runs.end(VipVerb::take, 0);
  for (int i = 0; i < 5; ++i) {
    runs.end(VipVerb::check, kVipElsewhereCode);
    runs.end(VipVerb::take, 0);
    CHECK(runs.tracker.blocker().find("leads elsewhere") != std::string::npos);
  }
  CHECK(runs.delays.back() == 8'000);
  CHECK(runs.lines.size() == 2);
  runs.end(VipVerb::check, 0);
  CHECK(runs.tracker.blocker().empty());
  CHECK(runs.lines.size() == 3);
}

TEST_CASE("a primary that cannot tell has a problem, takes nothing, and stays reachable") {
  Runs runs(true, 30s);
  runs.end(VipVerb::take, 0);
  runs.end(VipVerb::check, 1, "no key");
  runs.end(VipVerb::check, 1, "no key");
  CHECK(runs.tracker.report().fault == Fault::check_fails);
  CHECK(runs.tracker.report().location == VipReport::Location::unknown);
  CHECK(runs.tracker.blocker().empty());
  CHECK(runs.lines.size() == 2);
}

TEST_CASE("a standby never takes the address, and is blocked only while it cannot tell") {
  Runs runs(false, 30s);
  for (const int code : {0, kVipElsewhereCode}) {
    runs.end(VipVerb::check, code);
    CHECK(runs.tracker.blocker().empty());
  }
  CHECK(runs.lines.empty());
  runs.end(VipVerb::check, 2, "no \x1b key");
  CHECK(runs.tracker.blocker().starts_with("'vip.command check' fails (no \\x1"));
  runs.end(VipVerb::check, kVipElsewhereCode);
  CHECK(runs.tracker.report().fault == Fault::none);
  CHECK(runs.lines.size() == 2);
}

TEST_CASE("a take that ends after the node has stopped serving is not repeated") {
  Runs runs(true, 0s);
  runs.tracker.on_serving(false);
  runs.end(VipVerb::take, 1);
  CHECK_FALSE(runs.next.has_value());
  CHECK(runs.tracker.blocker().empty());
}

}  // namespace tandemq::failover
