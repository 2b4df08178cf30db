#include "cli/drill.hpp"

#include "base/fmt.hpp"
#include "base/text.hpp"
#include "cli/wanted_state.hpp"
#include "config/config.hpp"
#include "config/host_port.hpp"
#include "config/vip_addresses.hpp"

#include <algorithm>
#include <utility>

namespace tandemq {
namespace {

constexpr std::string_view kPlain = "mqtt";

// Returns the loopback address for a wildcard address, and otherwise `host`.
std::string reachable(const std::string& host) {
  if (host == "0.0.0.0") return "127.0.0.1";
  return host == "::" ? "::1" : host;
}

// Returns whether the listener accepts only proxies, or is a Unix socket.
bool is_closed_here(const ListenerConfig& listener) {
  return !listener.proxies.empty() || !listener.unix_path.empty();
}

// Ranks a listener as a probe target. It prefers one that remote clients use, and then plain MQTT,
// where a probe can wait for CONNACK.
int rank(const ListenerConfig& listener) {
  if (is_closed_here(listener)) return -1;
  return (is_loopback(listener.host) ? 0 : 2) + (listener.scheme == kPlain ? 1 : 0);
}

Result<std::vector<DrillTarget>> named_targets(const std::string& named) {
  std::vector<DrillTarget> targets;
  for (const std::string_view address : split(named, ',')) {
    auto one = parse_host_port(address);
    if (!one) return failure("--probe: " + one.error().text);
    targets.push_back({one->host, one->port, true});
  }
  return targets;
}

std::string missing_sessions(std::uint64_t before, std::uint64_t now, const std::string& where) {
  return fmt::format(
      "{} persistent sessions of {} were missing {}: unless their clients have ended them, they "
      "are lost.",
      before - now, before, where);
}

void evaluate_switchover(const DrillSnapshot& before, const DrillSwitchover& move,
                         std::vector<std::string>& out) {
  if (move.term <= before.term)
    out.push_back(fmt::format("{} became primary in term {}, which is not newer than {}.", move.to,
                              move.term, before.term));
  if (const std::uint64_t lost = lost_records(before, move); lost > 0)
    out.push_back(fmt::format("{} records of {} were missing when {} became primary.", lost,
                              before.node, move.to));
  if (!move.gap)
    out.push_back(fmt::format(
        "No client was served when {} became primary: is its listener, or the virtual address, "
        "reachable from here? --probe=HOST:PORT,HOST:PORT names the addresses that clients use.",
        move.to));
}

void evaluate_returns(const DrillSwitchover& move, std::vector<std::string>& out) {
  const DrillClients& clients = move.clients;
  if (!clients.before) {
    out.push_back(fmt::format("{} has not reported whether the clients returned to it.", move.to));
  } else if (clients.back != clients.before) {
    out.push_back(
        fmt::format("Not all clients returned when {} became primary. {} See 'tandemqctl events "
                    "--kind missing'.",
                    move.to, clients.text));
  }
}

}  // namespace

DrillClients drill_clients_of(const std::vector<Json>& events, std::uint64_t term) {
  DrillClients clients;
  for (const Json& row : events) {
    if (row.value("term", std::uint64_t{0}) != term) continue;
    if (!row.contains("clients_before")) {
      if (row.contains("downtime_ms")) clients.lacks_roster = true;
      continue;
    }
    clients = {row.value("clients_before", std::uint64_t{0}), std::nullopt,
               "The time limit ended the wait for them."};
    if (*clients.before > 0 && !row.contains("clients_back")) continue;
    clients.back = row.value("clients_back", std::uint64_t{0});
    clients.text = text_of(row, "text");
  }
  return clients;
}

DrillSnapshot drill_snapshot_of(const Json& status) {
  const Json peer = part_of(status, "peer");
  DrillSnapshot snapshot;
  snapshot.node = text_of(status, "node");
  snapshot.peer = text_of(peer, "node");
  snapshot.is_primary = text_of(status, "role") == "primary";
  snapshot.in_sync = peer.value("in_sync", false);
  snapshot.term = status.value("term", std::uint64_t{0});
  snapshot.lsn = status.value("lsn", std::uint64_t{0});
  snapshot.peer_lsn = peer.value("lsn", std::uint64_t{0});
  snapshot.committed = snapshot.is_primary
                           ? part_of(status, "replication").value("committed", snapshot.lsn)
                           : std::max(snapshot.lsn, snapshot.peer_lsn);
  snapshot.persistent_sessions = status.value("persistent_sessions", std::uint64_t{0});
  return snapshot;
}

Result<void> check_drill_possible(const Json& status, bool force) {
  const Json peer = part_of(status, "peer");
  const std::string name = text_of(peer, "node").empty() ? "the other node" : text_of(peer, "node");
  if (peer.empty()) return failure("This node has no peer: replication.peer is not set.");
  if (text_of(status, "role") != "primary")
    return failure("This node is a standby: run the drill on the primary, {}.", name);
  if (!peer.value("connected", false))
    return failure("No standby is connected, so no node could take over: see 'tandemqctl doctor'.");
  if (!peer.value("in_sync", false))
    return failure(
        "The standby {} is not in sync, so it could not take over: 'tandemqctl wait --in-sync' "
        "waits until it is.",
        name);
  if (has_blocked_port(status) && force) return {};  // The switchover refuses any other fault.
  if (has_blocked_port(status))
    return failure(
        "A client port seems to be blocked: see 'tandemqctl problems'. To run the drill "
        "regardless, add --force.");
  const Json verdict = part_of(part_of(status, "failover"), "verdict");
  if (text_of(verdict, "state") == "blocked")
    return failure("The standby {} could not take over: {}. {}.", name, text_of(verdict, "reason"),
                   text_of(verdict, "remedy"));
  return {};
}

Milliseconds longest_gap(std::vector<Milliseconds> response_times, Milliseconds begin,
                         Milliseconds end) {
  response_times.push_back(end);
  std::sort(response_times.begin(), response_times.end());
  Milliseconds longest{};
  Milliseconds last = begin;
  for (const Milliseconds at : response_times) {
    longest = std::max(longest, at - last);
    last = std::max(last, at);
  }
  return longest;
}

std::uint64_t lost_records(const DrillSnapshot& before, const DrillSwitchover& move) {
  return before.committed < move.lsn ? 0 : before.committed - move.lsn + 1;
}

DrillVerdict evaluate_drill(const Drill& drill) {
  DrillVerdict verdict;
  std::vector<std::string>& problems = verdict.problems;
  evaluate_switchover(drill.before, drill.switchover, problems);
  evaluate_switchover(drill.between, drill.switchback, problems);
  // A peer of an earlier version sends neither a report nor a roster. The lack of only one is a
  // fault.
  const DrillClients& at_peer = drill.switchover.clients;
  if (!at_peer.before && !at_peer.lacks_roster && drill.switchback.clients.lacks_roster) {
    verdict.unchecked = fmt::format(
        "Whether all clients returned: {} does not report its clients, so it probably runs an "
        "earlier version.",
        drill.switchover.to);
  } else {
    evaluate_returns(drill.switchover, problems);
    evaluate_returns(drill.switchback, problems);
  }
  verdict.rpo_records = lost_records(drill.before, drill.switchover) +
                        lost_records(drill.between, drill.switchback) + drill.truncated_records;
  if (drill.switchover.gap && drill.switchback.gap)
    verdict.rto = std::max(*drill.switchover.gap, *drill.switchback.gap);
  if (drill.truncated_records > 0)
    problems.push_back(
        fmt::format("{} records were cut off a log: see 'tandemqctl diverged list --all'.",
                    drill.truncated_records));
  const std::uint64_t sessions = drill.before.persistent_sessions;
  if (drill.between.persistent_sessions < sessions)
    problems.push_back(
        missing_sessions(sessions, drill.between.persistent_sessions, "after the switchover"));
  if (drill.after.persistent_sessions < sessions)
    problems.push_back(missing_sessions(sessions, drill.after.persistent_sessions, "at the end"));
  if (!drill.after.is_primary || drill.after.node != drill.before.node)
    problems.push_back(fmt::format("The node {} is not the primary again.", drill.before.node));
  if (!drill.after.in_sync) problems.emplace_back("The pair is not in sync again.");
  for (const auto& [snapshot, when] :
       {std::pair(&drill.before, "before the drill"), std::pair(&drill.after, "after the drill")})
    if (snapshot->digest.empty() || snapshot->digest != snapshot->peer_digest)
      problems.push_back(fmt::format("The digests of the two nodes differed {}.", when));
  return verdict;
}

std::string drill_failure_advice(const std::string& began_as, const std::optional<Json>& status) {
  if (!status)
    return "This node does not respond. 'tandemqctl status' on the other one says whether it is "
           "the primary; if it is, clients are served.";
  const DrillSnapshot snapshot = drill_snapshot_of(*status);
  const bool other_leads = text_of(part_of(*status, "peer"), "role") == "primary";
  if (snapshot.is_primary)
    return fmt::format("The node {} is the primary now{}, and serves the clients; {}",
                       snapshot.node, snapshot.node == began_as ? ", as before" : "",
                       snapshot.in_sync
                           ? "its standby is in sync."
                           : "its standby is not in sync yet: 'tandemqctl wait --in-sync'.");
  if (other_leads)
    return fmt::format(
        "The node {} is the primary now and serves the clients; {}{} To make it the primary again: "
        "'tandemqctl wait --in-sync --timeout=10m && tandemqctl switchover' on either node.",
        snapshot.peer, snapshot.node, snapshot.in_sync ? " is in sync." : " is not in sync yet.");
  return "This node is not the primary, and does not see the other node as primary: ask "
         "'tandemqctl status' on both. If neither becomes primary within a minute, 'tandemqctl "
         "promote' on the one with the higher log position.";
}

Result<std::vector<DrillTarget>> drill_targets(const Config& config, const std::string& named) {
  if (!named.empty()) return named_targets(named);
  const std::string missing = "--probe=HOST:PORT names the address that clients use.";
  if (config.listeners.empty()) return failure("No listener is known here: " + missing);
  const auto listener = std::ranges::max_element(config.listeners, {}, rank);
  if (is_closed_here(*listener)) return failure("No listener can be tried from here: " + missing);
  if (listener->port == 0) return failure("The listener has no fixed port: " + missing);
  const bool plain = listener->scheme == kPlain;
  if (const std::string& service = config.failover.vip_kubernetes_service; !service.empty())
    return std::vector<DrillTarget>{{service, listener->port, plain}};
  const std::vector<std::string> vips = vip_addresses(config.failover.vip_address);
  // A floating address may be on this machine whichever node leads.
  if (!vips.empty() && !has_floating_address(config.failover))
    return std::vector<DrillTarget>{{without_prefix(vips.front()), listener->port, plain}};
  const auto peer = parse_host_port(config.replication.peer);
  if (!peer) return failure(peer.error().text);
  std::vector<DrillTarget> targets{{reachable(listener->host), listener->port, plain}};
  if (peer->host != targets.front().host) targets.push_back({peer->host, listener->port, plain});
  return targets;
}

Json drill_row(const char* step, std::string item, Json value) {
  return {{"step", step}, {"item", std::move(item)}, {"value", std::move(value)}};
}

std::vector<Json> rows_of(const char* step, const DrillSnapshot& snapshot) {
  std::vector<Json> rows = {
      drill_row(step, "primary", snapshot.is_primary ? snapshot.node : snapshot.peer),
      drill_row(step, "term", snapshot.term),
      drill_row(step, "log position of " + snapshot.node, snapshot.lsn),
      drill_row(step, "log position of " + snapshot.peer, snapshot.peer_lsn),
      drill_row(step, "persistent sessions of " + snapshot.node, snapshot.persistent_sessions)};
  if (snapshot.digest.empty()) return rows;
  rows.push_back(drill_row(step, "digest of " + snapshot.node, snapshot.digest));
  rows.push_back(drill_row(step, "digest of " + snapshot.peer, snapshot.peer_digest));
  return rows;
}

std::vector<Json> rows_of(const char* step, const DrillSnapshot& before,
                          const DrillSwitchover& move) {
  return {
      drill_row(step, "primary", move.to),
      drill_row(step, "term", move.term),
      drill_row(step, "its first record", move.lsn),
      drill_row(step, "records lost", lost_records(before, move)),
      drill_row(step, "move, ms", move.took.count()),
      drill_row(step, "time without service, ms", move.gap ? Json(move.gap->count()) : Json()),
      drill_row(step, "clients before", move.clients.before ? Json(*move.clients.before) : Json()),
      drill_row(step, "- back", move.clients.back ? Json(*move.clients.back) : Json()),
      drill_row(step, "probes", move.probes),
      drill_row(step, "- responses", move.responses),
      drill_row(step, "in sync again after, ms", move.sync_time.count())};
}

std::vector<Json> rows_of(const DrillVerdict& verdict) {
  constexpr const char* kStep = "result";
  std::vector<Json> rows = {
      drill_row(kStep, "RPO, records", verdict.rpo_records),
      drill_row(kStep, "RTO, ms", verdict.rto ? Json(verdict.rto->count()) : Json()),
      drill_row(kStep, "as before", verdict.problems.empty())};
  if (!verdict.unchecked.empty())
    rows.push_back(drill_row(kStep, "not checked", verdict.unchecked));
  for (const std::string& problem : verdict.problems)
    rows.push_back(drill_row(kStep, "problem", problem));
  return rows;
}

}  // namespace tandemq
