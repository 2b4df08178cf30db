// merge_rows: combines several streams into one, because a browser opens only six connections to a
// server. Each stream runs on a thread of its own, so one that waits for a dead primary does not
// delay the others. Used on one worker thread of a server.
#pragma once

#include "admin/commands/command_handlers.hpp"

#include <functional>
#include <vector>

namespace tandemq {

using OpenRows = std::function<Result<RowSource>()>;

// Returns a source of the rows {"stream": INDEX, "rows": [...]}, which ends when all streams have.
// An empty list says that the stream is open. A stream's last row also has "ended": true, and its
// list ends with {"error": TEXT} after a failure. A stream waits until its rows have been taken.
// Destroying the source waits for the threads.
RowSource merge_rows(std::vector<OpenRows> streams);

}  // namespace tandemq
