// yielding: when two histories meet without a witness, the one that has acknowledged nothing since
// they forked yields, whatever its term. Both nodes apply the rule to the same two Hellos.
// docs/internals/failover-rules.md gives the order of the steps, and failover/model/yield.pml
// checks it. Pure functions; any thread.
#pragma once

#include "replication/protocol.hpp"

#include <cstdint>

namespace tandemq::failover {

// Returns whether the node with the term number `node`, which `own` describes, must yield to
// `other`. That is so if it could win by its term, and only `other` has acknowledged anything since
// the fork. False if either Hello lacks `acknowledged`.
bool must_yield(const Hello& own, std::uint64_t node, const Hello& other);

// Returns whether a log with these `terms` has acknowledged anything in a term above `term`.
// `acknowledged` is as in Hello.
bool has_acknowledged_after(Term term, const TermHistory& terms, Lsn acknowledged);

}  // namespace tandemq::failover
