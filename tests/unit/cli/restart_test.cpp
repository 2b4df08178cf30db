#include "cli/restart.hpp"

#include <doctest/doctest.h>

namespace tandemq {
namespace {

RestartStep step(const char* role, bool connected, bool in_sync) {
  return restart_step({{"role", role},
                       {"peer", {{"connected", connected}, {"in_sync", in_sync}}},
                       {"failover", {{"verdict", {{"may_switch", in_sync}}}}}});
}

}  // namespace

TEST_CASE("a broker that is alone and a standby restart at once") {
  CHECK(restart_step({{"role", "primary"}}) == RestartStep::restart);
  CHECK(step("standby", true, true) == RestartStep::restart);
  CHECK(step("standby", false, false) == RestartStep::restart);
}

TEST_CASE("a primary restarts after its standby has taken over") {
  CHECK(step("primary", true, true) == RestartStep::switchover);
  CHECK(step("primary", true, false) == RestartStep::wait);
}

TEST_CASE("a primary whose standby is away is not restarted") {
  CHECK(step("primary", false, false) == RestartStep::blocked);
}

TEST_CASE("the verdict decides about a standby that is in sync") {
  Json status = {{"role", "primary"}, {"peer", {{"connected", true}, {"in_sync", true}}}};
  Json& verdict = status["failover"]["verdict"];
  verdict = {{"state", "blocked"},
             {"may_switch", false},
             {"reason", "no cable"},
             {"remedy", "Plug it in"}};
  CHECK(restart_step(status) == RestartStep::blocked);
  CHECK(restart_refusal(status).find("take over: no cable. Plug it in. ") != std::string::npos);
  CHECK(restart_step(status, true) == RestartStep::blocked);
  Json firewalled = status;
  firewalled["peer"]["in_sync"] = true;
  firewalled["failover"]["client_ports"] = "blocked";
  CHECK(restart_step(firewalled) == RestartStep::blocked);
  CHECK(restart_step(firewalled, true) == RestartStep::switchover);
  verdict["may_switch"] = true;
  CHECK(restart_step(status) == RestartStep::switchover);
}

TEST_CASE("a restart is complete when the node answers and is in sync again") {
  const auto problem = [](bool connected, bool in_sync) {
    const Json status = {{"peer", {{"connected", connected}, {"in_sync", in_sync}}}};
    return restart_problem(&status);
  };
  const Json alone = {{"role", "primary"}};
  CHECK(restart_problem(&alone) == RestartProblem::none);
  CHECK(problem(true, true) == RestartProblem::none);
  CHECK(problem(true, false) == RestartProblem::not_in_sync);
  CHECK(problem(false, false) == RestartProblem::peer_disconnected);
  CHECK(restart_problem(nullptr) == RestartProblem::no_response);
  for (const RestartProblem obstacle :
       {RestartProblem::not_in_sync, RestartProblem::peer_disconnected,
        RestartProblem::no_response})
    CHECK(restart_problem_text(obstacle).starts_with("Restarted, but "));
}

}  // namespace tandemq
