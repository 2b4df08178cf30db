// follower_check: what a primary makes of the Hello of a standby, or of a follower at another site:
// why it cannot follow, or how it gets what it lacks. Pure values; any thread.
#pragma once

#include "replication/protocol.hpp"

#include <optional>
#include <string>

namespace tandemq {

struct HelloRefusal {
  Refused::Why why{};
  std::string text;  // A sentence for the log.
};
// None: it can.
std::optional<HelloRefusal> hello_refusal(const Hello& hello);

// `way` and `lsn` as in Welcome. Before a stream begins, compare the chains of both logs: only they
// show that the logs are the same up to there.
struct CatchUp {
  Welcome::Method method{};
  Lsn lsn = 0;
};
// Our log ends at `end`; its first record that is not deleted yet is `first_lsn`.
CatchUp catch_up_of(const Hello& hello, const TermHistory& terms, const Position& end,
                    Lsn first_lsn);

}  // namespace tandemq
