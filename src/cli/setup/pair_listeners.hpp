// Chooses the listeners of a new pair and of its followers, as lines for 50-pair.conf. Pure.
#pragma once

#include "config/config.hpp"

#include <cstdint>
#include <string>

namespace tandemq {

inline constexpr std::uint16_t kMqttPort = 1883;
inline constexpr std::uint16_t kMqttTlsPort = 8883;

// Returns the listeners that `config` lacks for clients that connect to `address`. In a new pair,
// each wildcard listener of the other address family gets a twin with the same parameters.
std::string missing_listeners(const Config& config, const std::string& address);
// Returns the first node's listeners on wildcard addresses. Its other addresses do not exist at
// another site, so if it has only such listeners, they are moved to a wildcard address.
std::string follower_listeners(const Config& config);

}  // namespace tandemq
