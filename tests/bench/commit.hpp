// The commit scenario: PUBACK of one message at a time that has to be on the disk, for a session
// that is away, beside the fdatasync of a file on the same disk (--dir), in turns.
#pragma once

#include "base/result.hpp"
#include "tests/bench/settings.hpp"
#include "tests/bench/stats.hpp"

namespace tandemq {

Result<CommitStats> run_commit(const Settings& settings);

}  // namespace tandemq
