// term_history: finds where two logs diverge, from their TermHistory (which term began at which
// record). Two logs that share a term are identical up to the earlier of their two ends of that
// term. Kafka's leader epochs and Raft's log matching use the same argument. Pure; any thread.
#pragma once

#include "storage/journal/record.hpp"

namespace tandemq {

// Returns the last record that both logs share according to their terms, or 0 if there is none. A
// log without a history counts as a single term, that of its end.
Lsn fork_of(const TermHistory& ours, const Position& our_end, const TermHistory& theirs,
            const Position& their_end);

}  // namespace tandemq
