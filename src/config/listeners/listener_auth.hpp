// Determines which users and access rules apply on a listener: its own (?auth.password_file=...) or
// the node's. Pure functions; any thread.
#pragma once

#include "config/auth_config.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct Config;
struct ListenerConfig;

// Returns the node's AuthConfig with the listener's overrides applied.
AuthConfig auth_of(const Config& config, const ListenerConfig& listener);

// Returns the paths of the password files that the listeners use, without duplicates.
std::vector<std::string> password_files(const Config& config);

}  // namespace tandemq
