// A mosquitto.db, the store of Mosquitto 1.6 to 2.1, formats 5 and 6, as lines that can be
// imported. Pure: takes the contents of the file.
#pragma once

#include "base/result.hpp"
#include "migrate/mosquitto/mosquitto_db_lines.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns sentences: what was left out, and what such a file never holds.
Result<std::vector<std::string>> read_mosquitto_db(ByteView database,
                                                   const MosquittoDbOptions& options,
                                                   const MosquittoSinks& sinks);

}  // namespace tandemq
