// The behaviour of Mosquitto that a mosquitto.conf does not spell out. Each default is either kept
// by a setting or reported in a note. Pure; any thread.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_settings.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace tandemq {

// Returns the values that keep Mosquitto's defaults, by key. A translated option overrides them.
std::map<std::string, std::string, std::less<>> mosquitto_default_settings(
    const MosquittoSettings& given);

// Adds a note for each default that applies to `given`, and that the node `current` will not keep.
void note_mosquitto_defaults(const MosquittoSettings& given, const Config& current,
                             std::vector<MosquittoNote>& notes);

}  // namespace tandemq
