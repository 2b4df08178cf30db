// The `connection` blocks of a mosquitto.conf as a file for bridge.file. Pure, but for what
// MosquittoTarget reads.
#pragma once

#include "migrate/mosquitto/mosquitto_access.hpp"
#include "migrate/mosquitto/mosquitto_settings.hpp"

#include <map>
#include <string>

namespace tandemq {

struct MosquittoBridges {
  std::string text;  // Empty: there are none that can come over.
  // What waits for them is in these sessions of the database; the names of the bridges.
  std::map<std::string, std::string, std::less<>> sessions;
};

// `host`: the name of the machine, which Mosquitto puts into client ids.
MosquittoBridges translate_bridges(const MosquittoSettings& settings, const std::string& host,
                                   MosquittoFiles& files);

}  // namespace tandemq
