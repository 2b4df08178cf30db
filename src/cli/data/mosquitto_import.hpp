// mosquitto_import: the database of a Mosquitto goes to a running broker, or to the store of one
// that does not run. Called by main, its thread, which waits.
#pragma once

#include "cli/client.hpp"
#include "cli/command_line.hpp"
#include "migrate/mosquitto/mosquitto_db_lines.hpp"

#include <string>

namespace tandemq {

// Returns the exit status. Of `about` it finds written_at itself.
int import_mosquitto_db(const AdminClient& client, const Request& request, const std::string& path,
                        MosquittoDbOptions info);

}  // namespace tandemq
