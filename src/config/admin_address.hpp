// Parses the admin.http setting: HOST:PORT, or https://HOST:PORT?cert=FILE&key=FILE with the TLS
// parameters of a listener. Pure functions that open no file; any thread.
#pragma once

#include "base/result.hpp"
#include "config/listeners/listener_config.hpp"

#include <string_view>
#include <vector>

namespace tandemq {

struct Config;

// Parses the address into a listener with the scheme "http" or "https". The error quotes the text.
Result<ListenerConfig> parse_admin_address(std::string_view text);

// Returns all listeners that use TLS, including admin.http if it does.
std::vector<ListenerConfig> tls_listeners(const Config& config);

}  // namespace tandemq
