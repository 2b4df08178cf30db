// listener_parameters: what stands behind the '?' in the URL of a listener. Pure text; opens no
// file.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

namespace tandemq {

struct ListenerConfig;

// "?key=value&key=value", or nothing. The scheme of the listener is known. The error is a clause.
Result<void> parse_listener_parameters(std::string_view query, ListenerConfig& listener);

// %26 is &, so that a value can hold what divides them.
Result<std::string> decode_url_value(std::string_view value);

}  // namespace tandemq
