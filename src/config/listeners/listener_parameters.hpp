// Parses the query string of a listener's URL. Pure functions that open no file; any thread.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

namespace tandemq {

struct ListenerConfig;

// Parses "?key=value&key=value", or an empty text, into `listener`, whose scheme, `tls` and
// `websocket` must already be set. The error does not quote the URL.
Result<void> parse_listener_parameters(std::string_view query, ListenerConfig& listener);

// Decodes %XX escapes, such as %26 for '&'. Fails for an incomplete escape and for %00.
Result<std::string> decode_url_value(std::string_view value);

}  // namespace tandemq
