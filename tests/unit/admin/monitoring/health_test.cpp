#include "admin/monitoring/health.hpp"

#include <string>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

NodeStatus standby(std::string_view phase, bool in_sync, const std::string& blocker = "") {
  NodeStatus status;
  PairStatus& pair = status.pair.emplace();
  pair.replication.phase = phase;
  pair.failover.verdict = failover::verdict_of(
      {false, phase == "following", in_sync, FailoverPolicy::manual, {blocker}, {}});
  return status;
}

NodeStatus alone() {
  NodeStatus status;
  status.leads = true;
  return status;
}

NodeStatus primary(bool connected, bool in_sync) {
  NodeStatus status = alone();
  PairStatus& pair = status.pair.emplace();
  pair.failover.verdict =
      failover::verdict_of({true, connected, in_sync, FailoverPolicy::heartbeat, {}, {}});
  return status;
}

}  // namespace

TEST_CASE("a node whose disk is stalled is live, but neither ready nor the primary") {
  for (NodeStatus status : {alone(), primary(true, true), standby("following", true)}) {
    status.disk_stalled_for = 2'000ms;
    const HealthReport health = health_of(status, false);
    CHECK(health.live);
    CHECK_FALSE(health.ready);
    CHECK_FALSE(health.primary);
  }
}

TEST_CASE("no node is ready while two sites lead, but a primary keeps its clients") {
  for (NodeStatus status : {primary(true, true), standby("following", true)}) {
    status.pair->other_primary = "far";
    const HealthReport health = health_of(status, false);
    CHECK_FALSE(health.ready);
    CHECK(health.primary == status.leads);
    CHECK(health.reason.starts_with("Two sites have a primary"));
  }
}

TEST_CASE("a standby with a relay is ready only if it could take over and the relay works") {
  NodeStatus status = standby("following", true);
  status.pair->relay.emplace();
  CHECK(health_of(status, false).ready);
  status.pair->relay->problem = "the port is in use";
  CHECK_FALSE(health_of(status, false).ready);
  CHECK(health_of(status, false).reason.ends_with("to the primary: the port is in use."));
  NodeStatus behind = standby("following", false);
  behind.pair->relay.emplace();
  CHECK_FALSE(health_of(behind, false).ready);
}

TEST_CASE("a node that leads is ready, with its standby or without") {
  for (const NodeStatus& status : {alone(), primary(false, false), primary(true, true)}) {
    const HealthReport health = health_of(status, false);
    CHECK(health.live);
    CHECK(health.ready);
    CHECK(health.primary);
    CHECK(health.role == "primary");
  }
  CHECK(health_of(alone(), false).reason == "This node serves the clients; it has no peer.");
  CHECK(health_of(primary(true, true), false).reason ==
        "This node serves the clients; its standby is in sync.");
  CHECK(health_of(primary(true, false), false)
            .reason.starts_with("This node serves the clients; its standby could not take over: it "
                                "is not in sync yet."));
  CHECK(health_of(primary(false, false), false)
            .reason.starts_with("This node serves the clients; its standby could not take over: it "
                                "is not connected."));
}

TEST_CASE("a primary that is short of memory is ready, and says so") {
  NodeStatus status = primary(true, true);
  status.memory_pressure = "none";
  CHECK(health_of(status, false).reason == "This node serves the clients; its standby is in sync.");
  status.memory_pressure = "publishers";
  CHECK(health_of(status, false).ready);
  CHECK(health_of(status, false).reason ==
        "This node serves the clients; its standby is in sync. Memory is short: the broker does "
        "not read from the clients that publish most.");
  status.memory_pressure = "connections";
  CHECK(health_of(status, false).reason.ends_with("Memory is short: new clients are refused."));
}

TEST_CASE("a standby is ready when it follows and is in sync, and never primary") {
  struct Row {
    NodeStatus status;
    bool ready;
    const char* reason;
  };
  const Row rows[] = {
      {standby("following", true), true, "This node is the standby and is in sync."},
      {standby("following", false), false, "This node could not take over: it is not in sync yet."},
      {standby("no connection", true), false,
       "This node could not take over: it has no connection"},
      {standby("no primary", true), false,
       "Neither node is the primary: see 'tandemqctl status' on both."},
      {standby("following", true, "port 1883 is in use. Free it"), false,
       "This node could not take over: port 1883 is in use. Free it."}};
  for (const Row& row : rows) {
    const HealthReport health = health_of(row.status, false);
    CHECK(health.live);
    CHECK(health.ready == row.ready);
    CHECK_FALSE(health.primary);
    CHECK(health.role == "standby");
    CHECK(health.reason.starts_with(row.reason));
  }
}

TEST_CASE("a node that stops is alive and nothing else") {
  for (const NodeStatus& status : {primary(true, true), standby("following", true)}) {
    const HealthReport health = health_of(status, true);
    CHECK(health.live);
    CHECK_FALSE(health.ready);
    CHECK_FALSE(health.primary);
    CHECK(health.reason == "This node is stopping.");
  }
}

TEST_CASE("a core that does not answer is not alive") {
  const HealthReport health = health_of(failure("The broker does not respond."), false);
  CHECK_FALSE(health.live);
  CHECK_FALSE(health.ready);
  CHECK_FALSE(health.primary);
  CHECK(health.role == "unknown");
  CHECK(health.reason == "The broker does not respond.");
}

TEST_CASE("a primary is not ready until its Service is confirmed, whatever the API does then") {
  NodeStatus status = primary(true, true);
  status.pair->service = ServiceStatus{"mq", "mq-1", false, "it selects mq-1"};
  CHECK_FALSE(health_of(status, false).ready);
  CHECK(health_of(status, false).primary);
  CHECK(health_of(status, false).reason.ends_with("it selects mq-1."));
  status.pair->service = ServiceStatus{"mq", "mq-0", true, "no response in time"};
  CHECK(health_of(status, false).ready);
}

TEST_CASE("a standby stays ready while only the Kubernetes API is away, and says so") {
  NodeStatus status = standby("following", true, "the witness does not respond. Look");
  CHECK_FALSE(health_of(status, false).ready);
  status.pair->blocked_only_by_api = true;
  CHECK(health_of(status, false).ready);
  CHECK(health_of(status, false).reason.ends_with("while the Kubernetes API is away."));
}

}  // namespace tandemq
