// The file access for translating a mosquitto.conf: reads the files that it names, and writes
// copies that the broker can read. Used by the main thread.
#pragma once

#include "cli/client.hpp"
#include "migrate/mosquitto/mosquitto_conf.hpp"

#include <string>

namespace tandemq {

// Returns the description of this machine that the translation needs. `out` is the path of the new
// configuration file, or empty if none is written. `config` is the file of a stopped broker, or
// empty for the running or else the installed one.
MosquittoTarget mosquitto_target(const AdminClient& client, const std::string& out,
                                 const std::string& config);

// Writes the configuration `text` to `out`, together with the files that it names: all or none.
// Fails if `out` exists, or if the broker includes it and would no longer start.
Result<void> write_mosquitto_conf(const MosquittoConf& conf, const std::string& out,
                                  const std::string& text);

}  // namespace tandemq
