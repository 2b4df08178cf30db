// A listener of Mosquitto as URLs of ours, with its certificates, limits, users and rules. Pure,
// but for what MosquittoFiles reads.
#pragma once

#include "migrate/mosquitto/mosquitto_access.hpp"
#include "migrate/mosquitto/mosquitto_settings.hpp"

#include <string>
#include <utility>
#include <vector>

namespace tandemq {

struct TranslatedListener {
  std::vector<std::string> urls;  // One an address, without the parameters.
  std::vector<std::pair<std::string, std::string>> parameters;  // Not yet encoded.
  MosquittoAccess access;                                       // Not yet among the parameters.
};

// The error says why it is left out, and what to do.
Result<TranslatedListener> translate_listener(const MosquittoSettings& settings,
                                              const MosquittoListener& listener,
                                              MosquittoFiles& files);

}  // namespace tandemq
