// Strict JSON: parses untrusted objects, and refuses input that two parsers could read differently.
// Duplicate names and excessive nesting are errors.
#pragma once

#include "base/result.hpp"

#include <string_view>

#include <nlohmann/json.hpp>

namespace tandemq {

// Finds a name quickly, however many an object has.
using StrictJson = nlohmann::json;

// The error says what is wrong and never quotes the text, which may be a secret.
Result<StrictJson> parse_strict_object(std::string_view text);

// A member that is a text; null if it is not there or is something else.
const std::string* text_member(const StrictJson& object, const char* name);

}  // namespace tandemq
