// Scripts and dashboards read these keys.
#include "server/pair/node_status.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace tandemq;

namespace {

std::string keys_of(const Json& object) {
  std::string keys;
  for (const auto& [key, value] : object.items()) keys += (keys.empty() ? "" : " ") + key;
  return keys;
}

NodeStatus with_pair() {
  NodeStatus status;
  status.pair.emplace();
  return status;
}

}  // namespace

TEST_CASE("a node without a peer shows its role, its term and its memory") {
  NodeStatus status;
  status.leads = true;
  status.term = 2;
  status.memory_pressure = "none";
  const Json json = to_json(status);
  CHECK(keys_of(json) == "role node cluster term lsn persistent_sessions memory");
  CHECK(json["role"] == "primary");
  CHECK(json["memory"]["pressure"] == "none");
}

TEST_CASE("what is not known of a pair has no key") {
  const Json json = to_json(with_pair());
  CHECK(json["role"] == "standby");
  CHECK(keys_of(json) ==
        "role node cluster term lsn persistent_sessions failover peer replication");
  CHECK(keys_of(json["peer"]) == "address node connected role lsn in_sync");
  CHECK(keys_of(json["replication"]) == "mode outdated phase lag_records");
  CHECK(keys_of(json["failover"]) ==
        "role policy since event reason if_peer_dies serves_if_peer_dies takeover_ms tickle_acks "
        "verdict client_network");
}

TEST_CASE("all that is known of a pair has its key") {
  NodeStatus status = with_pair();
  PairStatus& pair = *status.pair;
  pair.peer.seen_ago = 20ms;
  pair.peer.version = "1.0";
  pair.peer.vip_assigned = true;
  pair.peer.different_settings = {"limits.max_connections"};
  pair.peer.problem = "it cannot be reached";
  pair.replication.leading = {7, "alone", 250, 1'250ms};
  pair.replication.full_sync = {{}, 10, 1s};
  pair.failover.waiting_for = "start the other node";
  pair.failover.verdict = {failover::Verdict::State::blocked, "why", "what", false, "no address"};
  pair.failover.has_second_path = true;
  pair.failover.second_path_age = 40ms;
  pair.failover.gateway_reachable = true;
  pair.failover.gateway_age = 60ms;
  pair.vip_address = "192.0.2.10";
  pair.vip_assigned = false;
  pair.witness.emplace().age = 250ms;
  pair.witness->record.emplace().insync = {{"a", 1, ""}, {"b", 2, ""}};
  const Json json = to_json(status);
  CHECK(keys_of(json) ==
        "role node cluster term lsn persistent_sessions failover vip witness peer replication");
  CHECK(keys_of(json["peer"]) ==
        "address node connected role lsn in_sync seen_ms_ago version clock_offset_ms vip_assigned "
        "different_settings problem");
  CHECK(keys_of(json["replication"]) ==
        "mode committed acknowledges phase lag_records lag_bytes lag_ms full_sync");
  CHECK(json["replication"]["full_sync"]["rows_per_s"] == 10);
  CHECK(keys_of(json["failover"])
            .ends_with(
                "tickle_acks waiting_for verdict unreachable second_path gateway client_network"));
  CHECK(json["failover"]["second_path"]["seen_ms_ago"] == 40);
  CHECK(json["failover"]["gateway"]["seen_ms_ago"] == 60);
  CHECK(keys_of(json["failover"]["verdict"]) == "serves state may_switch reason remedy");
  CHECK(json["vip"]["assigned"] == false);
  CHECK(keys_of(json["witness"]) == "available writable age_ms term primary insync released");
  CHECK(json["witness"]["insync"] == Json{"a", "b"});
}
