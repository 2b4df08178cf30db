// listener_url: scheme://host:port/path?key=value or unix:///path?key=value, a listener.
// Pure text: resolves no name and opens nothing.
#pragma once

#include "base/result.hpp"
#include "config/host_port.hpp"
#include "config/listeners/listener_config.hpp"

#include <string>
#include <string_view>

namespace tandemq {

inline constexpr std::string_view kDefaultListener = "mqtt://127.0.0.1:1883";

// The port is 1883 when the URL has none, 8883 with mqtts, 9001 with ws and 9443 with wss; port 0
// is any free port. Only ws and wss have a path. Opens no file: that is config/listener_tls.
Result<ListenerConfig> parse_listener_url(std::string_view url);

// A value of a parameter, with what would end it in a URL, in a line of a configuration file or in
// a list written as %XX.
std::string encode_url_value(std::string_view value);

// Only one of them can be open. Port 0 is another one each time.
bool have_same_address(const ListenerConfig& one, const ListenerConfig& other);

// Do its clients come from this machine, as on a unix socket? Those behind a proxy need not.
bool is_local(const ListenerConfig& listener);

}  // namespace tandemq
