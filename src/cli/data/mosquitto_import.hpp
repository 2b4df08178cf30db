// Imports a Mosquitto database into a running broker, or into the store of a stopped one. It blocks
// the main thread.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_db_lines.hpp"
#include "cli/client.hpp"
#include "cli/command_line.hpp"

#include <string>

namespace tandemq {

// Imports the database at `path`, and returns the exit status. Sets info.written_at from the file's
// modification time.
int import_mosquitto_db(const AdminClient& client, const Request& request, const std::string& path,
                        MosquittoDbOptions info);

}  // namespace tandemq
