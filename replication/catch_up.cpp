#include "replication/catch_up.hpp"

#include "base/fmt.hpp"

namespace tandemq {

std::optional<HelloRefusal> hello_refusal(const Hello& hello) {
  if (hello.is_primary)
    return HelloRefusal{Refused::Why::superseded, "your term is over: a newer one has begun here"};
  if (hello.feature_level < kFeatureLevel)
    return HelloRefusal{
        Refused::Why::feature_level,
        fmt::format("this cluster is at feature level {}, yours is {}: upgrade that node",
                    kFeatureLevel, hello.feature_level)};
  return std::nullopt;
}

CatchUp catch_up_of(const Hello& hello, const TermHistory& terms, const Position& end,
                    Lsn first_lsn) {
  using Method = Welcome::Method;
  const Lsn fork = fork_of(terms, end, hello.history, hello.end);
  if (hello.wants_snapshot || fork + 1 < first_lsn) return {Method::snapshot, fork};
  if (fork == hello.end.lsn) return {Method::stream, fork + 1};
  // Records that are already in the other node's tables cannot be cut off, so it needs a snapshot.
  return {fork >= hello.tables_at ? Method::cut : Method::snapshot, fork};
}

}  // namespace tandemq
