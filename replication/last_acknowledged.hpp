// Finds out from a stored log whether a node has acknowledged anything in its latest terms; see
// failover/yielding.hpp. Reads the store; any thread.
#pragma once

#include "storage/journal/record.hpp"
#include "storage/store/store.hpp"

#include <cstdint>

namespace tandemq {

// Returns an LSN after which no record of the log acknowledges() anything. It goes back from `end`
// by whole terms, and only over those that `node` has led and that can be read.
Lsn last_acknowledged(const Store& store, const TermHistory& terms, Lsn end, std::uint64_t node);

}  // namespace tandemq
