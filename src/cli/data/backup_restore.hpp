// Runs `backup restore`. With --data-dir it restores only the store. Otherwise it restores this
// machine: it stops the broker, replaces the configuration and the store, and starts the services.
// It blocks the main thread.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

namespace tandemq {

// Restores the backup, and returns the record to print. If the store cannot be restored, the
// machine's configuration is put back.
Result<Json> restore_from_backup(const AdminClient& client, const Json& arguments, Instant now,
                                 const OnProgress& progress);

}  // namespace tandemq
