// strict_json: parses untrusted JSON objects, and refuses input that two parsers could read
// differently. Duplicate keys and excessive nesting are errors. Pure; any thread.
#pragma once

#include "base/result.hpp"

#include <string_view>

#include <nlohmann/json.hpp>

namespace tandemq {

// A JSON type with sorted keys, so that lookups stay fast in a large object.
using StrictJson = nlohmann::json;

// Parses a JSON object. The error never quotes the text, which may be a secret.
Result<StrictJson> parse_strict_object(std::string_view text);

// Returns the string member `name`, or null if it is missing or not a string.
const std::string* text_member(const StrictJson& object, const char* name);

}  // namespace tandemq
