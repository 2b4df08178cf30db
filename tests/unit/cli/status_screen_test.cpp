#include "cli/status_screen.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

Json pair_status() {
  return {{"version", "1.0"},
          {"node", "a"},
          {"role", "primary"},
          {"uptime_ms", 90'000},
          {"connections", 2},
          {"sessions", 3},
          {"listeners", "mqtt on port 1883"},
          {"memory", {{"pressure", "none"}}},
          {"vip", {{"address", "192.0.2.9/24"}}},
          {"failover",
           {{"role", "paired"},
            {"if_peer_dies", "continues alone"},
            {"verdict", {{"state", "ready"}}}}},
          {"peer",
           {{"node", "b"},
            {"address", "192.0.2.2:7201"},
            {"connected", true},
            {"role", "standby"},
            {"in_sync", true}}}};
}

}  // namespace

TEST_CASE("status begins with role, health and the other node, and leaves zeros out") {
  const std::string text = status_screen(pair_status(), {Json{{"note", "No problems."}}}, {});
  CHECK(text.starts_with(
      "role:        primary, serves clients\n"
      "health:      good\n"
      "other node:  b at 192.0.2.2:7201, standby, in sync\n"
      "failover:    b takes over if this node fails. If b fails, this node continues alone\n"));
  CHECK(text.find("clients:     2 connected, 1 away\n") != std::string::npos);
  CHECK(text.find("a, version 1.0, primary for 1 min 30 s\n") != std::string::npos);
  CHECK(text.find("messages:") == std::string::npos);
  CHECK(text.find("queues:") == std::string::npos);
}

TEST_CASE("status says that clients need both addresses where there is no virtual one") {
  Json status = pair_status();
  status.erase("vip");
  CHECK(status_screen(status, {}, {}).find("clients need the addresses of both nodes") !=
        std::string::npos);
  status["relay"] = {{"connections", 0}};
  CHECK(status_screen(status, {}, {}).find("clients need") == std::string::npos);
}

TEST_CASE("a primary names the fault of vip.command in its health line") {
  Json status = pair_status();
  status["vip"]["problem"] = "no key";
  CHECK(status_screen(status, {}, {}).find("health:      no key\n") != std::string::npos);
}

TEST_CASE("the health line shows what a node waits for, and a problem of the witness") {
  Json status = pair_status();
  status["failover"]["waiting_for"] = "no data";
  status["witness"] = {{"problem", "etcd is down"}};
  CHECK(status_screen(status, {}, {}).find("health:      no data, etcd is down\n") !=
        std::string::npos);
}

TEST_CASE("status has the reason and the remedy of a blocked standby") {
  Json status = pair_status();
  status["failover"]["verdict"] = {
      {"state", "blocked"}, {"reason", "no cable"}, {"remedy", "Plug it in"}};
  const std::string text = status_screen(status, {}, {});
  CHECK(text.find("health:      the standby could not take over: no cable\n") != std::string::npos);
  CHECK(text.find("b cannot take over now") != std::string::npos);
  CHECK(text.find("what to do:  Plug it in\n") != std::string::npos);
}

TEST_CASE("a standby that is away is in the health") {
  Json status = pair_status();
  status["peer"]["connected"] = false;
  const std::string text = status_screen(status, {}, {});
  CHECK(text.find("health:      the other node is not connected\n") != std::string::npos);
}

TEST_CASE("status with many problems fits 80 columns and 24 lines") {
  std::vector<Json> problems;
  for (int i = 0; i < 50; ++i)
    problems.push_back({{"subject", "device-" + std::to_string(i)},
                        {"text", std::string(10, 'x') + " " + std::string(80, 'y') + " z."},
                        {"resolved", i == 0}});
  const std::string text = status_screen(pair_status(), problems, {80, false});
  CHECK(std::count(text.begin(), text.end(), '\n') <= 23);
  CHECK(text.find("health:      49 problems\n") != std::string::npos);
  CHECK(text.find("device-0:") == std::string::npos);
  CHECK(text.find("device-1:") != std::string::npos);
  CHECK(text.find(" more: 'tandemqctl problems'.") != std::string::npos);
}

TEST_CASE("the health counts the problems of clients separately") {
  const std::vector<Json> problems = {
      {{"subject", "b"}, {"text", "x"}},
      {{"subject", "plc"}, {"text", "x"}, {"of_client", true}, {"others", 4}}};
  CHECK(status_screen(pair_status(), problems, {}).find(" 1 problem, 5 client problems\n") !=
        std::string::npos);
}

TEST_CASE("the problems that are shown and those that are not add up to the health") {
  const std::vector<Json> problems = {{{"subject", "a"}, {"text", "x"}},
                                      {{"subject", "b"}, {"text", "x"}, {"others", 5}}};
  const std::string text = status_screen(pair_status(), problems, {80, false});
  CHECK(text.find("7 problems") != std::string::npos);
  CHECK(text.find("\n5 more: ") != std::string::npos);
}

TEST_CASE("health is good only with a fit standby and without an open problem") {
  const auto is_good = [](const Json& status, const std::vector<Json>& problems) {
    return status_screen(status, problems, {}).find("health:      good") != std::string::npos;
  };
  CHECK(is_good(pair_status(), {Json{{"subject", "a"}, {"resolved", true}}}));
  CHECK_FALSE(is_good(pair_status(), {Json{{"subject", "a"}, {"resolved", false}}}));
  for (const char* state : {"absent", "behind", "blocked"}) {
    Json status = pair_status();
    status["failover"]["verdict"]["state"] = state;
    CHECK_FALSE(is_good(status, {}));
  }
}
