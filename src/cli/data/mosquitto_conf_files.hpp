// mosquitto_conf_files: what the translation of a mosquitto.conf reads and writes: the files that
// it names, and copies of them that the broker can read. Called by main, its thread.
#pragma once

#include "cli/client.hpp"
#include "migrate/mosquitto/mosquitto_conf.hpp"

#include <string>

namespace tandemq {

// `out` is the new configuration file; empty: there is none.
MosquittoTarget mosquitto_target(const AdminClient& client, const std::string& out);

// Writes the configuration `text` to `out`, and the files that it names beside it: all or none. An
// `out` that exists is not overwritten. If the broker reads it and would not start with it, nothing
// is written.
Result<void> write_mosquitto_conf(const MosquittoConf& conf, const std::string& out,
                                  const std::string& text);

}  // namespace tandemq
