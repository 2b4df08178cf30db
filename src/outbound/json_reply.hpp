// json_reply: reads the JSON that a server has sent. The input is untrusted, so a value of an
// unexpected type counts as missing. Pure functions; any thread.
#pragma once

#include "base/json.hpp"

#include <string>

namespace tandemq {

// Returns the member `name`, or null if it is missing or has another type.
const Json* find_member(const Json& object, const char* name, Json::value_t type);
// Returns the string member `name`, or "".
std::string string_member(const Json& object, const char* name);
// Returns a copy of the object member `name`, or an empty object.
Json object_member(const Json& object, const char* name);
// Returns the error message in `json`, or else `body`, cut to 200 bytes and made printable.
std::string printable_reason(const Json& json, const std::string& body);

}  // namespace tandemq
