// admin_address: where admin.http listens: HOST:PORT, or https://HOST:PORT?cert=FILE&key=FILE with
// the parameters that listeners have for TLS. Pure text; opens no file.
#pragma once

#include "base/result.hpp"
#include "config/listeners/listener_config.hpp"

#include <string_view>
#include <vector>

namespace tandemq {

struct Config;

// As a listener, whose scheme is "http" or "https". The error quotes the text.
Result<ListenerConfig> parse_admin_address(std::string_view text);

// The listeners with TLS, and admin.http if it has TLS.
std::vector<ListenerConfig> tls_listeners(const Config& config);

}  // namespace tandemq
