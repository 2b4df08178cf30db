// listener_auth: which users and rules hold on a listener: its own (?auth.password_file=...), or
// those of the node. Pure.
#pragma once

#include "config/auth_config.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct Config;
struct ListenerConfig;

// The node's AuthConfig with the values of the listener in their place.
AuthConfig auth_of(const Config& config, const ListenerConfig& listener);

// The password files of all listeners, each once.
std::vector<std::string> password_files(const Config& config);

}  // namespace tandemq
