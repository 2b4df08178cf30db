// The logic of `tandemqctl drill`, which switches over to the standby and back: whether a drill may
// start, how long clients were not served, and whether anything was lost. Pure; drill_command.cpp
// talks to the broker.
#pragma once

#include "base/json.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace tandemq {

struct Config;

// The state of the pair at one moment, as this node reports it.
struct DrillSnapshot {
  std::string node;
  std::string peer;
  bool is_primary = false;
  bool in_sync = false;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;
  std::uint64_t peer_lsn = 0;
  std::uint64_t committed = 0;  // The primary's committed position, as far as this node knows.
  std::uint64_t persistent_sessions = 0;
  // The digests from `verify`; empty if it was not run.
  std::string digest;
  std::string peer_digest;
};
DrillSnapshot drill_snapshot_of(const Json& status);

// The new primary's report on the clients, from its `events` of the kind outage.
struct DrillClients {
  std::optional<std::uint64_t> before{};  // Empty if there is no report.
  std::optional<std::uint64_t> back{};    // Empty while the primary still waits for clients.
  std::string text{};
  bool lacks_roster = false;  // Whether the report says that the clients are not known.
};
DrillClients drill_clients_of(const std::vector<Json>& events, std::uint64_t term);

// The measurements of one switchover.
struct DrillSwitchover {
  std::string to;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;  // The first record of the new term.
  Milliseconds took{};
  // The longest time without service; nullopt if service did not resume.
  std::optional<Milliseconds> gap;
  std::uint64_t probes = 0;
  std::uint64_t responses = 0;  // The number of probes that got a response.
  Milliseconds sync_time{};     // The time until the pair was in sync again.
  DrillClients clients{};
};

struct Drill {
  DrillSnapshot before;
  DrillSwitchover switchover;
  DrillSnapshot between;
  DrillSwitchover switchback;
  DrillSnapshot after;
  std::uint64_t truncated_records = 0;  // The records cut off this node's log during the drill.
};

// Fails, with the reason, unless `status` is that of a primary whose standby can take over.
// With `force`, a blocked client port is no obstacle.
Result<void> check_drill_possible(const Json& status, bool force = false);

// Returns the longest interval between `begin` and `end` without a response. `response_times` may
// be in any order.
Milliseconds longest_gap(std::vector<Milliseconds> response_times, Milliseconds begin,
                         Milliseconds end);

// Returns the number of committed records that the new primary lacked.
std::uint64_t lost_records(const DrillSnapshot& before, const DrillSwitchover& move);

struct DrillVerdict {
  std::uint64_t rpo_records = 0;
  std::optional<Milliseconds> rto;    // The longer of the two gaps; nullopt if either is unknown.
  std::vector<std::string> problems;  // A message for each problem; empty if the drill passed.
  std::string unchecked{};            // The check that was impossible and the reason, or "".
};
DrillVerdict evaluate_drill(const Drill& drill);

// Returns a message that says which node is the primary after a failed drill, and what to do.
// `began_as` is the former primary. `status` is nullopt if this node does not respond.
std::string drill_failure_advice(const std::string& began_as, const std::optional<Json>& status);

struct DrillTarget {
  std::string host;
  std::uint16_t port = 0;
  bool speaks_mqtt = true;  // False for TLS or WebSocket, where the probe only connects.
};
// Returns the addresses to probe: `named` (HOST:PORT, separated by commas), or else the virtual IP,
// or else this node's listener and the same port on the peer. Fails if no listener can be probed.
Result<std::vector<DrillTarget>> drill_targets(const Config& config, const std::string& named);

// Returns one row of the drill's report, with the keys step, item and value. rows_of() returns
// several such rows.
Json drill_row(const char* step, std::string item, Json value);
std::vector<Json> rows_of(const char* step, const DrillSnapshot& snapshot);
std::vector<Json> rows_of(const char* step, const DrillSnapshot& before,
                          const DrillSwitchover& move);
std::vector<Json> rows_of(const DrillVerdict& verdict);

}  // namespace tandemq
