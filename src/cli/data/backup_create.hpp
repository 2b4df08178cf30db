// Writes the store that a broker streams, and /etc/tandemq, to one backup file. Names from the
// broker are accepted only for files of the store, and none of them is opened. The functions block
// the main thread.
#pragma once

#include "base/time.hpp"
#include "cli/client.hpp"
#include "cli/output.hpp"

#include <string>

namespace tandemq {

// Checks the destination of a backup. Fails if it is in one of tandemq's own directories, such as
// /etc/tandemq or /var/lib/tandemq, which 'apt purge' deletes.
Result<void> check_backup_path(const std::string& path);

// Writes a backup to the standard output, which must not be a terminal. Unlike a file, the output
// is not read back; a restore verifies its checksums.
Result<void> stream_backup(const AdminClient& client, bool with_config, Instant now,
                           const OnProgress& progress);

// Writes a backup, and returns the record that `backup create` prints. The file has mode 0600, and
// gets its final name only after it has been synced and read back. `path` is absolute and must not
// exist.
Result<Json> create_backup_file(const AdminClient& client, const std::string& path,
                                bool with_config, Instant now, const OnProgress& progress);

}  // namespace tandemq
