// Converts a mosquitto.sqlite3, the alternative store of Mosquitto 2.1, into importable lines.
// SQLite reads the database and its -wal file in place and changes neither. The messages are held
// in memory meanwhile. Blocking; any thread.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_db_lines.hpp"
#include "base/result.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Converts the mosquitto.sqlite3 at `path` into importable lines, and passes them to `sinks`.
// Returns notes for the operator on the data that were left out or may have changed. Fails if
// SQLite cannot open or query the file.
Result<std::vector<std::string>> read_mosquitto_sqlite(const std::string& path,
                                                       const MosquittoDbOptions& options,
                                                       const MosquittoSinks& sinks);

}  // namespace tandemq
