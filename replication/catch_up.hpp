// catch_up: evaluates the Hello of a standby or follower for a primary. It decides whether that
// node may follow, and how it gets the records that it lacks. Pure values; any thread.
#pragma once

#include "replication/protocol.hpp"

#include <optional>
#include <string>

namespace tandemq {

struct HelloRefusal {
  Refused::Why why{};
  std::string text;  // A message for the log.
};
// Returns why the sender of `hello` cannot follow, or nothing if it can.
std::optional<HelloRefusal> hello_refusal(const Hello& hello);

// `method` and `lsn` are as in Welcome. Before a stream begins, compare the chains of both logs:
// only they prove that the logs are identical up to there.
struct CatchUp {
  Welcome::Method method{};
  Lsn lsn = 0;
};
// Chooses how the sender of `hello` catches up. Our log has the history `terms`, and holds the
// records from `first_lsn` to `end`.
CatchUp catch_up_of(const Hello& hello, const TermHistory& terms, const Position& end,
                    Lsn first_lsn);

}  // namespace tandemq
