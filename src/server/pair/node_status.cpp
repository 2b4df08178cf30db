#include "server/pair/node_status.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

template <class Value>
void put(Json& json, const char* key, const std::optional<Value>& value) {
  if (value) json[key] = *value;
}

void put(Json& json, const char* key, const std::optional<Milliseconds>& duration) {
  if (duration) json[key] = duration->count();
}

void put(Json& json, const char* key, const std::string& text) {
  if (!text.empty()) json[key] = text;
}

Json to_json(const SnapshotStatus& snapshot) {
  const SnapshotBegin& begin = snapshot.begin;
  const std::uint64_t total = std::max(begin.rows, snapshot.rows);
  const double seconds = to_seconds(snapshot.elapsed);
  const double rate = seconds > 0 ? static_cast<double>(snapshot.rows) / seconds : 0;
  const double share =
      total == 0 ? 1 : static_cast<double>(snapshot.rows) / static_cast<double>(total);
  Json json{{"rows", snapshot.rows},
            {"estimated_rows", begin.rows},
            {"bytes", static_cast<std::uint64_t>(share * static_cast<double>(begin.bytes))},
            {"estimated_bytes", begin.bytes},
            {"rows_per_s", static_cast<std::uint64_t>(rate)}};
  if (rate > 0) json["remaining_s"] = static_cast<double>(total - snapshot.rows) / rate;
  return json;
}

Json to_json(const PeerStatus& peer) {
  Json json{{"address", peer.address}, {"node", peer.node}, {"connected", peer.connected},
            {"role", peer.role},       {"lsn", peer.lsn},   {"in_sync", peer.in_sync}};
  put(json, "seen_ms_ago", peer.seen_ago);
  put(json, "version", peer.version);
  if (peer.version) json["clock_offset_ms"] = peer.clock_offset.count();
  put(json, "vip_assigned", peer.vip_assigned);
  if (!peer.different_settings.empty()) json["different_settings"] = peer.different_settings;
  put(json, "problem", peer.problem);
  return json;
}

Json to_json(const ReplicationStatus& replication) {
  Json json{{"mode", replication.mode}};
  if (replication.leading) {
    json["committed"] = replication.leading->committed;
    json["acknowledges"] = replication.leading->acknowledges;
  } else {
    json["outdated"] = replication.outdated;
  }
  json["phase"] = replication.phase;
  json["lag_records"] = replication.lag_records;
  if (replication.leading) {
    json["lag_bytes"] = replication.leading->lag_bytes;
    json["lag_ms"] = replication.leading->lag_time.count();
  }
  put(json, "resync", replication.resync);
  if (replication.full_sync) json["full_sync"] = to_json(*replication.full_sync);
  return json;
}

Json to_json(const FollowerStatus& follower) {
  Json json{{"node", follower.node},
            {"address", follower.address},
            {"connected", follower.connected},
            {"in_sync", follower.in_sync},
            {"lsn", follower.lsn},
            {"lag_records", follower.lag_records},
            {"lag_bytes", follower.lag_bytes},
            {"lag_ms", follower.lag_time.count()},
            {"seen_ms_ago", follower.seen_ago.count()}};
  put(json, "version", follower.version);
  if (follower.full_sync) json["full_sync"] = true;
  if (follower.full_sync) json["full_sync_rows"] = follower.full_sync_rows;
  if (follower.full_syncs != 0) json["full_syncs"] = follower.full_syncs;
  if (follower.promoted_in_term != 0) json["promoted_in_term"] = follower.promoted_in_term;
  return json;
}

Json to_json(const TickleStatus& tickle_acks) {
  const bool enabled = tickle_acks.reason.empty();
  Json json{{"enabled", enabled}};
  put(json, "reason", tickle_acks.reason);
  if (enabled) json["sent"] = tickle_acks.sent;
  put(json, "clients_known", tickle_acks.clients_known);
  return json;
}

Json to_json(const failover::Verdict& verdict) {
  Json json{{"serves", verdict.serves()},
            {"state", name_of(verdict.state)},
            {"may_switch", verdict.may_switch}};
  put(json, "reason", verdict.reason);
  put(json, "remedy", verdict.remedy);
  return json;
}

