// backup_restore: `backup restore`. With --data-dir it restores only the store. Without, it
// restores this machine: it stops the broker, replaces configuration and store, and starts the
// services. Called by main, its thread, which waits.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

namespace tandemq {

// Returns the record of the command. If the store cannot be restored, the machine stays as it was.
Result<Json> restore_from_backup(const AdminClient& client, const Json& arguments, Instant now,
                                 const OnProgress& progress);

}  // namespace tandemq
