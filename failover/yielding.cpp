#include "failover/yielding.hpp"

#include <algorithm>

namespace tandemq::failover {

// A node that led with its standby already lets a longer log go first; see PeerKnowledge::yields.
bool must_yield(const Hello& own, std::uint64_t node, const Hello& other) {
  // The winner may die between recording its new term and writing the first record. The node that
  // has yielded then still has the newer log, so it must yield again, or neither could lead.
  const bool yields_again = own.outdated && other.end.term < own.end.term;
  const bool could_win = own.term_seen.node == node && !own.led_paired &&
                         (!(own.term_seen < other.term_seen) || yields_again);
  if (!could_win || !own.acknowledged || !other.acknowledged) return false;
  const Lsn fork = fork_of(own.history, own.end, other.history, other.end);
  return *own.acknowledged <= fork && fork < *other.acknowledged;
}

bool has_acknowledged_after(Term term, const TermHistory& terms, Lsn acknowledged) {
  return std::ranges::any_of(terms, [&](const TermBegin& later) {
    return term < later.term && later.first <= acknowledged;
  });
}

}  // namespace tandemq::failover
