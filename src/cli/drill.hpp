// drill: what a drill has seen of a switchover there and back, and what that says: whether one may
// begin, how long clients were not served, whether all is as it was before, and what to do if it is
// not. Pure; cli/drill_command looks and moves.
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

// What a node says of the pair at one moment.
struct DrillSnapshot {
  std::string node;
  std::string peer;
  bool is_primary = false;
  bool in_sync = false;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;
  std::uint64_t peer_lsn = 0;
  std::uint64_t committed = 0;  // Of the one that leads, as far as this node knows.
  std::uint64_t persistent_sessions = 0;
  // Of `verify`; empty: it was not asked for.
  std::string digest;
  std::string peer_digest;
};
DrillSnapshot drill_snapshot_of(const Json& status);

// One move of the leadership.
struct DrillSwitchover {
  std::string to;
  std::uint64_t term = 0;
  std::uint64_t lsn = 0;  // The first record of the new term.
  Milliseconds took{};
  std::optional<Milliseconds> gap;  // None: no client was served any more.
  std::uint64_t probes = 0;
  std::uint64_t responses = 0;  // Of them.
  Milliseconds sync_time{};     // Until the pair was in sync again.
};

struct Drill {
  DrillSnapshot before;
  DrillSwitchover switchover;
  DrillSnapshot between;
  DrillSwitchover switchback;
  DrillSnapshot after;
  std::uint64_t truncated_records = 0;  // Records that this node has cut off its log meanwhile.
};

// Why no drill begins, with what this status says.
Result<void> check_drill_possible(const Json& status);

// The longest time without an answer, between the two. `response_times` in any order.
Milliseconds longest_gap(std::vector<Milliseconds> response_times, Milliseconds begin,
                         Milliseconds end);

// Acknowledged records that the new primary did not have.
std::uint64_t lost_records(const DrillSnapshot& before, const DrillSwitchover& move);

struct DrillVerdict {
  std::uint64_t rpo_records = 0;
  std::optional<Milliseconds> rto;    // The longer one of the two gaps.
  std::vector<std::string> problems;  // Sentences; none: all is as it was before.
};
DrillVerdict evaluate_drill(const Drill& drill);

// Which node leads now, and what to do, after a drill that failed. Without a status the node does
// not answer.
std::string drill_failure_advice(const std::string& began_as, const std::optional<Json>& status);

struct DrillTarget {
  std::string host;
  std::uint16_t port = 0;
  bool speaks_mqtt = true;  // False: TLS or so; that it accepts has to do.
};
// Where clients connect: `named` (HOST:PORT, separated by commas), else the virtual address, else
// the listener of this node and that of its peer, which is taken to have the same port.
Result<std::vector<DrillTarget>> drill_targets(const Config& config, const std::string& named);

// {step, what, value}
Json drill_row(const char* step, std::string item, Json value);
std::vector<Json> rows_of(const char* step, const DrillSnapshot& snapshot);
std::vector<Json> rows_of(const char* step, const DrillSnapshot& before,
                          const DrillSwitchover& move);
std::vector<Json> rows_of(const DrillVerdict& verdict);

}  // namespace tandemq
