// Converts a mosquitto.db, the database of Mosquitto 1.6 to 2.1 (formats 5 and 6), into importable
// lines. A pure function of the file's content; any thread.
#pragma once

#include "base/result.hpp"
#include "migrate/mosquitto/mosquitto_db_lines.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Converts the content of a mosquitto.db into importable lines, and passes them to `sinks`. Returns
// notes for the operator on the data that were left out, or that such a file never holds. Fails if
// the file is not a mosquitto.db of a supported format.
Result<std::vector<std::string>> read_mosquitto_db(ByteView database,
                                                   const MosquittoDbOptions& options,
                                                   const MosquittoSinks& sinks);

}  // namespace tandemq