Json to_json(const FailoverStatus& failover) {
  Json json{{"role", failover.role},
            {"policy", failover.policy},
            {"since", failover.since_ms},
            {"event", failover.event},
            {"reason", failover.reason},
            {"if_peer_dies", failover.if_peer_dies},
            {"serves_if_peer_dies", failover.serves_if_peer_dies},
            {"takeover_ms", failover.takeover_time.count()},
            {"tickle_acks", to_json(failover.tickle_acks)}};
  if (failover.last_takeover)
    json["last_takeover"] = {{"at", failover.last_takeover->at_ms},
                             {"downtime_ms", failover.last_takeover->downtime.count()},
                             {"text", failover.last_takeover->text}};
  put(json, "waiting_for", failover.waiting_for);
  json["verdict"] = to_json(failover.verdict);
  put(json, "unreachable", failover.verdict.unreachable);
  if (failover.has_second_path) {
    Json& path = json["second_path"] = Json{{"reachable", failover.second_path_age.has_value()}};
    put(path, "seen_ms_ago", failover.second_path_age);
  }
  if (failover.gateway_reachable) {
    Json& gateway = json["gateway"] = Json{{"reachable", *failover.gateway_reachable}};
    put(gateway, "seen_ms_ago", failover.gateway_age);
  }
  json["client_network"] = failover.client_network;
  put(json, "client_ports", failover.client_ports);
  return json;
}

}  // namespace

Json to_json(const WitnessStatus& witness) {
  Json json{{"available", witness.available}, {"writable", witness.writable}};
  put(json, "address", witness.address);
  put(json, "age_ms", witness.age);
  put(json, "problem", witness.problem);
  if (!witness.record) return json;
  Json insync = Json::array();
  for (const WitnessMember& member : witness.record->insync) insync.push_back(member.node);
  json.update(Json{{"term", witness.record->term.counter},
                   {"primary", witness.record->primary},
                   {"insync", std::move(insync)},
                   {"released", witness.record->released}});
  return json;
}

Json to_json(const NodeStatus& status) {
  Json json{{"role", status.leads ? "primary" : "standby"},
            {"node", status.node},
            {"cluster", status.cluster},
            {"term", status.term},
            {"lsn", status.lsn},
            {"persistent_sessions", status.persistent_sessions}};
  if (!status.memory_pressure.empty()) json["memory"] = {{"pressure", status.memory_pressure}};
  put(json, "store_damage", status.store_damage);
  put(json, "scrubbed_ms_ago", status.scrubbed_ago);
  if (status.disk_stalled_for > 0ms) json["disk_stalled_ms"] = status.disk_stalled_for.count();
  if (!status.pair) return json;
  const PairStatus& pair = *status.pair;
  json["failover"] = to_json(pair.failover);
  if (!pair.vip_address.empty()) {
    Json& vip = json["vip"] = Json{{"address", pair.vip_address}};
    put(vip, "assigned", pair.vip_assigned);
    if (pair.vip_report.location != failover::VipReport::Location::unknown)
      vip["location"] = name_of(pair.vip_report.location);
    put(vip, "problem", pair.vip_report.problem);
  }
  if (pair.service) {
    Json& vip = json["vip"];
    vip["kubernetes_service"] = pair.service->name;
    put(vip, "selected_pod", pair.service->selected_pod);
    put(vip, "problem", pair.service->problem);
  }
  if (pair.relay) {
    Json& relay = json["relay"] = Json{{"connections", pair.relay->connections}};
    put(relay, "problem", pair.relay->problem);
  }
  if (pair.witness) json["witness"] = to_json(*pair.witness);
  if (!pair.unreachable_sites.empty()) json["unreachable_sites"] = pair.unreachable_sites;
  if (!pair.follower_listen.empty() && status.leads) {
    Json& followers = json["followers"] = Json::array();
    for (const FollowerStatus& one : pair.followers) followers.push_back(to_json(one));
  }
  if (pair.is_follower) json["other_site"] = {{"followed", !status.leads}};
  if (!pair.other_primary.empty()) json["other_site"]["other_primary"] = pair.other_primary;
  json["peer"] = to_json(pair.peer);
  json["replication"] = to_json(pair.replication);
  return json;
}

Json to_brief_json(const NodeStatus& status) {
  Json json = json_object(5);
  json["role"] = status.leads ? "primary" : "standby";
  json["node"] = status.node;
  json["term"] = status.term;
  if (!status.pair) return json;
  const PairStatus& pair = *status.pair;
  Json& failover = json["failover"] = json_object(5);
  failover["reason"] = pair.failover.reason;
  failover["takeover_ms"] = pair.failover.takeover_time.count();
  put(failover, "waiting_for", pair.failover.waiting_for);
  put(failover, "unreachable", pair.failover.verdict.unreachable);
  failover["verdict"] = to_json(pair.failover.verdict);
  Json& peer = json["peer"] = json_object(4);
  peer["address"] = pair.peer.address;
  peer["node"] = pair.peer.node;
  peer["connected"] = pair.peer.connected;
  peer["role"] = pair.peer.role;
  return json;
}

}  // namespace tandemq
