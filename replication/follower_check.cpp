#include "replication/follower_check.hpp"

#include <fmt/core.h>

namespace tandemq {

std::optional<FollowerRefusal> follower_refusal(const Hello& hello) {
  if (hello.is_primary)
    return FollowerRefusal{Refused::Why::superseded,
                           "your term is over: a newer one has begun here"};
  if (hello.feature_level < kFeatureLevel)
    return FollowerRefusal{
        Refused::Why::feature_level,
        fmt::format("this cluster is at feature level {}, yours is {}: upgrade that node",
                    kFeatureLevel, hello.feature_level)};
  return std::nullopt;
}

CatchUp catch_up_of(const Hello& hello, const TermHistory& terms, const Position& end,
                    Lsn first_lsn) {
  using Way = Welcome::Way;
  const Lsn fork = fork_of(terms, end, hello.history, hello.end);
  if (hello.wants_snapshot || fork + 1 < first_lsn) return {Way::snapshot, fork};
  if (fork == hello.end.lsn) return {Way::stream, fork + 1};
  // What the follower's tables hold cannot be undone, so it is not cut off.
  return {fork >= hello.tables_at ? Way::cut : Way::snapshot, fork};
}

}  // namespace tandemq
