// backup_create: writes the store that a broker streams, and /etc/tandemq, to one file. Of the
// broker's names only those of the store enter the file, and none is opened.
// Called by main, its thread, which waits.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

#include <string>

namespace tandemq {

// Fails if removing the package would delete this path, or a backup would contain it.
Result<void> check_backup_path(const std::string& path);

// Returns the record of `backup create`. The file has mode 0600, and gets its name only when it is
// synced and has been read back. `path` is absolute and must not exist.
Result<Json> create_backup_file(const AdminClient& client, const std::string& path,
                                bool with_config, Instant now, const OnProgress& progress);

}  // namespace tandemq
