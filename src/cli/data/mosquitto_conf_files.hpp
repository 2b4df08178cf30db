// The file access for translating a mosquitto.conf: reads the files that it names, and writes
// copies that the broker can read. Used by the main thread.
#pragma once

#include "cli/client.hpp"
#include "migrate/mosquitto/mosquitto_conf.hpp"

#include <string>
#include <vector>

namespace tandemq {

// Returns the description of this machine that the translation needs. `out` is the path of the new
// configuration file, or empty if none is written. `config` is the file of a stopped broker, or
// empty for the running or else the installed one.
MosquittoTarget mosquitto_target(const AdminClient& client, const std::string& out,
                                 const std::string& config);

// Writes the configuration `text` to `out`, together with the files that it names: all or none.
// After an earlier import, changes only the files whose translation differs from the last one, so
// edits to the others are kept. Returns the paths of the files that were replaced or removed. Fails
// if such a file was edited, or if the broker includes `out` and would no longer start.
// `source` is the text for a node with default settings, so it changes only if Mosquitto's do.
Result<std::vector<std::string>> write_mosquitto_conf(const MosquittoConf& conf,
                                                      const std::string& out,
                                                      const std::string& text,
                                                      const std::string& source);

}  // namespace tandemq
