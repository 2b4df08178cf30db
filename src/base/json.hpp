// JSON as the whole program writes it: the library's type under a name of ours, with the keys of an
// object in the order in which they were put in. Only json.cpp instantiates the library's parser
// and serializer. Owner: none, plain values.
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace tandemq {

using Json = nlohmann::ordered_json;

// Fails for text that is not JSON or has more than 64 levels.
Result<Json> parse_json(std::string_view text);
// Returns whether the text is JSON, of any depth, in linear time. A zero byte ends the text.
bool is_json(std::string_view text);
// On one line, unless `indent` says by how many spaces each level is indented. Replaces bytes that
// are not UTF-8, and escapes all control characters, so that logs and terminals can take the text.
std::string json_text(const Json& value, int indent = -1);

// A member of an object; if it is not there: empty.
std::string text_of(const Json& object, const char* name);
Json part_of(const Json& object, const char* name);

// A payload is text where it can be, under `key`, and base64 where it cannot, under `key`_base64.
void put_payload(Json& object, std::string_view key, std::string_view bytes);
// Empty if there is neither.
Result<std::string> get_payload(const Json& object, std::string_view key);

}  // namespace tandemq
