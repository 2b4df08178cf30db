// The JSON type of the whole program. Objects keep their keys in insertion order. Only json.cpp
// instantiates the library's parser and serializer, which saves build time. Plain values.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace tandemq {

using Json = nlohmann::ordered_json;

// Parses JSON. Fails if the text is malformed or nested more than 64 levels deep.
Result<Json> parse_json(std::string_view text);
// Returns whether the text is JSON, of any depth, in linear time. A zero byte ends the text.
bool is_json(std::string_view text);
// Serializes `value`: on one line, or with `indent` spaces for each level. Replaces invalid UTF-8
// and escapes all control characters, so that the text is safe for logs and terminals.
std::string json_text(const Json& value, int indent = -1);

// Returns an empty object with room for `keys` members. An object that grows copies all its
// members, so this saves most of the cost of a row that is sent often.
Json json_object(std::size_t keys);

// Returns the string member `name` of `object`, or "" if it is missing.
std::string text_of(const Json& object, const char* name);
// Returns the object member `name` of `object`, or an empty object if it is missing.
Json part_of(const Json& object, const char* name);

// Stores `bytes` as a string under `key` if they are UTF-8, and otherwise under `key`_base64.
void put_payload(Json& object, std::string_view key, std::string_view bytes);
// Returns the string under `key`, or the decoded bytes under `key`_base64, or "" if neither key
// exists. Fails for bad base64.
Result<std::string> get_payload(const Json& object, std::string_view key);

// Returns {"error", "cause"} for the other node. Of the causes, it keeps `refused` and
// `needs_force`.
Json encode_error(const Error& error);
// Returns the error in a result of encode_error(), or in the {"error"} of an earlier version.
Error decode_error(const Json& object);

}  // namespace tandemq
